/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/lane.h"

#include "cluster/region/pack.h"
#include "core/base/fresh.h"
#include "store/watch/marks.h"

/* ---- the encoding ----------------------------------------------------------------- */

static bool is_mark(uint8_t kind)
{
	return kind >= BLX__LANE_PREPARE && kind <= BLX__LANE_FINISH;
}

void blx__lane_event_put(struct blx__buf *buf, const struct blx__lane_event *event)
{
	blx__put_u8(buf, event->kind);
	blx__put_u8(buf, event->has_revision);
	blx__put_varint(buf, event->revision);
	blx__put_bytes(buf, event->cargo.data, event->cargo.len);
	if (event->kind != BLX__LANE_TXN) {
		blx__put_u8(buf, event->other);
		blx__put_u8(buf, event->parts);
		blx__put_varint(buf, event->ticket);
		blx__put_u64(buf, event->id);
		blx__put_varint(buf, event->since);
		blx__put_bytes(buf, event->unkept.data, event->unkept.len);
	}
}

bool blx__lane_event_get(struct blx__reader *reader, struct blx__lane_event *ret_event)
{
	struct blx__lane_event event;

	if (!blx__reader_ok(reader) || blx__reader_left(reader) == 0) {
		return false;
	}
	event = (struct blx__lane_event){.kind = blx__get_u8(reader)};
	event.has_revision = blx__get_bool(reader);
	event.revision = blx__get_varint(reader);
	event.cargo.data = blx__get_bytes(reader, BLX__PACK_TXN_BYTES, &event.cargo.len);
	if (event.kind != BLX__LANE_TXN) {
		event.other = blx__get_u8(reader);
		event.parts = blx__get_u8(reader);
		event.ticket = blx__get_varint(reader);
		event.id = blx__get_u64(reader);
		event.since = blx__get_varint(reader);
		event.unkept.data = blx__get_bytes(reader, BLX__PACK_TXN_BYTES, &event.unkept.len);
	}
	reader->failed = reader->failed || event.kind > BLX__LANE_GAP ||
			 event.other >= BLX__GROUPS_MAX || event.revision < event.has_revision ||
			 is_mark(event.kind) != (event.ticket != 0);
	*ret_event = event;
	return blx__reader_ok(reader);
}

void blx__lane_head_put(struct blx__buf *buf, const struct blx__lane_head *head)
{
	blx__put_u8(buf, head->is_lost);
	blx__put_u8(buf, head->has_shards);
	blx__region_point_put(buf, head->end);
}

struct blx__lane_head blx__lane_head_get(struct blx__reader *reader)
{
	struct blx__lane_head head = {.is_lost = blx__get_bool(reader)};

	head.has_shards = blx__get_bool(reader);
	head.end = blx__region_point_get(reader);
	return head;
}

void blx__lane_ask_put(struct blx__buf *buf, const struct blx__lane_ask *ask)
{
	blx__fresh_put(buf, &(struct blx__fresh){.mode = BLX__FRESH_CONFIRMED});
	blx__region_point_put(buf, ask->from);
	blx__put_u8(buf, ask->wants_events);
	blx__put_varint(buf, ask->bytes_max);
}

bool blx__lane_ask_get(const void *data, size_t len, struct blx__lane_ask *ret_ask)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__fresh fresh = blx__fresh_get(&reader);

	ret_ask->from = blx__region_point_get(&reader);
	ret_ask->wants_events = blx__get_bool(&reader);
	ret_ask->bytes_max = blx__get_varint(&reader);
	return blx__reader_done(&reader) && fresh.mode == BLX__FRESH_CONFIRMED;
}

/* ---- reading a history ------------------------------------------------------------ */

/* Walks through its transactions, marks and moves together. */
struct walk {
	struct blx__buf *buf;
	const struct blx__history *history;
	unsigned group;
	struct blx__region_point from;
	size_t mark; /* the next one */
	size_t move;
	struct blx__buf cargo;
	struct blx__buf unkept;
};

static struct blx__lane_event event_of(const struct blx__machine_mark *mark)
{
	return (struct blx__lane_event){.kind = mark->kind,
		.has_revision = mark->has_revision,
		.other = mark->home,
		.parts = mark->parts,
		.revision = mark->revision,
		.ticket = mark->ticket,
		.id = mark->id,
		.since = mark->since};
}

/* One command may finish several parts, so a point cannot tell these apart if they change nothing.
 * They are repeated, which does no harm. */
static bool is_after(const struct blx__machine_mark *mark, struct blx__region_point point)
{
	return mark->ticket > point.ticket ||
	       (mark->ticket == point.ticket && mark->kind == BLX__MARK_FINISH);
}

