/* SPDX-License-Identifier: Apache-2.0 */
/* Fills the store of a member whose answers are tested. */
#ifndef BLX_TESTS_SERVE_STORE_H
#define BLX_TESTS_SERVE_STORE_H

#include "store/machine/machine.h"

/* Puts the value as the system does. keep_path: the path whose value it depends on; NULL: none. */
void store_put(
	struct blx__machine *machine, const char *path, const char *value, const char *keep_path);

#endif
