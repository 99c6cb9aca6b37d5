/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/buf.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

void blx__buf_init_sized(struct blx__buf *buf, size_t cap)
{
	uint8_t *data = blx__malloc(cap);

	*buf = (struct blx__buf){
		.data = data, .cap = data != NULL ? cap : 0, .failed = data == NULL};
}

void blx__buf_reset(struct blx__buf *buf)
{
	INVARIANT(buf->len <= buf->cap);

	buf->len = 0;
	buf->failed = false;
}

bool blx__buf_reserve(struct blx__buf *buf, size_t extra)
{
	size_t cap = buf->cap > 0 ? buf->cap : 64;
	uint8_t *data;

	INVARIANT(buf->len <= buf->cap);

	if (buf->failed || extra > SIZE_MAX / 4 - buf->len) {
		buf->failed = true;
		return false;
	}
	if (buf->len + extra <= buf->cap) {
		return true;
	}
	while (cap < buf->len + extra) {
		cap *= 2;
	}
	if (buf->len == 0) { /* realloc() would copy what is no longer needed */
		blx__buf_finish(buf);
	}
	data = buf->len == 0 ? blx__malloc(cap) : blx__realloc(buf->data, cap);
	if (data == NULL) {
		buf->failed = true;
		return false;
	}
	buf->data = data;
	buf->cap = cap;
	return true;
}

uint8_t *blx__buf_grow(struct blx__buf *buf, size_t len)
{
	uint8_t *at;

	if (!blx__buf_reserve(buf, len)) {
		return NULL;
	}
	at = buf->data + buf->len;
	memset(at, 0, len);
	buf->len += len;
	return at;
}

void blx__buf_consume(struct blx__buf *buf, size_t len)
{
	PRE(len <= buf->len);

	if (len > 0) {
		memmove(buf->data, buf->data + len, buf->len - len);
		buf->len -= len;
	}
}

uint8_t *blx__buf_take(struct blx__buf *buf, size_t *ret_len)
{
	uint8_t *data = buf->data;

	PRE(blx__buf_ok(buf));
	INVARIANT(buf->len <= buf->cap);

	*ret_len = buf->len;
	blx__buf_init(buf);
	return data;
}
