/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/json_scan.h"

#include "core/base/assert.h"
#include "core/base/hex.h"
#include "store/kv/json.h"

#include <stdint.h>
#include <string.h>

struct blx__json_scan blx__json_scan_of(const void *text, size_t len)
{
	return (struct blx__json_scan){.at = text, .end = (const char *)text + len};
}

static bool fail(struct blx__json_scan *scan)
{
	scan->bad = true;
	return false;
}

static bool is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

char blx__json_next(struct blx__json_scan *scan)
{
	while (scan->at < scan->end && is_space(*scan->at)) {
		scan->at++;
	}
	return scan->bad || scan->at == scan->end ? '\0' : *scan->at;
}

bool blx__json_done(struct blx__json_scan *scan)
{
	(void)blx__json_next(scan);
	INVARIANT(scan->at <= scan->end);
	return !scan->bad && scan->at == scan->end && scan->depth == 0;
}

bool blx__json_enter(struct blx__json_scan *scan, char close, size_t i, bool *ret_more)
{
	char next;

	*ret_more = false;
	if (scan->bad) {
		return false;
	}
	if (i == 0) {
		PRE(scan->at < scan->end); /* the caller has seen the opening bracket */
		scan->at++;
		if (++scan->depth > BLX__JSON_DEPTH_MAX) {
			return fail(scan);
		}
	}
	next = blx__json_next(scan);
	INVARIANT(scan->depth > 0);
	if (next == close) {
		scan->at++;
		scan->depth--;
		return true;
	}
	if (i > 0) {
		if (next != ',') {
			return fail(scan);
		}
		scan->at++;
		next = blx__json_next(scan);
	}
	*ret_more = next != '\0';
	return *ret_more || fail(scan);
}

/* ---- strings -------------------------------------------------------------------------- */

static void take(struct blx__json_text *text, const char *bytes, size_t len)
{
	if (text->out != NULL && text->len < text->room) {
		size_t left = text->room - text->len;

		memcpy(text->out + text->len, bytes, len < left ? len : left);
	}
	if (text->same_as != NULL && !text->differs) {
		text->differs = text->len + len > text->same_len ||
				memcmp(text->same_as + text->len, bytes, len) != 0;
	}
	text->len += len;
}

static bool hex4(struct blx__json_scan *scan, uint32_t *ret_code)
{
	uint32_t code = 0;
	int i;

	if (scan->end - scan->at < 4) {
		return fail(scan);
	}
	for (i = 0; i < 4; i++) {
		int digit = blx__hex_digit_any_case(*scan->at++);

		if (digit < 0) {
			return fail(scan);
		}
		code = code * 16 + (uint32_t)digit;
	}
	*ret_code = code;
	return true;
}

static size_t utf8_put(uint32_t code, char out[4])
{
	PRE(code < 0x110000); /* the end of Unicode */

	if (code < 0x80) {
		out[0] = (char)code;
		return 1;
	}
	if (code < 0x800) {
		out[0] = (char)(0xc0 | code >> 6);
		out[1] = (char)(0x80 | (code & 0x3f));
		return 2;
	}
	if (code < 0x10000) {
		out[0] = (char)(0xe0 | code >> 12);
		out[1] = (char)(0x80 | (code >> 6 & 0x3f));
		out[2] = (char)(0x80 | (code & 0x3f));
		return 3;
	}
	out[0] = (char)(0xf0 | code >> 18);
	out[1] = (char)(0x80 | (code >> 12 & 0x3f));
	out[2] = (char)(0x80 | (code >> 6 & 0x3f));
	out[3] = (char)(0x80 | (code & 0x3f));
	return 4;
}

/* Reads the code after "\u": 16 bits, or a pair of surrogates. */
static bool escaped_code(struct blx__json_scan *scan, struct blx__json_text *text)
{
	char out[4];
	uint32_t code;
	uint32_t low;

	if (!hex4(scan, &code) || (code >= 0xdc00 && code < 0xe000)) {
		return fail(scan);
	}
	if (code >= 0xd800 && code < 0xdc00) {
		if (scan->end - scan->at < 2 || scan->at[0] != '\\' || scan->at[1] != 'u') {
			return fail(scan);
		}
		scan->at += 2;
		if (!hex4(scan, &low) || low < 0xdc00 || low >= 0xe000) {
			return fail(scan);
		}
		code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
	}
	take(text, out, utf8_put(code, out));
	return true;
}

static bool escaped(struct blx__json_scan *scan, struct blx__json_text *text)
{
	static const char from[] = "\"\\/bfnrt";
	static const char to[] = "\"\\/\b\f\n\r\t";
	const char *place;

	if (scan->end - scan->at < 2) {
		return fail(scan);
	}
	if (scan->at[1] == 'u') {
		scan->at += 2;
		return escaped_code(scan, text);
	}
	place = scan->at[1] != '\0' ? strchr(from, scan->at[1]) : NULL;
	if (place == NULL) {
		return fail(scan);
	}
	scan->at += 2;
	take(text, &to[place - from], 1);
	return true;
}

