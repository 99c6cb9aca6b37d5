/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A growable byte buffer. A failed append (out of memory) is remembered, so check
 * blx__buf_ok() once at the end instead of after each call.
 */
#ifndef BLX_BASE_BUF_H
#define BLX_BASE_BUF_H

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct blx__buf {
	uint8_t *data; /* owned */
	size_t len;
	size_t cap;
	bool failed;
};

static inline void blx__buf_init(struct blx__buf *buf)
{
	*buf = (struct blx__buf){.data = NULL};
}

/* Begins with exactly this much room. Check blx__buf_ok() afterwards. */
void blx__buf_init_sized(struct blx__buf *buf, size_t cap);

static inline void blx__buf_finish(struct blx__buf *buf)
{
	if (buf->data != NULL) { /* many buffers stay empty */
		blx__free(buf->data);
	}
	blx__buf_init(buf);
}

/* Clears the content and the failure, but keeps the memory. */
void blx__buf_reset(struct blx__buf *buf);

/* Makes room for extra more bytes. Returns false if out of memory. */
bool blx__buf_reserve(struct blx__buf *buf, size_t extra);

/* For an encoder that checks the capacity once. Returns the place for at most len_max bytes, which
 * is not 0; NULL after a failure. blx__buf_commit() appends what was written there, up to end. */
static inline uint8_t *blx__buf_prepare(struct blx__buf *buf, size_t len_max)
{
	if ((buf->failed || len_max > buf->cap - buf->len) && !blx__buf_reserve(buf, len_max)) {
		return NULL;
	}
	return buf->data + buf->len;
}

static inline void blx__buf_commit(struct blx__buf *buf, const uint8_t *end)
{
	buf->len = (size_t)(end - buf->data);
	POST(buf->len <= buf->cap);
}

static inline void blx__buf_append(struct blx__buf *buf, const void *data, size_t len)
{
	if (len == 0 ||
		((buf->failed || len > buf->cap - buf->len) && !blx__buf_reserve(buf, len))) {
		return;
	}
	memcpy(buf->data + buf->len, data, len);
	buf->len += len;
}

/* Appends len zero bytes and returns a pointer to them; NULL after a failure. */
uint8_t *blx__buf_grow(struct blx__buf *buf, size_t len);

/* Removes the first len bytes. */
void blx__buf_consume(struct blx__buf *buf, size_t len);

static inline bool blx__buf_ok(const struct blx__buf *buf)
{
	return !buf->failed;
}

/* Returns the memory and leaves the buffer empty. Free it with blx__free(). */
uint8_t *blx__buf_take(struct blx__buf *buf, size_t *ret_len);

#endif
