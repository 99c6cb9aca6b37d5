/* SPDX-License-Identifier: Apache-2.0 */
/* Stores texts as numbers that are equal for equal texts, so that comparing them is cheap. Pure. */
#ifndef BLX_PLAN_WORDS_H
#define BLX_PLAN_WORDS_H

#include "core/base/table.h"

#include <stddef.h>
#include <stdint.h>

/* The number of a text. 0: no text; no node has it. */
typedef uint32_t blx__word;

struct blx__words {
	struct blx__table table;
	struct blx__word_entry **list; /* owned; indexed by number - 1; NULL: a free number */
	size_t count;                  /* the highest number */
	size_t full;                   /* no number up to this one is free */
	size_t room;
};

/* A zeroed struct blx__words is empty and ready for use. */
void blx__words_finish(struct blx__words *words);

/* Returns the number of the text, and assigns one if necessary. 0: out of memory, or the text
 * is empty. */
blx__word blx__word_of(struct blx__words *words, const char *text);
/* Returns 0 if the text has no number. */
blx__word blx__word_find(const struct blx__words *words, const char *text);
/* Returns the text, or "" for 0. Borrowed from words. */
const char *blx__word_text(const struct blx__words *words, blx__word word);

/* A sweep frees all words that were not kept since the last sweep. New texts reuse the numbers. */
void blx__words_keep(struct blx__words *words, const blx__word *list, size_t count);
void blx__words_sweep(struct blx__words *words);

#endif
