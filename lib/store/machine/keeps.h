/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tracks the values that live while conditions hold (kv/keep.h). This is an index: for
 * each key it has the askers, the items whose conditions refer to that key.
 * blx__keeps_changed() keeps the index current. After each transaction the machine checks
 * the conditions that the change may affect, and removes the values whose conditions no
 * longer hold. Each removal is a change itself.
 *
 * One log entry does a limited amount of this work (see below). The rest stays due, and the
 * transactions of the following entries continue it. What is due is therefore part of the
 * replicated state, of images and of the hash. It consists of three maps: values that were
 * put, keys with askers about the key itself, and keys with askers about its children. Each
 * entry of a map records how many of its askers are done. Maps and their entries take turns,
 * so none starves.
 *
 * Only the applying thread changes the index, under the machine's lock. Pure.
 */
#ifndef BLX_MACHINE_KEEPS_H
#define BLX_MACHINE_KEEPS_H

#include "core/base/error.h"
#include "core/base/hash.h"
#include "core/base/table.h"
#include "store/kv/tree.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum work on conditions for all transactions of a log entry. About two milliseconds. */
#define BLX__KEEPS_WORK_MAX 20000

/* The same from version 3 on. All members must stop at the same point, so a version keeps its
 * limit. This one lets each command of a full entry remove a value. */
#define BLX__KEEPS_WORK_MAX_3 6400

enum blx__keeps_kind {
	BLX__KEEPS_PUT = 0,      /* values with conditions that were put */
	BLX__KEEPS_KEY = 1,      /* keys: the askers about the key are due */
	BLX__KEEPS_CHILDREN = 2, /* keys: the askers about its children are due */
	BLX__KEEPS_TURN = 3,     /* not due work: for each kind, the key of the last turn */
	BLX__KEEPS_MAPS = 4
};

struct blx__keeps {
	struct blx__tree *kept;                 /* owned: the items with conditions, shared */
	struct blx__tree *due[BLX__KEEPS_MAPS]; /* owned: items, by key */
	struct blx__table asked;                /* keys that conditions refer to, and their
						 * askers */
	struct blx__hash_key hash_key;          /* for that table */
	size_t children;                        /* how many of these are for the children of a
						 * key */
	bool nomem;                             /* a change could not be indexed; the index is
						 * unusable */
};

int blx__keeps_init(struct blx__keeps *keeps);
void blx__keeps_finish(struct blx__keeps *keeps); /* a zeroed one is allowed */

/* Returns whether blx__keeps_changed() may have work with this change. */
static inline bool blx__keeps_concern(const struct blx__keeps *keeps,
	const struct blx__item *old_item, const struct blx__item *new_item)
{
	return keeps->asked.count > 0 || (old_item != NULL && old_item->keep_len > 0) ||
	       (new_item != NULL && new_item->keep_len > 0);
}

void blx__keeps_changed(
	struct blx__keeps *keeps, struct blx__item *old_item, struct blx__item *new_item);

/* Removes an item and reports the change with blx__keeps_changed(). cause is borrowed. */
typedef int (*blx__keeps_remove)(
	struct blx__item *item, const uint8_t *cause, size_t cause_len, void *data);

/* Checks due conditions until the work reaches work_max. tree is the tree to read, which
 * remove changes. Sets *ret_work to the work done. Returns BLX_ENOMEM or the error of
 * remove. */
int blx__keeps_settle(struct blx__keeps *keeps, struct blx__tree *const *tree, uint64_t work_max,
	blx__keeps_remove remove, void *data, uint64_t *ret_work);

/* The same for an entry of format 1: checks all that is due, in the order of that format. */
int blx__keeps_settle_v1(struct blx__keeps *keeps, struct blx__tree *const *tree,
	blx__keeps_remove remove, void *data);

/* Returns whether any conditions are still due. */
bool blx__keeps_behind(const struct blx__keeps *keeps);

/* Returns the hash of what is due, as part of the hash of the content; 0 if nothing is due. */
uint64_t blx__keeps_hash(struct blx__tree *const due[BLX__KEEPS_MAPS]);

/* Returns whether an item read from a file is valid in the map. */
bool blx__keeps_due_valid(const struct blx__item *item, unsigned map);

/* Builds the index from kept, a tree of items that all have conditions, and from what is
 * due. Shares both. BLX_ENOMEM: nothing is left to free. */
int blx__keeps_of(struct blx__tree *kept, struct blx__tree *const due[BLX__KEEPS_MAPS],
	const struct blx__hash_key *hash_key, struct blx__keeps *ret_keeps);
/* Replaces keeps by other. The caller must not use other afterwards. */
void blx__keeps_become(struct blx__keeps *keeps, struct blx__keeps *other);

#endif
