/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The internals of the views. views.c has the observer and the readers. views_keep.c keeps the
 * views up to date with the tree, in portions.
 *
 * The changes of all transactions wait in one queue for all views. A new view is filled from
 * the tree, key by key, whenever the queue is empty, because the tree then has the result of
 * all changes. A change to a key up to which the view is filled is applied; a change to a later
 * key is skipped. Each value is therefore counted exactly once.
 */
#ifndef BLX_WATCH_VIEWS_IMPL_H
#define BLX_WATCH_VIEWS_IMPL_H

#include "core/base/list.h"
#include "store/watch/views.h"

#include <jansson.h>
#include <pthread.h>

/* A declared view. */
struct blx__views_kept {
	struct blx__list link;
	struct blx__view *view; /* owned; NULL: the view cannot be maintained */
	int code;               /* the reason for that */
	uint64_t mod_revision;  /* of its record */
	bool seen;              /* its record still exists */
	bool filled;
	struct blx__key upto; /* filled up to and including this key */
	bool begun;           /* upto is set */
	size_t name_len;
	uint8_t name[];
};

struct blx__views_change {
	struct blx__item *old_item; /* owned reference; may be NULL */
	struct blx__item *new_item;
};

struct blx__views {
	pthread_mutex_t lock;
	struct blx__list kept; /* under lock, like the following fields */
	size_t count;
	bool more;                 /* there are more records than views that are maintained */
	bool behind;               /* changes wait or a view is not filled; nobody may read */
	json_t *shape;             /* owned; the fields that all views need; NULL: out of memory */
	_Atomic uint64_t revision; /* rises without the lock while there is no view */
	struct blx__hash_key hash_key; /* for the tables of the views */
	uint64_t spent;                /* work done in this turn; applying thread only */

	/* Applying thread only. */
	struct blx__views_home home;
	uint64_t declarations; /* how often the system group's have changed */

	/* Applying thread only: the changes that wait, from first on. */
	struct blx__views_change *changes; /* owned */
	size_t first;
	size_t changes_count;
	size_t changes_room;
	uint64_t changes_bytes;
	bool lost;              /* some changes could not be noted; all views are filled again */
	bool declared;          /* the record of a view has changed */
	struct blx__view *dead; /* owned; removed views that wait to be freed */
};

/* ---- views_keep.c ---- */

bool blx__views_note(
	struct blx__views *views, struct blx__item *old_item, struct blx__item *new_item);

/* Runs after a transaction or a new state. Updates the list of views, and does a portion of the
 * work. */
void blx__views_settle(struct blx__views *views, const struct blx__tree *tree);

/* Fills all views from the tree again. */
void blx__views_begin_again(struct blx__views *views);

/* Does that for the views that may have values below the prefix. */
void blx__views_begin_again_at(struct blx__views *views, const struct blx__prefix *prefix);

void blx__views_drop_all(struct blx__views *views);

#endif
