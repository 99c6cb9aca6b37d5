/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An update appends new entries, and gives removed ones the revision 0. It restores the order once,
 * at its end. Otherwise each of many changes would move the whole list. A removed entry is freed
 * when it leaves the queue.
 */
#include "workload/leader/decide/scene/roll.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdlib.h>

/* The allocation of an entry. */
struct box {
	bool is_queued;
	bool was_woken;
	uint64_t entry[];
};

struct update {
	struct blx__roll *roll;
	const struct blx__roll_kind *kind;
	const struct blx__roll_observer *observer;
	size_t sorted; /* the entries behind these are new */
	size_t *gaps;  /* owned; the indexes of removed entries */
	size_t gaps_count;
	size_t gaps_room;
};

static struct box *box_of(void *entry)
{
	return (void *)((char *)entry - offsetof(struct box, entry));
}

static uint64_t *revision_of(void *entry)
{
	return (void *)((char *)entry + offsetof(struct blx__roll_head, revision));
}

/* ---- sorted arrays of entries ---------------------------------------------------- */

static size_t seek(void *const *list, size_t count, const char *name)
{
	size_t low = 0;

	while (low < count) {
		size_t middle = (low + count) / 2;

		if (strcmp(list[middle], name) < 0) {
			low = middle + 1;
		} else {
			count = middle;
		}
	}
	return low;
}

size_t blx__roll_seek(const struct blx__roll *roll, const char *name)
{
	return seek(roll->list, roll->count, name);
}

static void *find(const struct blx__roll *roll, const char *name)
{
	size_t at = blx__roll_seek(roll, name);

	return at < roll->count && strcmp(roll->list[at], name) == 0 ? roll->list[at] : NULL;
}

const void *blx__roll_find(const struct blx__roll *roll, const char *name)
{
	return find(roll, name);
}

void *blx__roll_edit(struct blx__roll *roll, const char *name)
{
	return find(roll, name);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(*(void *const *)a, *(void *const *)b);
}

/* Sorts the added entries into the list, which has capacity for them. */
static void merge(void **list, size_t count, void **added, size_t left)
{
	if (left > 1) {
		qsort(added, left, sizeof *added, by_name);
	}
	for (; left > 0; left--) {
		size_t at = seek(list, count, added[left - 1]);

		memmove(&list[at + left], &list[at], (count - at) * sizeof *list);
		list[at + left - 1] = added[left - 1];
		count = at;
	}
}

/* ---- the queue ------------------------------------------------------------------- */

void blx__roll_wake(struct blx__roll *roll, void *entry)
{
	if (entry == NULL) {
		return;
	}
	box_of(entry)->was_woken = true;
	if (!box_of(entry)->is_queued) {
		INVARIANT(roll->due_count + roll->woken_count < roll->room);
		box_of(entry)->is_queued = true;
		roll->woken[roll->woken_count++] = entry;
	}
}

void blx__roll_wake_all(struct blx__roll *roll)
{
	for (size_t i = 0; i < roll->count; i++) {
		blx__roll_wake(roll, roll->list[i]);
	}
}

/* Returns the number of entries that stay. */
static size_t sift(void **queue, size_t count, blx__roll_is_settled *is_settled, void *data)
{
	size_t kept = 0;

	for (size_t i = 0; i < count; i++) {
		void *entry = queue[i];

		if (*revision_of(entry) == 0) {
			blx__free(box_of(entry));
		} else if (is_settled != NULL &&
			   is_settled(entry, box_of(entry)->was_woken, data)) {
			box_of(entry)->is_queued = false;
		} else {
			box_of(entry)->was_woken &= is_settled == NULL;
			queue[kept++] = entry;
		}
	}
	return kept;
}

void blx__roll_settle(struct blx__roll *roll, blx__roll_is_settled *is_settled, void *data)
{
	size_t kept = sift(roll->due, roll->due_count, is_settled, data);
	size_t added = sift(roll->woken, roll->woken_count, is_settled, data);

	merge(roll->due, kept, roll->woken, added);
	roll->due_count = kept + added;
	roll->woken_count = 0;
	roll->removed = 0;
}

/* Returns how far the next queued entry is from the index, around the end of the list. */
static size_t distance_to_due(const struct blx__roll *roll, size_t at)
{
	size_t next;

	if (box_of(roll->list[at])->is_queued) {
		return 0;
	}
	if (roll->due_count == 0) {
		return roll->count;
	}
	next = seek(roll->due, roll->due_count, roll->list[at]);
	return next < roll->due_count ? blx__roll_seek(roll, roll->due[next]) - at
				      : blx__roll_seek(roll, roll->due[0]) + roll->count - at;
}

const void *blx__roll_next_due(const struct blx__roll *roll, size_t first, size_t *passed)
{
	if (*passed < roll->count) {
		*passed += distance_to_due(roll, (first + *passed) % roll->count);
	}
	if (*passed >= roll->count) {
		*passed = roll->count;
		return NULL;
	}
	return roll->list[(first + (*passed)++) % roll->count];
}

void blx__roll_finish(struct blx__roll *roll)
{
	for (size_t i = 0; i < roll->count; i++) {
		blx__roll_wake(roll, roll->list[i]);
		*revision_of(roll->list[i]) = 0;
	}
	blx__roll_settle(roll, NULL, NULL);
	blx__mark_finish(&roll->mark);
	blx__free(roll->list);
	blx__free(roll->due);
	blx__free(roll->woken);
	*roll = (struct blx__roll){.list = NULL};
}

