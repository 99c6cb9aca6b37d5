/* SPDX-License-Identifier: Apache-2.0 */
/* Splits the current line of a blx_reader into words. */
#include "core/base/hex.h"
#include "core/base/text_impl.h"

/* Text that was copied from a page has these in the place of blanks: the no-break space, the
 * space without width, and the byte order mark. */
static const char *const wide_blanks[] = {"\xc2\xa0", "\xe2\x80\x8b", BLX__TEXT_MARK};

#define WIDE_BLANKS (sizeof wide_blanks / sizeof wide_blanks[0])

/* Returns the length of the blank at this position, or 0. An argument is data, so it keeps wide
 * blanks. */
static size_t blank_len(const char *at, int kind)
{
	if ((unsigned char)*at < 0x80 || kind == BLX_TEXT_ARGUMENT) {
		return *at == ' ' || *at == '\t' || *at == '\r' ||
		       (kind != BLX_TEXT_ARGUMENT && blx__text_is_blank(*at));
	}
	for (size_t i = 0; i < WIDE_BLANKS; i++) {
		if (strncmp(at, wide_blanks[i], strlen(wide_blanks[i])) == 0) {
			return strlen(wide_blanks[i]);
		}
	}
	return 0;
}

static const char *skip_blanks(const char *at, int kind)
{
	size_t len;

	while ((len = blank_len(at, kind)) > 0) {
		at += len;
	}
	return at;
}

/* Returns whether a part of this kind may end at this position. */
static bool is_end(const char *at, int kind)
{
	const char *next = skip_blanks(at, kind);

	switch (kind) {
	case BLX_TEXT_KEY:
		return *next == '\0' || *next == '=';
	case BLX_TEXT_VALUE:
		return *next == '\0' || (*next == '#' && next > at);
	default:
		return *at == '\0' || next > at;
	}
}

static const char *bare_end(const char *at, int kind)
{
	while (!is_end(at, kind)) {
		const char *next = skip_blanks(at, kind);

		at = next > at ? next : at + 1;
	}
	return at;
}

/* Returns the quote that closes the one at this position, or NULL. */
static const char *closing_quote(const char *at)
{
	char quote = *at++;

	for (; *at != '\0' && *at != quote; at++) {
		at += quote == '"' && at[0] == '\\' && at[1] != '\0';
	}
	return *at == quote ? at : NULL;
}

/* Reads \uNNNN. Returns -1 if the text is different. */
static int32_t unit_of(const char *at)
{
	int32_t unit = 0;

	if (at[0] != '\\' || at[1] != 'u') {
		return -1;
	}
	for (size_t i = 2; i < 6; i++) {
		int digit = blx__hex_digit_any_case(at[i]);

		if (digit < 0) {
			return -1;
		}
		unit = unit * 16 + digit;
	}
	return unit;
}

/* Appends the character of the escape, and returns its length in the line; 0: it is invalid. */
static size_t unescape(const char *at, struct blx__buf *word)
{
	static const char letters[] = "\"\\/bfnrt";
	static const char meanings[] = "\"\\/\b\f\n\r\t";
	const char *letter = strchr(letters, at[1]);
	int32_t point = unit_of(at);
	uint8_t bytes[4];
	size_t len = 6;

	if (letter != NULL) {
		blx__buf_append(word, &meanings[letter - letters], 1);
		return 2;
	}
	if (point >= 0xd800 && point < 0xdc00 && unit_of(at + 6) >= 0xdc00 &&
		unit_of(at + 6) < 0xe000) {
		point = 0x10000 + ((point & 0x3ff) << 10 | (unit_of(at + 6) & 0x3ff));
		len = 12;
	} else if (point < 0 || (point >= 0xd800 && point < 0xe000)) {
		return 0;
	}
	blx__buf_append(word, bytes, blx__text_utf8_encode((uint32_t)point, bytes));
	return len;
}

static int take_quoted(blx_reader *reader, const char *at, const char *end, blx_error *error)
{
	bool has_escapes = *at++ == '"';

	while (at < end) {
		size_t len = 1;

		if (has_escapes && *at == '\\') {
			len = unescape(at, &reader->words);
		} else {
			blx__buf_append(&reader->words, at, 1);
		}
		if (len == 0) {
			return blx_reader_fail(reader, 0,
				"text that begins with \" must be a JSON string; write a backslash "
				"as \\\\, or use '...'",
				NULL, NULL, error);
		}
		at += len;
	}
	return 0;
}

/* Word processors replace quotes by U+2018 to U+201E. */
static bool is_curly_quote(const char *at)
{
	return strncmp(at, "\xe2\x80", 2) == 0 && (unsigned char)at[2] >= 0x98 &&
	       (unsigned char)at[2] <= 0x9e;
}

/* Appends the part to the words, and moves the cursor to its end. */
static int take_part(blx_reader *reader, int kind, const char *at, blx_error *error)
{
	const char *quote = *at == '"' || *at == '\'' ? closing_quote(at) : NULL;

	if (quote != NULL && is_end(quote + 1, kind)) {
		reader->cursor = quote + 1;
		return take_quoted(reader, at, quote, error);
	}
	if (*at == '"' && quote == NULL) {
		return blx_reader_fail(reader, 0,
			"the closing \" is missing; text that begins with \" must be a JSON string",
			NULL, NULL, error);
	}
	if (*at == '"' && kind != BLX_TEXT_VALUE) {
		return blx_reader_fail(
			reader, 0, "a space is missing after the closing \"", NULL, NULL, error);
	}
	if (kind != BLX_TEXT_ARGUMENT && is_curly_quote(at)) {
		return blx_reader_fail(
			reader, 0, "typographic quotes; use \"...\" or '...'", NULL, NULL, error);
	}
	reader->cursor = bare_end(at, kind);
	blx__buf_append(&reader->words, at, (size_t)(reader->cursor - at));
	return 0;
}

int blx__text_word_take(
	blx_reader *reader, int kind, const char **ret_word, size_t *ret_len, blx_error *error)
{
	const char *at = skip_blanks(reader->cursor, kind);
	bool is_data =
		kind == BLX_TEXT_ARGUMENT || (kind == BLX_TEXT_VALUE && at == reader->after_key);
	size_t begin = reader->words.len;
	const char *word = (const char *)reader->words.data + begin;
	size_t len;
	int rv;

	if (*at == '\0' || (*at == '#' && !is_data)) {
		*ret_word = NULL;
		return 0;
	}
	rv = take_part(reader, kind, at, error);
	len = reader->words.len - begin;
	blx__buf_append(&reader->words, "", 1);
	if (kind != BLX_TEXT_ARGUMENT) {
		reader->cursor = skip_blanks(reader->cursor, kind);
	}
	if (rv == 0 && kind == BLX_TEXT_KEY && *reader->cursor != '=') {
		rv = blx_reader_fail(reader, 0, "expected \"key = value\", not", word, NULL, error);
	}
	if (rv == 0 && ret_len == NULL && strlen(word) < len) {
		rv = blx_reader_fail(
			reader, 0, "a NUL byte is not allowed here", NULL, NULL, error);
	}
	if (rv != 0 || kind == BLX_TEXT_VALUE) {
		reader->cursor = "";
	}
	if (rv != 0) {
		return rv;
	}
	if (kind == BLX_TEXT_KEY) {
		reader->after_key = ++reader->cursor;
	}
	*ret_word = word;
	if (ret_len != NULL) {
		*ret_len = len;
	}
	return 0;
}
