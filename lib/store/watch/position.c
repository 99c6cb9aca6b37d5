/* SPDX-License-Identifier: Apache-2.0 */
/* The text is KIND CHECK.LEAST.MOVE.RULES, and then ,GROUP:REVISION for each group. */
#include "store/watch/position.h"

#include "core/base/assert.h"
#include "store/kv/slots.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

uint16_t blx__position_check(const char *pattern, size_t len)
{
	return (uint16_t)blx__shard_hash(pattern, len);
}

void blx__position_format(
	const struct blx__position *position, char ret_text[BLX_WATCH_POSITION_SIZE])
{
	size_t len = (size_t)snprintf(ret_text, BLX_WATCH_POSITION_SIZE,
		"%c%u.%" PRIu64 ".%" PRIu64 ".%" PRIu64, position->kind, (unsigned)position->check,
		position->least, position->move, position->rules);
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (position->revisions[i] != 0) {
			len += (size_t)snprintf(ret_text + len, BLX_WATCH_POSITION_SIZE - len,
				",%u:%" PRIu64, i, position->revisions[i]);
			INVARIANT(len < BLX_WATCH_POSITION_SIZE);
		}
	}
}

/* Reads the character, and the number after it. */
static bool number_get(const char **at, char before, uint64_t max, uint64_t *ret_number)
{
	const char *next = *at + 1;
	uint64_t number = 0;

	if (**at != before || *next < '0' || *next > '9') {
		return false;
	}
	for (; *next >= '0' && *next <= '9'; next++) {
		unsigned digit = (unsigned)(*next - '0');

		if (number > (max - digit) / 10) {
			return false;
		}
		number = 10 * number + digit;
	}
	*at = next;
	*ret_number = number;
	return true;
}

static bool fits_kind(const struct blx__position *position, unsigned count)
{
	bool has_system = position->revisions[BLX__SYSTEM_GROUP] != 0;

	switch (position->kind) {
	case BLX__POSITION_BARE:
	case BLX__POSITION_PLAIN:
		return count == 1 && has_system;
	case BLX__POSITION_NARROW:
		return count == 1;
	case BLX__POSITION_WIDE:
		return has_system && position->move != 0 && position->least == 0;
	default:
		return false;
	}
}

bool blx__position_parse(const char *text, struct blx__position *ret_position)
{
	struct blx__position position = {.kind = (uint8_t)text[0]};
	unsigned count = 0;
	uint64_t check;
	uint64_t group;

	if (text[0] == '\0' || !number_get(&text, text[0], UINT16_MAX, &check) ||
		!number_get(&text, '.', UINT64_MAX, &position.least) ||
		!number_get(&text, '.', UINT64_MAX, &position.move) ||
		!number_get(&text, '.', UINT64_MAX, &position.rules)) {
		return false;
	}
	position.check = (uint16_t)check;
	for (; *text != '\0'; count++) {
		if (!number_get(&text, ',', BLX__GROUPS_MAX - 1, &group) ||
			position.revisions[group] != 0 ||
			!number_get(&text, ':', UINT64_MAX, &position.revisions[group]) ||
			position.revisions[group] == 0) {
			return false;
		}
	}
	if (!fits_kind(&position, count)) {
		return false;
	}
	*ret_position = position;
	return true;
}
