/* SPDX-License-Identifier: Apache-2.0 */
/* "on: [n1, n2]" in a file is short for a first constraint of the kind "node", as --on is. */
#ifndef BLX_APPLY_ON_H
#define BLX_APPLY_ON_H

#include "ops/apply/desired.h"
#include "ops/apply/syntax.h"

/* Returns pair[1], the definition for the name pair[0], with a constraint in place of "on". The
 * syntax owns the result. NULL: an error was reported. */
const struct node *blx__on_expand(
	struct syntax *syntax, const struct section *section, const struct node *const pair[2]);

/* Does the opposite to each definition of a document. Returns -1 if out of memory. */
int blx__on_shorten(json_t *document);

#endif