/* ---- an update ------------------------------------------------------------------- */

/* Adds a zeroed entry. False: out of memory. */
static bool append(const struct update *update)
{
	struct blx__roll *roll = update->roll;
	size_t used = roll->count + roll->removed;
	size_t due_room = roll->room;
	size_t woken_room = roll->room;
	struct box *box;

	if (!BLX__ARRAY_RESERVE(roll->due, used, due_room, 16) ||
		!BLX__ARRAY_RESERVE(roll->woken, used, woken_room, 16) ||
		!BLX__ARRAY_RESERVE(roll->list, used, roll->room, 16)) {
		return false;
	}
	box = blx__calloc(1, sizeof *box + update->kind->size);
	if (box != NULL) {
		roll->list[roll->count++] = box->entry;
	}
	return box != NULL;
}

/* Returns the name if the item is directly below the directory and its name fits. */
static bool name_of(const struct blx__item *item, size_t dir_len, char ret_name[BLX_NAME_SIZE])
{
	const uint8_t *own = blx__item_key(item) + dir_len;
	size_t own_len = item->key_len - dir_len;
	char text[BLX__PATH_TEXT_SIZE];

	PRE(item->key_len > dir_len); /* no component of a key is empty */

	if (memchr(own, BLX__KEY_SEPARATOR, own_len) != NULL ||
		blx__path_format_name(own, own_len, text) >= BLX_NAME_SIZE) {
		return false;
	}
	memcpy(ret_name, text, strlen(text) + 1);
	return true;
}

static bool is_counted(const struct blx__roll_kind *kind, const void *entry)
{
	return kind->is_counted != NULL && kind->is_counted(entry);
}

static void leave(const struct update *update, void *entry)
{
	if (*revision_of(entry) != 0) {
		update->roll->counted -= is_counted(update->kind, entry);
		update->observer->leave(entry, update->observer->data);
	}
}

static int take_item(const struct blx__item *item, bool is_removed, void *data)
{
	struct update *update = data;
	struct blx__roll *roll = update->roll;
	const struct blx__roll_kind *kind = update->kind;
	struct blx__roll_head head = {.revision = 0};
	void *entry;
	size_t at;
	int rv;

	if (!name_of(item, strlen(kind->dir) + 1, head.name)) {
		return 0;
	}
	at = seek(roll->list, update->sorted, head.name);
	if (at == update->sorted || strcmp(roll->list[at], head.name) != 0) {
		at = roll->count;
		if (!append(update)) {
			return BLX_ENOMEM;
		}
	}
	entry = roll->list[at];
	leave(update, entry);
	blx__roll_wake(roll, entry);
	memset(entry, 0, kind->size);
	rv = is_removed ? BLX_ENOENT : kind->take(item, entry);
	head.revision = rv == 0 ? item->mod_revision : 0;
	memcpy(entry, &head, sizeof head);
	if (head.revision != 0) {
		roll->counted += is_counted(kind, entry);
		return update->observer->enter(entry, update->observer->data);
	}
	if (rv == BLX_ENOMEM ||
		!BLX__ARRAY_RESERVE(update->gaps, update->gaps_count, update->gaps_room, 16)) {
		return BLX_ENOMEM;
	}
	update->gaps[update->gaps_count++] = at;
	return 0;
}

static int by_index(const void *a, const void *b)
{
	return (*(const size_t *)a > *(const size_t *)b) -
	       (*(const size_t *)a < *(const size_t *)b);
}

static void close_gaps(struct update *update)
{
	struct blx__roll *roll = update->roll;
	size_t sorted = update->sorted;

	qsort(update->gaps, update->gaps_count, sizeof *update->gaps, by_index);
	for (size_t i = 0; i < update->gaps_count; i++) {
		size_t at = update->gaps[i];
		size_t end = i + 1 < update->gaps_count ? update->gaps[i + 1] : roll->count;

		memmove(&roll->list[at - i], &roll->list[at + 1],
			(end - at - 1) * sizeof *roll->list);
		update->sorted -= at < sorted;
	}
	roll->count -= update->gaps_count;
	roll->removed += update->gaps_count;
}

/* Fails with BLX_ENOMEM. */
static int sort_in_new(const struct update *update)
{
	void **list = update->roll->list;
	size_t count = update->roll->count - update->sorted;
	BLX__CLEANUP_FREE void **added = blx__memdup(&list[update->sorted], count * sizeof *list);

	if (added == NULL) {
		return BLX_ENOMEM;
	}
	merge(list, update->sorted, added, count);
	return 0;
}

int blx__roll_grow(struct blx__roll *roll, const struct blx__roll_kind *kind,
	const struct blx__tree *tree, uint64_t more, const struct blx__roll_observer *observer)
{
	struct update update = {
		.roll = roll, .kind = kind, .observer = observer, .sorted = roll->count};
	int rv = blx__mark_grow(&roll->mark, tree, kind->dir, more, take_item, &update);

	if (update.gaps != NULL) {
		close_gaps(&update);
		blx__free(update.gaps);
	}
	if (rv == 0 && roll->count > update.sorted) {
		rv = sort_in_new(&update);
	}
	if (rv != 0) {
		for (size_t i = 0; i < roll->count; i++) {
			leave(&update, roll->list[i]);
		}
		blx__roll_finish(roll);
	}
	return rv;
}
