/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An update appends new entries, and gives removed ones the revision 0. It restores the order once,
 * at its end. Otherwise each of many changes would move the whole list.
 */
#include "migration/scheduler/roll.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdlib.h>

struct update {
	struct blx__roll *roll;
	const struct blx__roll_kind *kind;
	size_t sorted; /* the entries behind these are new */
	bool has_gaps;
};

void blx__roll_finish(struct blx__roll *roll)
{
	blx__mark_finish(&roll->mark);
	blx__free(roll->list);
	*roll = (struct blx__roll){.list = NULL};
}

static int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

void *blx__roll_find(void *list, size_t count, size_t size, const char *name)
{
	return count > 0 ? bsearch(name, list, count, size, by_name) : NULL;
}

static void *entry_at(const struct update *update, size_t i)
{
	PRE(i < update->roll->count);

	return (char *)update->roll->list + i * update->kind->size;
}

/* NULL: out of memory. */
static void *append(const struct update *update)
{
	struct blx__roll *roll = update->roll;

	if (roll->count == roll->room &&
		!blx__array_grow(&roll->list, &roll->room, update->kind->size, 16)) {
		return NULL;
	}
	roll->count++;
	return entry_at(update, roll->count - 1);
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

static int take_item(const struct blx__item *item, bool is_removed, void *data)
{
	struct update *update = data;
	const struct blx__roll_kind *kind = update->kind;
	struct blx__roll_head head = {.revision = 0};
	void *entry;
	int rv;

	if (!name_of(item, strlen(kind->dir) + 1, head.name)) {
		return 0;
	}
	entry = blx__roll_find(update->roll->list, update->sorted, kind->size, head.name);
	update->roll->counted -= entry != NULL && is_counted(kind, entry);
	entry = entry != NULL ? entry : append(update);
	if (entry == NULL) {
		return BLX_ENOMEM;
	}
	memset(entry, 0, kind->size);
	rv = is_removed ? BLX_ENOENT : kind->take(item, entry);
	update->roll->counted += rv == 0 && is_counted(kind, entry);
	head.revision = rv == 0 ? item->mod_revision : 0;
	memcpy(entry, &head, sizeof head);
	update->has_gaps = update->has_gaps || rv != 0;
	return rv == BLX_ENOMEM ? rv : 0;
}

/* Sorts the new entries in among the others, from the end. Fails with BLX_ENOMEM. */
static int merge(const struct update *update)
{
	size_t size = update->kind->size;
	size_t old = update->sorted;
	size_t left = update->roll->count - old;
	BLX__CLEANUP_FREE char *added = blx__memdup(entry_at(update, old), left * size);

	if (added == NULL) {
		return BLX_ENOMEM;
	}
	qsort(added, left, size, by_name);
	while (left > 0) {
		void *to = entry_at(update, old + left - 1);

		if (old > 0 && by_name(entry_at(update, old - 1), added + (left - 1) * size) > 0) {
			memcpy(to, entry_at(update, --old), size);
		} else {
			memcpy(to, added + --left * size, size);
		}
	}
	return 0;
}

static void close_gaps(const struct update *update)
{
	struct blx__roll_head head;
	size_t count = 0;
	size_t i;

	for (i = 0; i < update->roll->count; i++) {
		memcpy(&head, entry_at(update, i), sizeof head);
		if (head.revision != 0) {
			memmove(entry_at(update, count++), entry_at(update, i), update->kind->size);
		}
	}
	update->roll->count = count;
}

int blx__roll_grow(struct blx__roll *roll, const struct blx__roll_kind *kind,
	const struct blx__tree *tree, uint64_t more)
{
	struct update update = {.roll = roll, .kind = kind, .sorted = roll->count};
	int rv = blx__mark_grow(&roll->mark, tree, kind->dir, more, take_item, &update);

	if (rv == 0 && roll->count > update.sorted) {
		rv = merge(&update);
	}
	if (rv != 0) {
		blx__roll_finish(roll);
	} else if (update.has_gaps) {
		close_gaps(&update);
	}
	return rv;
}
