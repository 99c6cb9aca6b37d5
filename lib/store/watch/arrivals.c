/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/arrivals.h"

#include "core/base/assert.h"

static void raise_to(uint64_t *id, uint64_t least)
{
	*id = least > *id ? least : *id;
}

void blx__arrivals_add(struct blx__arrivals *arrivals, uint8_t source, uint64_t move)
{
	PRE(source < BLX__GROUPS_MAX);

	raise_to(&arrivals->from[source], move);
}

void blx__arrivals_add_history(
	struct blx__arrivals *arrivals, const struct blx__history *history, unsigned group)
{
	size_t count;
	const struct blx__history_move *moves = blx__history_moves(history, &count);
	size_t i;

	raise_to(&arrivals->lost, blx__history_lost_move(history));
	for (i = 0; i < count; i++) {
		if (moves[i].move.to == group) {
			blx__arrivals_add(arrivals, moves[i].move.from, moves[i].move.id);
		}
	}
}

void blx__arrivals_encode(struct blx__buf *buf, const struct blx__arrivals *arrivals)
{
	unsigned i;

	blx__put_varint(buf, arrivals->lost);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (arrivals->from[i] != 0) {
			blx__put_u8(buf, (uint8_t)i);
			blx__put_varint(buf, arrivals->from[i]);
		}
	}
}

bool blx__arrivals_decode(struct blx__reader *reader, struct blx__arrivals *arrivals)
{
	if (blx__reader_left(reader) > 0) {
		raise_to(&arrivals->lost, blx__get_varint(reader));
	}
	while (blx__reader_ok(reader) && blx__reader_left(reader) > 0) {
		uint8_t source = blx__get_u8(reader);

		if (source >= BLX__GROUPS_MAX) {
			return false;
		}
		blx__arrivals_add(arrivals, source, blx__get_varint(reader));
	}
	return blx__reader_ok(reader);
}

bool blx__arrivals_are_torn(
	const struct blx__arrivals *arrivals, const uint64_t done[BLX__GROUPS_MAX])
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (done[i] < arrivals->from[i]) {
			return true;
		}
	}
	return false;
}
