/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/codec.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#if __BYTE_ORDER__ != __ORDER_LITTLE_ENDIAN__
#error "the formats are little endian and are written as the host has them"
#endif

void blx__put_varint(struct blx__buf *buf, uint64_t v)
{
	for (; v >= 0x80; v >>= 7) {
		blx__put_u8(buf, (uint8_t)(v | 0x80));
	}
	blx__put_u8(buf, (uint8_t)v);
}

void blx__put_bytes(struct blx__buf *buf, const void *data, size_t len)
{
	blx__put_varint(buf, len);
	blx__buf_append(buf, data, len);
}

void blx__put_text(struct blx__buf *buf, const char *text)
{
	blx__put_bytes(buf, text, strlen(text));
}

uint16_t blx__get_u16(struct blx__reader *reader)
{
	const uint8_t *p = blx__get_raw(reader, 2);

	return p != NULL ? blx__load_u16(p) : 0;
}

struct blx__varint blx__varint_decode(const uint8_t *data, size_t len)
{
	uint64_t value = 0;
	size_t i;

#pragma GCC unroll 10
	for (i = 0; i < BLX__VARINT_LEN_MAX; i++) {
		if (i == len || (i == BLX__VARINT_LEN_MAX - 1 && data[i] > 1)) {
			break; /* cut off, or more than 64 bits */
		}
		value |= (uint64_t)(data[i] & 0x7f) << (7 * i);
		if (data[i] < 0x80) {
			return (struct blx__varint){.value = value, .len = i + 1};
		}
	}
	return (struct blx__varint){.len = 0};
}

char *blx__get_text(struct blx__reader *reader, size_t max)
{
	size_t len;
	const uint8_t *p = blx__get_bytes(reader, max, &len);
	char *text;

	if (p == NULL) {
		return NULL;
	}
	if (memchr(p, 0, len) != NULL) {
		reader->failed = true;
		return NULL;
	}
	text = blx__strndup((const char *)p, len);
	if (text == NULL) {
		reader->failed = true;
	}
	return text;
}

void blx__get_text_into(struct blx__reader *reader, char *ret_text, size_t size)
{
	size_t len;
	const uint8_t *p = blx__get_bytes(reader, size - 1, &len);

	PRE(size > 0); /* for the NUL */

	ret_text[0] = '\0';
	if (p == NULL || memchr(p, 0, len) != NULL) {
		reader->failed = true;
		return;
	}
	memcpy(ret_text, p, len);
	ret_text[len] = '\0';
}
