/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/checkpoint_record.h"

#include "core/base/assert.h"

#include <string.h>

#define DIGITS_MAX 20 /* of a uint64_t */

bool blx__checkpoint_key_is_valid(const char *key)
{
	size_t len = strcspn(key, "\n");

	return key[len] == '\0' && len < BLX__CHECKPOINT_KEY_SIZE;
}

static void encode_number(struct blx__buf *buf, uint64_t number, char end)
{
	char text[DIGITS_MAX + 1];
	size_t at = DIGITS_MAX;

	text[at] = end;
	do {
		text[--at] = (char)('0' + number % 10);
		number /= 10;
	} while (number != 0);
	blx__buf_append(buf, text + at, sizeof text - at);
}

void blx__checkpoints_encode_era(struct blx__buf *buf, uint64_t era)
{
	encode_number(buf, era, '\n');
}

void blx__checkpoints_encode_line(struct blx__buf *buf, uint64_t spent_ms, const char *key)
{
	PRE(blx__checkpoint_key_is_valid(key));

	encode_number(buf,
		spent_ms < BLX__CHECKPOINT_SPENT_MAX_MS ? spent_ms : BLX__CHECKPOINT_SPENT_MAX_MS,
		' ');
	blx__buf_append(buf, key, strlen(key));
	blx__buf_append(buf, "\n", 1);
}

/* The reader returns 0 after its end. */
static bool decode_number(struct blx__reader *reader, char end, uint64_t *ret_number)
{
	uint8_t byte = blx__get_u8(reader);
	uint64_t number = 0;
	unsigned digits = 0;

	for (; byte >= '0' && byte <= '9' && digits < DIGITS_MAX - 1; digits++) {
		number = number * 10 + (byte - '0');
		byte = blx__get_u8(reader);
	}
	*ret_number = number;
	return digits > 0 && byte == (uint8_t)end;
}

bool blx__checkpoints_decode_era(struct blx__reader *reader, uint64_t *ret_era)
{
	return decode_number(reader, '\n', ret_era);
}

bool blx__checkpoints_decode_line(struct blx__reader *reader, struct blx__checkpoint_line *ret_line)
{
	if (!decode_number(reader, ' ', &ret_line->spent_ms) ||
		ret_line->spent_ms > BLX__CHECKPOINT_SPENT_MAX_MS) {
		return false;
	}
	for (size_t len = 0; len < sizeof ret_line->key; len++) {
		uint8_t byte = blx__get_u8(reader);

		ret_line->key[len] = byte != '\n' ? (char)byte : '\0';
		if (ret_line->key[len] == '\0') {
			return byte == '\n';
		}
	}
	return false;
}
