/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a put can reach the copies of a template (input/kept.h). Pure. */
#ifndef BLX_RECORD_KEPT_ALL_H
#define BLX_RECORD_KEPT_ALL_H

#include "store/record/input/kept.h"

/* Returns whether the template keeps the content of each of these sources. */
bool blx__kept_has_all(const struct blx__tree *tree, const struct blx__kept_id *id,
	const char *secrets, const char *files);

#endif
