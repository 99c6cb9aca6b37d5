/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A lane: what has happened in one group after a point of its history. Pure.
 *
 * BLX__OP_LANE, in a group: base/fresh.h, and a struct blx__lane_ask. The answer is
 * a head, and the events up to its end.
 */
#ifndef BLX_REGION_LANE_H
#define BLX_REGION_LANE_H

#include "store/machine/region/region.h"
#include "store/watch/history.h"

/* These numbers are exchanged between members. */
enum blx__lane_kind {
	BLX__LANE_TXN = 0, /* of this group alone */
	BLX__LANE_PREPARE = BLX__MARK_PREPARE,
	BLX__LANE_DECIDE = BLX__MARK_DECIDE,
	BLX__LANE_FINISH = BLX__MARK_FINISH,
	BLX__LANE_ARRIVE = 4,
	/* The lane has enough bytes, and cannot be passed beyond this revision. Only the DECIDE
	 * events follow, without changes. since: the number of revisions that are left out. */
	BLX__LANE_GAP = 5
};

/* Fields without a comment are those of struct blx__machine_mark. All bytes are borrowed. */
struct blx__lane_event {
	uint8_t kind;
	bool has_revision;
	uint8_t other; /* FINISH: the home. ARRIVE: the source of the slots */
	uint8_t parts;
	uint64_t revision;
	uint64_t ticket; /* 0 for TXN, ARRIVE and GAP */
	uint64_t id;
	uint64_t since; /* ARRIVE: the source's revision, after its last change to the slots */
	struct blx__span cargo; /* its changes: machine/shard/cargo.h */
	/* FINISH: the values that conditions have removed at that revision. The locks of the part
	 * need not cover these. */
	struct blx__span unkept;
};

void blx__lane_event_put(struct blx__buf *buf, const struct blx__lane_event *event);

/* Returns false at the end, or after it has failed the reader. */
bool blx__lane_event_get(struct blx__reader *reader, struct blx__lane_event *ret_event);

struct blx__lane_head {
	bool is_lost;    /* the history does not reach the point, or a transaction is too large */
	bool has_shards; /* at its end, the group's holdings have a prefix */
	struct blx__region_point end;
};

void blx__lane_head_put(struct blx__buf *buf, const struct blx__lane_head *head);
struct blx__lane_head blx__lane_head_get(struct blx__reader *reader);

struct blx__lane_ask {
	struct blx__region_point from;
	bool wants_events;
	/* A GAP follows the transaction that reaches this; 0: no limit. Only for a group without
	 * parts, because a DECIDE in another lane would wait for their FINISH for ever. */
	uint64_t bytes_max;
};

void blx__lane_ask_put(struct blx__buf *buf, const struct blx__lane_ask *ask);
bool blx__lane_ask_get(const void *data, size_t len, struct blx__lane_ask *ret_ask);

/* Writes the answer of a group to an empty buffer. head: of its present state. Check blx__buf_ok()
 * afterwards. */
void blx__lane_answer(struct blx__buf *buf, struct blx__lane_head head, unsigned group,
	const struct blx__history *history, const struct blx__lane_ask *ask);

#endif
