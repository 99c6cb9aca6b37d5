/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/typed.h"

#include "core/base/assert.h"
#include "core/base/opts.h"

#include <blixard/parse.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define SHOWN_MAX 60

static const char *const blanks[] = {" ", "\t", "\r", "\n", "\xc2\xa0", "\xe2\x80\xaf"};

/* Returns the length of the blank at that end of the span; 0: there is none. */
static size_t blank_len(struct blx__span span, bool is_last)
{
	for (size_t i = 0; i < sizeof blanks / sizeof blanks[0]; i++) {
		size_t len = strlen(blanks[i]);

		if (len <= span.len &&
			memcmp(span.at + (is_last ? span.len - len : 0), blanks[i], len) == 0) {
			return len;
		}
	}
	return 0;
}

struct blx__span blx__span_trim(struct blx__span span)
{
	size_t len;

	while ((len = blank_len(span, false)) > 0) {
		span.at += len;
		span.len -= len;
	}
	while ((len = blank_len(span, true)) > 0) {
		span.len -= len;
	}
	return span;
}

struct blx__span blx__span_of(const char *text)
{
	return blx__span_trim((struct blx__span){text, strlen(text)});
}

struct blx__span blx__span_after(struct blx__span span, size_t count)
{
	PRE(count <= span.len);

	return blx__span_trim((struct blx__span){span.at + count, span.len - count});
}

struct blx__span blx__span_before(struct blx__span span, size_t count)
{
	PRE(count <= span.len);

	return blx__span_trim((struct blx__span){span.at, count});
}

size_t blx__span_find(struct blx__span span, const char *set)
{
	bool has_blanks = strchr(set, ' ') != NULL;
	size_t i = 0;

	while (i < span.len && strchr(set, span.at[i]) == NULL &&
		!(has_blanks &&
			blank_len((struct blx__span){span.at + i, span.len - i}, false) > 0)) {
		i++;
	}
	return i;
}

static char lower(char c)
{
	return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

bool blx__span_is(struct blx__span span, const char *word)
{
	size_t i = 0;

	while (i < span.len && word[i] != '\0' && lower(span.at[i]) == word[i]) {
		i++;
	}
	return i == span.len && word[i] == '\0';
}

int blx__span_shown(struct blx__span span)
{
	size_t len = SHOWN_MAX;

	if (span.len <= len) {
		return (int)span.len;
	}
	while (len > 0 && ((unsigned char)span.at[len] & 0xc0) == 0x80) {
		len--; /* not inside a character */
	}
	return (int)len;
}

int blx__typed_refuse(blx_error *error, struct blx__span value, const char *format, ...)
{
	char cause[BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(cause, sizeof cause, format, args);
	va_end(args);
	return blx__error_set(error, BLX_EINVAL, "\"%.*s%s\": %s", blx__span_shown(value), value.at,
		value.len > SHOWN_MAX ? "..." : "", cause);
}

/* Returns the length of the folded word; 0: it is empty or too long. */
static size_t fold(struct blx__span word, char ret_folded[NEAR_LEN_MAX + 1])
{
	size_t len = 0;

	for (size_t i = 0; i < word.len; i++) {
		if (strchr("-_. ", word.at[i]) != NULL) {
			continue;
		}
		if (len == NEAR_LEN_MAX) {
			return 0;
		}
		ret_folded[len++] = lower(word.at[i]);
	}
	ret_folded[len] = '\0';
	return len;
}

void blx__guess_begin(struct blx__guess *guess, struct blx__span word)
{
	*guess = (struct blx__guess){.name = NULL};
	guess->len = fold(word, guess->word);
}

bool blx__guess_try(struct blx__guess *guess, const char *name)
{
	char folded[NEAR_LEN_MAX + 1];
	size_t len = fold(blx__span_of(name), folded);
	size_t most = guess->len < 3 ? 0 : guess->len < 7 ? 1 : 2;
	size_t slips;

	if (len == 0 || guess->len == 0) {
		return false;
	}
	slips = near_slips(guess->word, guess->len, folded, len);
	if (slips > most || (guess->name != NULL && slips >= guess->slips)) {
		return false;
	}
	guess->name = name;
	guess->slips = slips;
	return true;
}

int blx__guess_refuse(const struct blx__guess *guess, const char *what, struct blx__span word,
	const char *otherwise, bool is_mistake, blx_error *error)
{
	int code = is_mistake ? BLX_EINVAL : BLX_ENOENT;

	if (guess->name == NULL) {
		return blx__error_set(error, code, "unknown %s \"%.*s\"%s", what,
			blx__span_shown(word), word.at, otherwise);
	}
	return blx__error_set(error, code, "unknown %s \"%.*s\"; did you mean %s?", what,
		blx__span_shown(word), word.at, guess->name);
}

int blx_parse_bool(const char *text, int *ret_value, blx_error *error)
{
	BLX__ENTER(error);

	static const char *const words[] = {
		"false", "true", "no", "yes", "off", "on", "0", "1", "f", "t", "n", "y"};

	if (text == NULL || ret_value == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "parse: text and ret_value must not be NULL");
	}
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (blx__span_is(blx__span_of(text), words[i])) {
			*ret_value = (int)(i % 2);
			return 0;
		}
	}
	return blx__typed_refuse(
		error, blx__span_of(text), "must be true or false (or yes, no, on, off, 1, 0)");
}

static int refuse_name(struct blx__span word, const char *const *names, blx_error *error)
{
	char list[BLX_ERROR_MESSAGE_SIZE] = "";

	for (size_t i = 0; names[i] != NULL; i++) {
		size_t len = strlen(list);
		const char *before = len == 0 ? "" : names[i + 1] != NULL ? ", " : " or ";

		if (snprintf(list + len, sizeof list - len, "%s%s", before, names[i]) < 0) {
			break;
		}
	}
	return blx__typed_refuse(error, word, "must be %s", list);
}

int blx_parse_name(const char *text, const char *const *names, size_t *ret_index, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__guess guess;
	size_t index = 0;

	if (text == NULL || names == NULL || ret_index == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "parse: text, names and ret_index must not be NULL");
	}
	blx__guess_begin(&guess, blx__span_of(text));
	for (size_t i = 0; names[i] != NULL; i++) {
		if (strcmp(names[i], text) == 0) {
			*ret_index = i;
			return 0;
		}
		index = blx__guess_try(&guess, names[i]) ? i : index;
	}
	if (guess.name == NULL) {
		return refuse_name(blx__span_of(text), names, error);
	}
	if (guess.slips > 0) {
		return blx__typed_refuse(
			error, blx__span_of(text), "unknown name; did you mean %s?", guess.name);
	}
	*ret_index = index;
	return 0;
}