/* Returns the length of the character. 0: invalid, not the shortest form, or a surrogate
 * (RFC 3629). */
static size_t utf8_len(const uint8_t *at, size_t left)
{
	size_t len = at[0] >= 0xf0 ? 4 : at[0] >= 0xe0 ? 3 : 2;
	uint8_t low = at[0] == 0xe0 ? 0xa0 : at[0] == 0xf0 ? 0x90 : 0x80;
	uint8_t high = at[0] == 0xed ? 0x9f : at[0] == 0xf4 ? 0x8f : 0xbf;
	size_t i;

	PRE(left > 0);

	if (at[0] < 0xc2 || at[0] > 0xf4 || left < len || at[1] < low || at[1] > high) {
		return 0;
	}
	for (i = 2; i < len; i++) {
		if ((at[i] & 0xc0) != 0x80) {
			return 0;
		}
	}
	return len;
}

/* Takes all characters up to the next quote or backslash. */
static bool plain(struct blx__json_scan *scan, struct blx__json_text *text)
{
	const char *at = scan->at;

	while (at < scan->end && *at != '"' && *at != '\\') {
		size_t len = 1;

		if ((uint8_t)*at >= 0x80) {
			len = utf8_len((const uint8_t *)at, (size_t)(scan->end - at));
		} else if ((uint8_t)*at < 0x20) {
			len = 0;
		}
		if (len == 0) {
			return fail(scan);
		}
		at += len;
	}
	INVARIANT(at <= scan->end); /* no character is cut off */
	take(text, scan->at, (size_t)(at - scan->at));
	scan->at = at;
	return at < scan->end || fail(scan);
}

bool blx__json_string(struct blx__json_scan *scan, struct blx__json_text *text)
{
	if (blx__json_next(scan) != '"') {
		return fail(scan);
	}
	scan->at++;
	while (plain(scan, text) && *scan->at == '\\') {
		if (!escaped(scan, text)) {
			return false;
		}
	}
	if (scan->bad) {
		return false;
	}
	scan->at++;
	if (text->out != NULL) {
		text->out[text->len < text->room ? text->len : text->room] = '\0';
	}
	return true;
}

bool blx__json_any_name(struct blx__json_scan *scan, struct blx__json_text *text)
{
	if (!blx__json_string(scan, text) || blx__json_next(scan) != ':') {
		return fail(scan);
	}
	scan->at++;
	return true;
}

bool blx__json_name(struct blx__json_scan *scan, struct blx__json_text *text)
{
	PRE(text->out != NULL);

	if (!blx__json_any_name(scan, text)) {
		return false;
	}
	return memchr(text->out, '\0', text->len < text->room ? text->len : text->room) == NULL ||
	       fail(scan);
}

/* ---- other values --------------------------------------------------------------------- */

static bool digits(struct blx__json_scan *scan)
{
	const char *at = scan->at;

	while (scan->at < scan->end && *scan->at >= '0' && *scan->at <= '9') {
		scan->at++;
	}
	return scan->at > at || fail(scan);
}

static bool has(const struct blx__json_scan *scan, char a, char b)
{
	return scan->at < scan->end && (*scan->at == a || *scan->at == b);
}

bool blx__json_skip_number(struct blx__json_scan *scan)
{
	PRE(scan->at <= scan->end);

	scan->at += has(scan, '-', '-');
	if (has(scan, '0', '0')) {
		scan->at++;
	} else if (!digits(scan)) {
		return false;
	}
	if (has(scan, '.', '.')) {
		scan->at++;
		if (!digits(scan)) {
			return false;
		}
	}
	if (has(scan, 'e', 'E')) {
		scan->at++;
		scan->at += has(scan, '+', '-');
		return digits(scan);
	}
	return true;
}

static bool skip_word(struct blx__json_scan *scan, const char *word)
{
	size_t len = strlen(word);

	if ((size_t)(scan->end - scan->at) < len || memcmp(scan->at, word, len) != 0) {
		return fail(scan);
	}
	scan->at += len;
	return true;
}

/* Recurses at most BLX__JSON_DEPTH_MAX levels deep. */
static bool skip_all(struct blx__json_scan *scan, char close)
{
	bool more;
	size_t i;

	for (i = 0; blx__json_enter(scan, close, i, &more) && more; i++) {
		struct blx__json_text name = {0};

		if ((close == '}' && !blx__json_any_name(scan, &name)) || !blx__json_skip(scan)) {
			return false;
		}
	}
	return !scan->bad;
}

bool blx__json_skip(struct blx__json_scan *scan)
{
	struct blx__json_text nothing = {0};

	switch (blx__json_next(scan)) {
	case '{':
		return skip_all(scan, '}');
	case '[':
		return skip_all(scan, ']');
	case '"':
		return blx__json_string(scan, &nothing);
	case 't':
		return skip_word(scan, "true");
	case 'f':
		return skip_word(scan, "false");
	case 'n':
		return skip_word(scan, "null");
	default:
		return blx__json_skip_number(scan);
	}
}