/* Appends the marks before the revision that have no changes. */
static void put_marks(struct walk *walk, uint64_t revision)
{
	const struct blx__marks *marks = blx__history_marks(walk->history);

	for (; walk->mark < marks->count && marks->list[walk->mark].revision < revision;
		walk->mark++) {
		const struct blx__machine_mark *mark = &marks->list[walk->mark];

		if (!mark->has_revision && is_after(mark, walk->from)) {
			struct blx__lane_event event = event_of(mark);

			blx__lane_event_put(walk->buf, &event);
		}
	}
}

/* Appends all events before the revision that have no changes. Slots that leave need no event. */
static void put_between(struct walk *walk, uint64_t revision)
{
	size_t count;
	const struct blx__history_move *moves = blx__history_moves(walk->history, &count);

	for (; walk->move < count && moves[walk->move].revision < revision; walk->move++) {
		const struct blx__history_move *move = &moves[walk->move];

		if (move->revision > walk->from.revision && move->move.to == walk->group) {
			put_marks(walk, move->revision);
			blx__lane_event_put(
				walk->buf, &(struct blx__lane_event){.kind = BLX__LANE_ARRIVE,
						   .has_revision = true,
						   .other = move->move.from,
						   .revision = move->revision,
						   .since = move->other});
		}
	}
	put_marks(walk, revision);
}

/* Returns false if the transaction is too large. */
static bool put_txn(struct walk *walk, uint64_t revision)
{
	const struct blx__marks *marks = blx__history_marks(walk->history);
	struct blx__lane_event event = {.has_revision = true, .revision = revision};
	size_t count;
	const struct blx__change *changes = blx__history_at(walk->history, revision, &count);
	size_t i;

	if (walk->mark < marks->count && marks->list[walk->mark].revision == revision &&
		marks->list[walk->mark].has_revision) {
		event = event_of(&marks->list[walk->mark]);
	}
	blx__buf_reset(&walk->cargo);
	blx__buf_reset(&walk->unkept);
	for (i = 0; i < count; i++) {
		bool is_unkept = event.kind == BLX__LANE_FINISH && changes[i].cause != NULL;

		blx__pack_change(is_unkept ? &walk->unkept : &walk->cargo, changes[i].old_item,
			changes[i].new_item);
		if (walk->cargo.len + walk->unkept.len > BLX__PACK_TXN_BYTES) {
			return false;
		}
	}
	event.cargo = (struct blx__span){walk->cargo.data, walk->cargo.len};
	event.unkept = (struct blx__span){walk->unkept.data, walk->unkept.len};
	blx__lane_event_put(walk->buf, &event);
	walk->buf->failed =
		walk->buf->failed || !blx__buf_ok(&walk->cargo) || !blx__buf_ok(&walk->unkept);
	return true;
}

/* Ends the lane after the revision. A FINISH in another lane must still find its DECIDE. */
static void put_gap(struct walk *walk, uint64_t revision)
{
	const struct blx__marks *marks = blx__history_marks(walk->history);

	blx__lane_event_put(
		walk->buf, &(struct blx__lane_event){.kind = BLX__LANE_GAP,
				   .revision = revision,
				   .since = blx__history_last(walk->history) - revision});
	for (; walk->mark < marks->count; walk->mark++) {
		struct blx__lane_event event = event_of(&marks->list[walk->mark]);

		if (event.kind == BLX__LANE_DECIDE &&
			(event.revision > revision || !event.has_revision)) {
			blx__lane_event_put(walk->buf, &event);
		}
	}
}

static bool put_events(struct walk *walk, uint64_t bytes_max)
{
	uint64_t last = blx__history_last(walk->history);
	uint64_t revision = walk->from.revision;
	bool fits = true;

	walk->mark = blx__marks_find(blx__history_marks(walk->history), revision);
	while (fits && revision <= last) {
		revision = blx__history_next(walk->history, revision + 1);
		put_between(walk, revision);
		fits = revision > last || put_txn(walk, revision);
		if (revision < last && bytes_max != 0 && walk->buf->len >= bytes_max) {
			put_gap(walk, revision);
			break;
		}
	}
	blx__buf_finish(&walk->cargo);
	blx__buf_finish(&walk->unkept);
	return fits;
}

void blx__lane_answer(struct blx__buf *buf, struct blx__lane_head head, unsigned group,
	const struct blx__history *history, const struct blx__lane_ask *ask)
{
	struct walk walk = {.buf = buf, .history = history, .group = group, .from = ask->from};

	head.is_lost = ask->from.revision < blx__history_floor(history) ||
		       ask->from.ticket < blx__history_marks(history)->floor ||
		       !blx__region_point_reaches(head.end, ask->from);
	blx__lane_head_put(buf, &head);
	if (!head.is_lost && ask->wants_events && !put_events(&walk, ask->bytes_max)) {
		head.is_lost = true;
		blx__buf_reset(buf);
		blx__lane_head_put(buf, &head);
	}
}
