/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares the replicated keys of two trees, and tells which writes an image of another history
 * would drop. Clusters of version 3 decide by this rule, and later ones by
 * machine/region/region_fork.h. Pure.
 *
 * If that history has forked from this one, a value is lost if it was written after the fork and
 * the image has another one or none. A removal is lost if the image still has the value of before
 * the fork. If the fork is unknown, or is a cut, every value counts that the image does not have.
 * An old primary of the same family then takes each key of an earlier epoch that it lacks as
 * removed.
 */
#ifndef BLX_MACHINE_REGION_LOSS_H
#define BLX_MACHINE_REGION_LOSS_H

#include "store/kv/tree.h"
#include "store/machine/region/region.h"

/* Walks through two trees, which must stay alive and unchanged. */
struct blx__tree_pair {
	struct blx__cursor cursors[2];
	const struct blx__item *next[2];
};

/* Begins at the key. first may be NULL, for an empty tree. */
void blx__tree_pair_begin(struct blx__tree_pair *pair, const struct blx__tree *first,
	const struct blx__tree *second, const struct blx__key *from);

/* Returns the item of each tree at the next key; NULL: that tree has none. False: the end. */
bool blx__tree_pair_next(struct blx__tree_pair *pair, const struct blx__item *ret_items[2]);

/* Returns the key that comes next. False: the end. */
bool blx__tree_pair_peek(const struct blx__tree_pair *pair, struct blx__key *ret_key);

/* Returns whether the staged image would drop a write. */
bool blx__region_has_loss(const struct blx__region *region, const struct blx__tree *own,
	const struct blx__tree *staged);

#endif
