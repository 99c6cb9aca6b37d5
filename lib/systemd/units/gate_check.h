/* SPDX-License-Identifier: Apache-2.0 */
/* The decision of the gate. It is a file of its own, so that blixard-gate links little else. */
#ifndef BLX_SYS_GATE_CHECK_H
#define BLX_SYS_GATE_CHECK_H

#include "core/base/error.h"

#include <stdint.h>

/* As blx_gate_check(). */
int blx__gate_check(const char *run_dir, const char *manager, const char *unit, uint64_t *ret_epoch,
	blx_error *error);

#endif
