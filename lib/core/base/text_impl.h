/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a blx_reader. text.c has its lines, text_decode.c their encoding, and text_word.c
 * their words. */
#ifndef BLX_BASE_TEXT_IMPL_H
#define BLX_BASE_TEXT_IMPL_H

#include <blixard/text.h>

#include "core/base/buf.h"

#include <stdbool.h>
#include <stdint.h>

#define BLX__TEXT_MARK "\xef\xbb\xbf" /* the byte order mark in UTF-8 */

enum blx__text_encoding { BLX__TEXT_UNKNOWN, BLX__TEXT_UTF8, BLX__TEXT_UTF16LE, BLX__TEXT_UTF16BE };

struct blx__text_decoder {
	enum blx__text_encoding encoding;
	uint8_t carry[4]; /* the bytes of an incomplete character */
	size_t carry_len;
};

struct blx_reader {
	char *name; /* owned; may be NULL */
	int fd;     /* borrowed; -1: the input has ended */
	size_t max_len;
	struct blx__text_decoder decoder;
	struct blx__buf buf; /* the decoded input, with space for a NUL after it */
	size_t at;           /* where the next line begins */

	/* A segment is the input up to the next LF. Its CRs may split it into several lines. */
	bool is_in_segment;
	bool has_lf;
	size_t segment_end; /* before its line end */
	size_t segment_next;

	size_t number;         /* of the current line */
	const char *cursor;    /* the rest of the current line; NULL: there is no line */
	const char *after_key; /* a # right after the "=" is part of the value */
	struct blx__buf words; /* of the current line; it never moves within a line */
};

/* Appends the bytes as UTF-8. Invalid UTF-16 becomes a NUL, which the reader refuses when it
 * reaches that line. is_last: no more bytes follow. Check blx__buf_ok() afterwards. */
void blx__text_decode(struct blx__text_decoder *decoder, const uint8_t *bytes, size_t len,
	bool is_last, struct blx__buf *out);

/* Writes a code point as UTF-8, and returns the number of bytes, at most 4. */
size_t blx__text_utf8_encode(uint32_t point, uint8_t *ret_bytes);

/* Implements blx_reader_word() after its checks. */
int blx__text_word_take(
	blx_reader *reader, int kind, const char **ret_word, size_t *ret_len, blx_error *error);

static inline bool blx__text_is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\v' || c == '\f';
}

#endif
