/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the table entry that an unknown word probably means: the only nearest entry with one or
 * two typing errors. Pure. */
#ifndef BLX_CLI_NEAR_H
#define BLX_CLI_NEAR_H

#include <stdbool.h>
#include <stddef.h>

/* Longer words have no suggestion. */
#define NEAR_LEN_MAX 40

struct near {
	const char *word; /* not terminated */
	size_t len;
	const char *best; /* borrowed from the table; NULL: no match yet */
	size_t slips;
	bool tie; /* another entry is as near */
};

void near_begin(struct near *near, const char *word, size_t len);
/* Compares the word with an entry of the table. Duplicate entries count once. */
void near_try(struct near *near, const char *entry);
/* Returns the nearest entry, or NULL if there is none or more than one. */
const char *near_best(const struct near *near);

#endif
