/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The encoding on disk and on the wire: little endian, length-prefixed, no padding. Writing
 * appends to a blx__buf. Reading never goes past the end. On short input the reader returns
 * zeros and remembers the failure, so a decoder checks only once, with blx__reader_ok() or
 * blx__reader_done().
 */
#ifndef BLX_BASE_CODEC_H
#define BLX_BASE_CODEC_H

#include "core/base/assert.h"
#include "core/base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

static inline void blx__store_u16(uint8_t *p, uint16_t v)
{
	memcpy(p, &v, sizeof v);
}

static inline void blx__store_u32(uint8_t *p, uint32_t v)
{
	memcpy(p, &v, sizeof v);
}

static inline void blx__store_u64(uint8_t *p, uint64_t v)
{
	memcpy(p, &v, sizeof v);
}

static inline uint16_t blx__load_u16(const uint8_t *p)
{
	uint16_t v;

	memcpy(&v, p, sizeof v);
	return v;
}

static inline uint32_t blx__load_u32(const uint8_t *p)
{
	uint32_t v;

	memcpy(&v, p, sizeof v);
	return v;
}

static inline uint64_t blx__load_u64(const uint8_t *p)
{
	uint64_t v;

	memcpy(&v, p, sizeof v);
	return v;
}

static inline void blx__put_u8(struct blx__buf *buf, uint8_t v)
{
	blx__buf_append(buf, &v, sizeof v);
}

static inline void blx__put_u16(struct blx__buf *buf, uint16_t v)
{
	blx__buf_append(buf, &v, sizeof v);
}

static inline void blx__put_u32(struct blx__buf *buf, uint32_t v)
{
	blx__buf_append(buf, &v, sizeof v);
}

static inline void blx__put_u64(struct blx__buf *buf, uint64_t v)
{
	blx__buf_append(buf, &v, sizeof v);
}

#define BLX__VARINT_LEN_MAX 10

/* Writes LEB128, and returns the place behind it. */
static inline uint8_t *blx__store_varint(uint8_t *p, uint64_t v)
{
	for (; v >= 0x80; v >>= 7) {
		*p++ = (uint8_t)(v | 0x80);
	}
	*p = (uint8_t)v;
	return p + 1;
}

/* Writes a varint length and the bytes, and returns the place behind them. */
static inline uint8_t *blx__store_bytes(uint8_t *p, const void *data, size_t len)
{
	p = blx__store_varint(p, len);
	if (len > 0) {
		memcpy(p, data, len);
	}
	return p + len;
}

void blx__put_varint(struct blx__buf *buf, uint64_t v);

/* A varint length, then the bytes. */
void blx__put_bytes(struct blx__buf *buf, const void *data, size_t len);
void blx__put_text(struct blx__buf *buf, const char *text);

struct blx__reader {
	const uint8_t *data; /* borrowed */
	size_t len;
	size_t at;
	bool failed;
};

static inline struct blx__reader blx__reader_of(const void *data, size_t len)
{
	return (struct blx__reader){.data = (const uint8_t *)data, .len = len};
}

/* The small ones are inline: each put is read some ten times on its way. */

/* Returns the next len bytes, borrowed from the input; NULL if there are fewer. */
static inline const uint8_t *blx__get_raw(struct blx__reader *reader, size_t len)
{
	const uint8_t *at;

	INVARIANT(reader->at <= reader->len);

	if (reader->failed || len > reader->len - reader->at) {
		reader->failed = true;
		return NULL;
	}
	at = reader->data + reader->at; /* not before: an empty input may be NULL */
	reader->at += len;
	return at;
}

static inline uint8_t blx__get_u8(struct blx__reader *reader)
{
	const uint8_t *p = blx__get_raw(reader, 1);

	return p != NULL ? *p : 0;
}

static inline uint32_t blx__get_u32(struct blx__reader *reader)
{
	const uint8_t *p = blx__get_raw(reader, 4);

	return p != NULL ? blx__load_u32(p) : 0;
}

static inline uint64_t blx__get_u64(struct blx__reader *reader)
{
	const uint8_t *p = blx__get_raw(reader, 8);

	return p != NULL ? blx__load_u64(p) : 0;
}

uint16_t blx__get_u16(struct blx__reader *reader);

/* Fails if any unknown flag is set, because a later version may have given it a meaning. */
static inline uint8_t blx__get_flags(struct blx__reader *reader, unsigned known)
{
	uint8_t flags = blx__get_u8(reader);

	PRE(known <= UINT8_MAX);

	if ((flags & ~known) != 0) {
		reader->failed = true;
		return 0;
	}
	return flags;
}

/* Fails unless the byte is 0 or 1. */
static inline bool blx__get_bool(struct blx__reader *reader)
{
	return blx__get_flags(reader, 1) != 0;
}

struct blx__varint {
	uint64_t value;
	size_t len; /* 0: malformed */
};

/* Takes no reader, so that a decoder can keep its reader in registers. */
struct blx__varint blx__varint_decode(const uint8_t *data, size_t len);

static inline uint64_t blx__get_varint(struct blx__reader *reader)
{
	struct blx__varint varint;

	if (reader->failed || reader->at >= reader->len) {
		reader->failed = true;
		return 0;
	}
	if (reader->data[reader->at] < 0x80) {
		return reader->data[reader->at++];
	}
	varint = blx__varint_decode(reader->data + reader->at, reader->len - reader->at);
	reader->at += varint.len;
	reader->failed = varint.len == 0;
	return varint.value;
}

/* Reads a varint length of at most max, and returns that many bytes, borrowed; NULL on
 * failure. */
static inline const uint8_t *blx__get_bytes(struct blx__reader *reader, size_t max, size_t *ret_len)
{
	uint64_t len = blx__get_varint(reader);
	const uint8_t *p;

	*ret_len = 0;
	if (reader->failed || len > max) {
		reader->failed = true;
		return NULL;
	}
	p = blx__get_raw(reader, (size_t)len);
	if (p != NULL) {
		*ret_len = (size_t)len;
	}
	return p;
}

/* Like blx__get_bytes(), but copied and terminated. NULL on failure, if the text has a NUL,
 * or if out of memory. Free it with blx__free(). */
char *blx__get_text(struct blx__reader *reader, size_t max);

/* The same into space of the caller. size counts the NUL. Empty on failure. */
void blx__get_text_into(struct blx__reader *reader, char *ret_text, size_t size);

static inline bool blx__reader_ok(const struct blx__reader *reader)
{
	return !reader->failed;
}

/* Returns whether everything was read without a failure. */
static inline bool blx__reader_done(const struct blx__reader *reader)
{
	return !reader->failed && reader->at == reader->len;
}

static inline size_t blx__reader_left(const struct blx__reader *reader)
{
	return reader->len - reader->at;
}

#endif
