/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a line into words, with the quoting of sh: '...', "..." and \. Nothing is expanded. A word
 * that begins with # starts a comment. Pure. */
#ifndef BLX_WORDS_H
#define BLX_WORDS_H

#include <stdbool.h>
#include <stddef.h>

struct words {
	char **at; /* owned, with the texts; ends with NULL */
	size_t count;
	/* How the line ends, for completion. */
	char quote;      /* the quote that is still open; 0: none */
	bool is_escaped; /* with a backslash that has nothing to escape */
	bool is_in_word; /* within the last word */
	bool is_comment;
};

/* Returns -1 if out of memory. */
int words_split(const char *line, struct words *ret_words);
void words_finish(struct words *words);

/* Returns the text as one must type it within this quote (0: none), here and in bash. The caller
 * frees it. NULL: out of memory. */
char *words_escape(const char *text, char quote);

#endif
