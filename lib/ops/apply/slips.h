/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what is valid in a file of "apply", but probably not what its author meant. Pure. */
#ifndef BLX_APPLY_SLIPS_H
#define BLX_APPLY_SLIPS_H

#include "ops/apply/desired.h"
#include "ops/apply/syntax.h"

/* Warns of the slips in a definition that has no errors. shape is that of blx__shape_create(). */
void blx__slips_warn(struct syntax *syntax, const struct section *section, const json_t *shape,
	const struct node *name, const struct node *definition);

/* Likewise for an entry of "nodes". */
void blx__slips_warn_of_node(
	struct syntax *syntax, const struct node *name, const struct node *fields);

/* Likewise for an "x-" key at the top of a file. */
void blx__slips_warn_of_ignored(
	struct syntax *syntax, const struct node *name, const struct node *value);

/* Returns whether the name ends like that of a systemd unit. */
bool blx__name_is_of_unit(const char *name);

#endif
