/* SPDX-License-Identifier: Apache-2.0 */
#include "placement/words.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/list.h"
#include "core/base/mem.h"

#include <string.h>

struct blx__word_entry {
	struct blx__table_link link;
	blx__word number;
	bool is_kept; /* by the next sweep */
	char text[];
};

static struct blx__word_entry *entry_of(struct blx__table_link *link)
{
	return blx__container_of(link, struct blx__word_entry, link);
}

blx__word blx__word_find(const struct blx__words *words, const char *text)
{
	struct blx__table_link *link =
		blx__table_find(&words->table, blx__table_hash(text, strlen(text)));

	while (link != NULL && strcmp(entry_of(link)->text, text) != 0) {
		link = blx__table_find_next(link);
	}
	return link != NULL ? entry_of(link)->number : 0;
}

const char *blx__word_text(const struct blx__words *words, blx__word word)
{
	PRE(word <= words->count); /* a number of another model */

	return word != 0 ? words->list[word - 1]->text : "";
}

/* Returns the lowest free index of the list. */
static size_t next_index(struct blx__words *words)
{
	while (words->full < words->count && words->list[words->full] != NULL) {
		words->full++;
	}
	words->count += words->full == words->count;
	return words->full++;
}

blx__word blx__word_of(struct blx__words *words, const char *text)
{
	blx__word word = blx__word_find(words, text);
	size_t size = strlen(text) + 1;
	struct blx__word_entry *entry;

	if (word != 0 || size == 1 ||
		!BLX__ARRAY_RESERVE(words->list, words->count, words->room, 64)) {
		return word;
	}
	entry = blx__calloc(1, sizeof *entry + size);
	if (entry == NULL) {
		return 0;
	}
	memcpy(entry->text, text, size);
	if (blx__table_add(&words->table, &entry->link, blx__table_hash(text, size - 1)) != 0) {
		blx__free(entry);
		return 0;
	}
	entry->number = (blx__word)next_index(words) + 1;
	words->list[entry->number - 1] = entry;
	return entry->number;
}

void blx__words_keep(struct blx__words *words, const blx__word *list, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		PRE(list[i] <= words->count);
		if (list[i] != 0) {
			words->list[list[i] - 1]->is_kept = true;
		}
	}
}

void blx__words_sweep(struct blx__words *words)
{
	size_t i;

	for (i = 0; i < words->count; i++) {
		struct blx__word_entry *entry = words->list[i];

		if (entry != NULL && entry->is_kept) {
			entry->is_kept = false;
		} else if (entry != NULL) {
			blx__table_remove(&words->table, &entry->link);
			blx__free(entry);
			words->list[i] = NULL;
		}
	}
	words->full = 0;
}

void blx__words_finish(struct blx__words *words)
{
	size_t i;

	for (i = 0; i < words->count; i++) {
		blx__free(words->list[i]);
	}
	blx__free(words->list);
	blx__table_finish(&words->table);
}
