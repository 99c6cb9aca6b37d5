/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/braid.h"

#include "cluster/region/pack.h"
#include "core/base/mem.h"

#include <stdlib.h>

struct blx__braid_event {
	struct blx__lane_event is;
	unsigned group;
	bool is_passed;
	const struct blx__braid_event *decide; /* FINISH; NULL: it is in no lane */
	struct blx__braid_event *const *parts; /* DECIDE: the FINISH events in the lanes */
	size_t parts_count;
};

static uint64_t greater(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* ---- lanes ------------------------------------------------------------------------ */

void blx__braid_finish(struct blx__braid *braid)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__buf_finish(&braid->lanes[i].bytes);
		blx__free(braid->lanes[i].events);
	}
	blx__free(braid->steps);
}

/* Moves the point to just before the next event, past the revisions and entries without one. */
static void close_up(struct blx__braid *braid, unsigned group)
{
	const struct blx__braid_lane *lane = &braid->lanes[group];
	struct blx__region_point *point = &braid->points.of[group];
	struct blx__region_point before = lane->end;

	if (lane->next < lane->count) {
		const struct blx__lane_event *event = &lane->events[lane->next].is;

		before.revision = event->revision - event->has_revision;
		before.ticket = event->ticket > 0 ? event->ticket - 1 : 0;
	}
	point->revision = greater(point->revision, before.revision);
	point->ticket = greater(point->ticket, before.ticket);
}

int blx__braid_add(struct blx__braid *braid, unsigned group, struct blx__region_point end,
	struct blx__span events)
{
	struct blx__braid_lane *lane = &braid->lanes[group];
	struct blx__reader reader = blx__reader_of(events.data, events.len);
	struct blx__lane_event event;
	size_t count = 0;

	PRE(!lane->is_read);

	while (blx__lane_event_get(&reader, &event)) {
		count++;
	}
	if (!blx__reader_done(&reader)) {
		return BLX_EPROTO;
	}
	blx__buf_append(&lane->bytes, events.data, events.len);
	lane->events = blx__calloc(count + 1, sizeof *lane->events);
	if (lane->events == NULL || !blx__buf_ok(&lane->bytes)) {
		return BLX_ENOMEM;
	}
	reader = blx__reader_of(lane->bytes.data, lane->bytes.len);
	while (blx__lane_event_get(&reader, &event)) {
		lane->events[lane->count++] =
			(struct blx__braid_event){.is = event, .group = group};
		braid->left += event.kind == BLX__LANE_GAP ? event.since : event.cargo.len > 0;
	}
	lane->is_read = true;
	lane->end = end;
	close_up(braid, group);
	return 0;
}

static int compare_steps(const void *first, const void *second)
{
	const struct blx__braid_event *a = *(struct blx__braid_event *const *)first;
	const struct blx__braid_event *b = *(struct blx__braid_event *const *)second;

	if (a->is.id != b->is.id) {
		return a->is.id < b->is.id ? -1 : 1;
	}
	return a->is.kind != b->is.kind ? a->is.kind - b->is.kind : (int)a->group - (int)b->group;
}

static void link_steps(struct blx__braid *braid, size_t count)
{
	struct blx__braid_event *decide = NULL;
	size_t i;

	qsort(braid->steps, count, sizeof(struct blx__braid_event *), compare_steps);
	for (i = 0; i < count; i++) {
		struct blx__braid_event *event = braid->steps[i];

		if (event->is.kind == BLX__LANE_DECIDE) {
			decide = event;
			decide->parts = &braid->steps[i + 1];
		} else if (decide != NULL && decide->is.id == event->is.id) {
			event->decide = decide;
			decide->parts_count++;
		} else if (event->is.ticket <= braid->lanes[event->group].horizon.ticket) {
			braid->left -= event->is.cargo.len > 0; /* it was released before */
		}
	}
}

int blx__braid_begin(struct blx__braid *braid)
{
	size_t count = 0;
	unsigned group;
	size_t i;

	for (group = 0; group < BLX__GROUPS_MAX; group++) {
		count += braid->lanes[group].count;
	}
	braid->steps = blx__calloc(count + 1, sizeof(struct blx__braid_event *));
	if (braid->steps == NULL) {
		return BLX_ENOMEM;
	}
	count = 0;
	for (group = 0; group < BLX__GROUPS_MAX; group++) {
		for (i = 0; i < braid->lanes[group].count; i++) {
			struct blx__braid_event *event = &braid->lanes[group].events[i];

			if (event->is.kind == BLX__LANE_DECIDE ||
				event->is.kind == BLX__LANE_FINISH) {
				braid->steps[count++] = event;
			}
		}
	}
	link_steps(braid, count);
	return 0;
}

