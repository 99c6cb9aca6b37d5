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

uint8_t blx__get_flags(struct blx__reader *reader, unsigned known)
{
	uint8_t flags = blx__get_u8(reader);

	PRE(known <= UINT8_MAX);

	if ((flags & ~known) != 0) {
		reader->failed = true;
		return 0;
	}
	return flags;
}

bool blx__get_bool(struct blx__reader *reader)
{
	return blx__get_flags(reader, 1) != 0;
}

uint16_t blx__get_u16(struct blx__reader *reader)
{
	const uint8_t *p = blx__get_raw(reader, 2);

	return p != NULL ? blx__load_u16(p) : 0;
}

uint64_t blx__get_long_varint(struct blx__reader *reader)
{
	size_t at = reader->at;
	uint64_t v = 0;
	unsigned shift;

	for (shift = 0; shift < 64 && at < reader->len && !reader->failed; shift += 7) {
		uint8_t byte = reader->data[at++];

		if (shift == 63 && byte > 1) {
			break; /* more than 64 bits */
		}
		v |= (uint64_t)(byte & 0x7f) << shift;
		if ((byte & 0x80) == 0) {
			reader->at = at;
			return v;
		}
	}
	reader->failed = true;
	return 0;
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
