/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A list with an entry for each record of one directory, sorted by name, and a queue of the entries
 * that are due. An update decodes only the records that have changed. An entry keeps its address
 * for as long as its record exists. Pure.
 */
#ifndef BLX_PLAN_ROLL_H
#define BLX_PLAN_ROLL_H

#include "store/kv/mark.h"

#include <blixard/record.h>

/* Each entry begins with these fields. */
struct blx__roll_head {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
};

struct blx__roll_kind {
	const char *dir;
	size_t size; /* of an entry */
	/* Fills the rest of a zeroed entry. BLX_ENOMEM fails the update. After another error the
	 * item gets no entry. */
	int (*take)(const struct blx__item *item, void *entry);
	/* Selects the entries that the roll counts. May be NULL. */
	bool (*is_counted)(const void *entry);
};

/* A zeroed roll is empty. */
struct blx__roll {
	void **list; /* owned, with the entries */
	size_t count;
	size_t room;    /* of each of the three arrays, so that no wake-up can fail */
	size_t counted; /* entries that is_counted() selects */
	void **due;     /* owned; sorted; as of the last blx__roll_settle() */
	size_t due_count;
	void **woken; /* owned; the entries that have been queued since */
	size_t woken_count;
	size_t removed; /* entries that only the queue still has */
	struct blx__mark mark;
};

/* Hears of each change of a roll. A changed entry leaves, and then enters again. Neither function
 * may search the roll that is being updated. */
struct blx__roll_observer {
	int (*enter)(void *entry, void *data); /* may fail with BLX_ENOMEM */
	void (*leave)(void *entry, void *data);
	void *data;
};

void blx__roll_finish(struct blx__roll *roll);

/* Updates the roll for a portion of the directory, like blx__mark_grow(), and wakes the changed
 * entries. Skips items that are not directly below the directory, or whose name is too long. After
 * BLX_ENOMEM all entries have left. */
int blx__roll_grow(struct blx__roll *roll, const struct blx__roll_kind *kind,
	const struct blx__tree *tree, uint64_t more, const struct blx__roll_observer *observer);

/* Returns the index of the first entry whose name is not less than the given one. */
size_t blx__roll_seek(const struct blx__roll *roll, const char *name);
/* NULL: no entry has the name. */
const void *blx__roll_find(const struct blx__roll *roll, const char *name);
/* The same for the owner of the roll, which may change the entry. */
void *blx__roll_edit(struct blx__roll *roll, const char *name);

/* Queues the entry for the next blx__roll_settle(). NULL is allowed. */
void blx__roll_wake(struct blx__roll *roll, void *entry);
void blx__roll_wake_all(struct blx__roll *roll);

/* was_woken: since the last such call for the entry; otherwise it has only stayed due. It must not
 * wake an entry of this roll. */
typedef bool blx__roll_is_settled(void *entry, bool was_woken, void *data);

/* Makes the woken entries due, and drops from the queue all that is_settled() accepts. That
 * function may be NULL. */
void blx__roll_settle(struct blx__roll *roll, blx__roll_is_settled *is_settled, void *data);

/* Visits the due entries once around the list, from the index `first`, modulo the count. *passed
 * begins as 0, and counts the entries that the round has passed. NULL: the round has ended. */
const void *blx__roll_next_due(const struct blx__roll *roll, size_t first, size_t *passed);

#endif