/* ---- the rules -------------------------------------------------------------------- */

static bool has_parts(const struct blx__braid *braid, const struct blx__braid_event *decide)
{
	size_t i;

	for (i = 0; i < decide->parts_count; i++) {
		const struct blx__braid_event *part = decide->parts[i];

		if (braid->points.of[part->group].ticket < part->is.since) {
			return false;
		}
	}
	return decide->parts_count == decide->is.parts;
}

static bool is_decided(const struct blx__braid *braid, const struct blx__braid_event *finish)
{
	if (finish->decide != NULL) {
		return finish->decide->is_passed;
	}
	return braid->lanes[finish->is.other].is_read &&
	       finish->is.ticket <= braid->lanes[finish->group].horizon.ticket;
}

static bool may_pass(const struct blx__braid *braid, const struct blx__braid_event *event)
{
	switch (event->is.kind) {
	case BLX__LANE_DECIDE:
		return has_parts(braid, event);
	case BLX__LANE_FINISH:
		return is_decided(braid, event);
	case BLX__LANE_ARRIVE:
		return braid->points.of[event->is.other].revision >= event->is.since;
	default:
		return event->is.kind != BLX__LANE_GAP;
	}
}

/* ---- releasing -------------------------------------------------------------------- */

static void put_txn(struct blx__buf *txns, uint64_t revision, struct blx__span cargo)
{
	if (cargo.len > 0) {
		blx__put_varint(txns, revision);
		blx__put_bytes(txns, cargo.data, cargo.len);
	}
}

/* Appends the changes of the event and of its parts as one transaction. */
static int put_whole(
	struct blx__braid *braid, const struct blx__braid_event *event, struct blx__buf *txns)
{
	uint64_t revision = event->is.revision;
	size_t len = event->is.cargo.len;
	size_t i;

	for (i = 0; i < event->parts_count; i++) {
		revision = greater(revision, event->parts[i]->is.revision);
		len += event->parts[i]->is.cargo.len;
	}
	if (len == 0 || len > BLX__PACK_TXN_BYTES) {
		return len == 0 ? 0 : BLX_ETOOBIG;
	}
	blx__put_varint(txns, revision);
	blx__put_varint(txns, len);
	for (i = 0; i <= event->parts_count; i++) {
		struct blx__span cargo = (i == 0 ? event : event->parts[i - 1])->is.cargo;

		blx__buf_append(txns, cargo.data, cargo.len);
		braid->left -= cargo.len > 0;
	}
	braid->revision = greater(braid->revision, revision);
	return 0;
}

static int pass(struct blx__braid *braid, struct blx__braid_event *event, struct blx__buf *txns)
{
	struct blx__region_point *point = &braid->points.of[event->group];

	if (event->is.kind == BLX__LANE_FINISH) {
		if (event->decide == NULL) {
			put_txn(txns, BLX__REGION_AMENDMENT, event->is.cargo);
		}
		put_txn(txns, event->is.revision, event->is.unkept);
	} else if (put_whole(braid, event, txns) != 0) {
		return BLX_ETOOBIG;
	}
	event->is_passed = true;
	braid->revision = greater(braid->revision, event->is.revision);
	point->revision = greater(point->revision, event->is.revision);
	point->ticket = greater(point->ticket, event->is.ticket);
	braid->lanes[event->group].next++;
	close_up(braid, event->group);
	return 0;
}

/* A lane keeps the turn until it has to wait. It is finite, so none starves. */
int blx__braid_next(struct blx__braid *braid, struct blx__buf *txns)
{
	unsigned i;

	PRE(braid->steps != NULL);

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		struct blx__braid_lane *lane = &braid->lanes[braid->turn];

		if (lane->next < lane->count && may_pass(braid, &lane->events[lane->next])) {
			return pass(braid, &lane->events[lane->next], txns);
		}
		braid->turn = (braid->turn + 1) % BLX__GROUPS_MAX;
	}
	return BLX_ENOENT;
}
