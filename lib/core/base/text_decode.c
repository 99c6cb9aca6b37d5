/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/text_impl.h"

size_t blx__text_utf8_encode(uint32_t point, uint8_t *ret_bytes)
{
	static const uint8_t leads[] = {0, 0, 0xc0, 0xe0, 0xf0};
	size_t len = 1 + (size_t)(point >= 0x80) + (point >= 0x800) + (point >= 0x10000);

	for (size_t i = len - 1; i > 0; i--) {
		ret_bytes[i] = (uint8_t)(0x80 | (point & 0x3f));
		point >>= 6;
	}
	ret_bytes[0] = (uint8_t)(leads[len] | point);
	return len;
}

/* Without a mark, UTF-16 shows by the zero byte of its first character, which is ASCII in all of
 * our formats. */
static enum blx__text_encoding encoding_of(uint8_t first, uint8_t second)
{
	if ((first == 0xff && second == 0xfe) || (first != 0 && second == 0)) {
		return BLX__TEXT_UTF16LE;
	}
	if ((first == 0xfe && second == 0xff) || (first == 0 && second != 0)) {
		return BLX__TEXT_UTF16BE;
	}
	return BLX__TEXT_UTF8;
}

static uint32_t unit_at(const struct blx__text_decoder *decoder, size_t at)
{
	bool is_big = decoder->encoding == BLX__TEXT_UTF16BE;

	return (uint32_t)decoder->carry[at + !is_big] << 8 | decoder->carry[at + is_big];
}

/* Decodes the carry, unless the character in it is incomplete. */
static void decode_utf16(struct blx__text_decoder *decoder, struct blx__buf *out)
{
	while (decoder->carry_len == 2 || decoder->carry_len == 4) {
		uint32_t point = unit_at(decoder, 0);
		uint8_t bytes[4];
		size_t used = 2;

		if (point >> 10 == 0x36 && decoder->carry_len == 2) {
			return;
		}
		if (point >> 10 == 0x36 && unit_at(decoder, 2) >> 10 == 0x37) {
			point = 0x10000 + ((point & 0x3ff) << 10 | (unit_at(decoder, 2) & 0x3ff));
			used = 4;
		} else if (point >> 11 == 0x1b) { /* half of a surrogate pair */
			point = 0;
		}
		blx__buf_append(out, bytes, blx__text_utf8_encode(point, bytes));
		decoder->carry_len -= used;
		memmove(decoder->carry, decoder->carry + 2, 2);
	}
}

void blx__text_decode(struct blx__text_decoder *decoder, const uint8_t *bytes, size_t len,
	bool is_last, struct blx__buf *out)
{
	size_t i = 0;

	while (i < len && decoder->encoding != BLX__TEXT_UTF8) {
		decoder->carry[decoder->carry_len++] = bytes[i++];
		if (decoder->encoding == BLX__TEXT_UNKNOWN && decoder->carry_len == 2) {
			decoder->encoding = encoding_of(decoder->carry[0], decoder->carry[1]);
		}
		if (decoder->encoding > BLX__TEXT_UTF8) {
			decode_utf16(decoder, out);
		}
	}
	if (decoder->encoding == BLX__TEXT_UTF8 ||
		(decoder->encoding == BLX__TEXT_UNKNOWN && is_last)) {
		blx__buf_append(out, decoder->carry, decoder->carry_len);
		decoder->carry_len = 0;
		if (i < len) {
			blx__buf_append(out, bytes + i, len - i);
		}
	} else if (is_last && decoder->carry_len > 0) {
		blx__buf_append(out, "", 1);
		decoder->carry_len = 0;
	}
}
