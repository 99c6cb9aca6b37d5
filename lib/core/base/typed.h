/* SPDX-License-Identifier: Apache-2.0 */
/* What the parsers of blixard/parse.h share: blanks, names in any case, and the form of their
 * messages. Pure. */
#ifndef BLX_BASE_TYPED_H
#define BLX_BASE_TYPED_H

#include "core/base/error.h"
#include "core/base/spelling/near.h"

#include <stdbool.h>
#include <stddef.h>

/* A part of a string, which it borrows. */
struct blx__span {
	const char *at;
	size_t len;
};

/* Returns the string without the blanks around it. No-break spaces are blanks too. */
struct blx__span blx__span_of(const char *text);
struct blx__span blx__span_trim(struct blx__span span);
/* Returns what follows the first count bytes, or what precedes them, without blanks around it. */
struct blx__span blx__span_after(struct blx__span span, size_t count);
struct blx__span blx__span_before(struct blx__span span, size_t count);

/* Returns the offset of the first byte that is in set; span.len: none. A space in set stands for
 * every blank. */
size_t blx__span_find(struct blx__span span, const char *set);

/* Compares with a word in lower case, ignoring the case of ASCII letters. */
bool blx__span_is(struct blx__span span, const char *word);

static inline bool blx__span_begins(struct blx__span span, char first)
{
	return span.len > 0 && span.at[0] == first;
}

/* Returns how many bytes of the span a message shows. */
int blx__span_shown(struct blx__span span);

/* Sets the message to the value in quotes, a colon and the cause. Returns BLX_EINVAL. */
__attribute__((format(printf, 3, 4))) int blx__typed_refuse(
	blx_error *error, struct blx__span value, const char *format, ...);

/* Finds the name that a word is, or probably means, whatever its case and separators. */
struct blx__guess {
	char word[NEAR_LEN_MAX + 1]; /* folded */
	size_t len;
	const char *name; /* the nearest so far; NULL: none is near */
	size_t slips;     /* its typing errors; 0: it differs in case or separators at most */
};

void blx__guess_begin(struct blx__guess *guess, struct blx__span word);
/* Returns whether name is the nearest so far. */
bool blx__guess_try(struct blx__guess *guess, const char *name);
/* Says that the word is an unknown what, and adds the guess, or else otherwise. Returns BLX_EINVAL
 * if is_mistake, and otherwise BLX_ENOENT. */
int blx__guess_refuse(const struct blx__guess *guess, const char *what, struct blx__span word,
	const char *otherwise, bool is_mistake, blx_error *error);

#endif
