/* SPDX-License-Identifier: Apache-2.0 */
/* A guarded write: reads values, plans their change, and commits that on condition that they still
 * have the revisions that were read. It starts again if another writer came in between. */
#ifndef BLX_KIT_GUARDED_H
#define BLX_KIT_GUARDED_H

#include "store/kv/path.h"

#include <blixard/txn.h>

#define BLX__GUARDED_MAX 2

struct blx__guarded_item {
	char path[BLX__PATH_TEXT_SIZE];

	/* What was read. */
	const char *stored; /* borrowed; NULL: there is no value */
	size_t len;
	uint64_t revision;

	/* What is planned. */
	char *text; /* owned: the value to put; NULL: none */
	bool is_deleted;
	char deleted_too[BLX__PATH_TEXT_SIZE]; /* a path that goes with it; empty: none */
};

struct blx__guarded {
	const char *name; /* for messages */
	size_t count;
	struct blx__guarded_item items[BLX__GUARDED_MAX];
};

static inline bool blx__guarded_item_changes(const struct blx__guarded_item *item)
{
	return item->text != NULL || item->is_deleted;
}

/* Plans the items from what was read, once in each attempt. Returns 0 or an error code. */
typedef int blx__guarded_plan(struct blx__guarded *write, void *data, blx_error *error);

/* Runs the write for the paths of its items, and finishes it. If nothing is planned, nothing is
 * written. BLX_EBUSY: other writers were faster each time. */
int blx__guarded_run(struct blx__guarded *write, blx_client *client, uint64_t until_ns,
	blx__guarded_plan *plan, void *data, blx_error *error);

/* Adds the guards and what is planned to a transaction, which keeps its errors for its commit. */
void blx__guarded_add(const struct blx__guarded *write, blx_txn *txn);

/* Frees and forgets what is planned. */
void blx__guarded_finish(struct blx__guarded *write);

#endif
