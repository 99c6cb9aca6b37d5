/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One view: its definition and its groups. Readers pin the trees that they read. One thread
 * changes the view, under a lock of the view's owner. Pure.
 */
#ifndef BLX_WATCH_VIEW_H
#define BLX_WATCH_VIEW_H

#include "core/base/error.h"
#include "core/base/hash.h"
#include "core/base/table.h"
#include "store/kv/tree.h"
#include "store/machine/view_record.h"
#include "store/watch/views_wire.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__view {
	struct blx__view_spec spec;
	/* The result, with one item for each group: the group's name as key, and u64 count and
	 * each i64 sum as value. */
	struct blx__tree *groups;
	struct blx__table table;       /* of the groups themselves, by name */
	struct blx__hash_key hash_key; /* of that table */
	uint64_t values;               /* in all groups together */
	struct blx__view *next;        /* in the list of dead views */
};

int blx__view_create(const struct blx__view_spec *spec, const struct blx__hash_key *hash_key,
	struct blx__view **ret_view);
void blx__view_destroy(struct blx__view *view); /* NULL is allowed */

/* Adds every matching value of the tree, however many there are. For tests. Fails with
 * BLX_ENOMEM. */
int blx__view_fill(struct blx__view *view, const struct blx__tree *tree);

/* An item, and the fields that blx__json_pick() returned for its value: at least all that the
 * view needs. Both borrowed; item may be NULL. */
struct blx__view_value {
	struct blx__item *item;
	const json_t *fields;
};

/* True if the view needs fields of this item's value. */
bool blx__view_reads(const struct blx__view_spec *spec, const struct blx__item *item);

/* Replaces a value whose key matches the view. After BLX_ENOMEM the view must not be used any
 * more. */
int blx__view_change(struct blx__view *view, const struct blx__view_value *old_value,
	const struct blx__view_value *new_value);

/* Returns the items of a group and its totals. The caller owns the reference. NULL: no such
 * group. */
struct blx__tree *blx__view_group(const struct blx__view *view, const void *name, size_t len,
	struct blx__view_totals *ret_totals);

/* Reads the totals from an item of groups. */
void blx__view_totals_get(
	const struct blx__item *group, unsigned sums_count, struct blx__view_totals *ret_totals);

/* Returns a hash that is equal for views with equal content. */
uint64_t blx__view_hash(const struct blx__view *view);

#endif
