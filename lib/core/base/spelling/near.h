/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the table entry that an unknown word probably means: the only nearest entry with one or
 * two typing errors. Pure, and all inline, so that the command uses it too. */
#ifndef BLX_BASE_SPELLING_NEAR_H
#define BLX_BASE_SPELLING_NEAR_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* Longer words have no suggestion. */
#define NEAR_LEN_MAX 40

struct near {
	const char *word; /* not terminated */
	size_t len;
	const char *best; /* borrowed from the table; NULL: no match yet */
	size_t slips;
	bool tie; /* another entry is as near */
};

static inline size_t near_least(size_t a, size_t b, size_t c)
{
	size_t ab = a < b ? a : b;

	return ab < c ? ab : c;
}

/* Case, and the choice of "-", "_" or ".", are no typing errors. */
static inline int near_fold(char c)
{
	return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : (c == '_' || c == '.' ? '-' : c);
}

/* Returns the number of typing errors between two words: missing, extra or wrong letters, and
 * swapped neighbours. */
static inline size_t near_slips(const char *a, size_t a_len, const char *b, size_t b_len)
{
	size_t rows[3][NEAR_LEN_MAX + 1];
	size_t *before = rows[0];
	size_t *last = rows[1];
	size_t *now = rows[2];
	size_t i;
	size_t k;

	for (k = 0; k <= b_len; k++) {
		last[k] = k;
	}
	for (i = 1; i <= a_len; i++) {
		size_t *free_row = before;

		now[0] = i;
		for (k = 1; k <= b_len; k++) {
			now[k] = near_least(last[k] + 1, now[k - 1] + 1,
				last[k - 1] + (near_fold(a[i - 1]) != near_fold(b[k - 1])));
			if (i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1] &&
				before[k - 2] + 1 < now[k]) {
				now[k] = before[k - 2] + 1;
			}
		}
		before = last;
		last = now;
		now = free_row;
	}
	return last[b_len];
}

static inline void near_begin(struct near *near, const char *word, size_t len)
{
	*near = (struct near){.word = word, .len = len};
}

/* Compares the word with an entry of the table. Duplicate entries count once. */
static inline void near_try(struct near *near, const char *entry)
{
	size_t len = strlen(entry);
	size_t most = near->len < 7 ? 1 : 2;
	size_t slips;

	if (near->len < 2 || near->len > NEAR_LEN_MAX || len > NEAR_LEN_MAX) {
		return;
	}
	slips = near_slips(near->word, near->len, entry, len);
	if (slips > most || (near->best != NULL && slips > near->slips)) {
		return;
	}
	if (near->best != NULL && slips == near->slips) {
		near->tie = near->tie || strcmp(near->best, entry) != 0;
		return;
	}
	near->best = entry;
	near->slips = slips;
	near->tie = false;
}

/* Returns the nearest entry, or NULL if there is none or more than one. */
static inline const char *near_best(const struct near *near)
{
	return near->tie ? NULL : near->best;
}

#endif
