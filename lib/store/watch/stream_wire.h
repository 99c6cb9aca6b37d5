/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes watches: the request, and the batch of events that answers it. Pure. */
#ifndef BLX_WATCH_STREAM_WIRE_H
#define BLX_WATCH_STREAM_WIRE_H

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/groups.h"
#include "core/base/subject.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Buffer size for the name of an operation, with its NUL. */
#define BLX__WATCH_OPERATION_SIZE 64

enum blx__watch_flags {
	BLX__WATCH_PREV = 1,      /* send the previous value */
	BLX__WATCH_NO_VALUES = 2, /* do not send the new value */
	BLX__WATCH_AUDIT = 4,     /* report who made each change, and refused requests */
	/* The watcher follows moves of slots, and the answer has a tail. A request without this
	 * flag gets BLX_EVERSION where it would miss the changes of other groups. */
	BLX__WATCH_GROUPS = 8
};

/* How a request with BLX__WATCH_GROUPS starts. Only the first kind gets events. The others are
 * answered at once, with a position or a turn. */
enum blx__watch_start {
	BLX__WATCH_AT = 0, /* at a position in this group */
	BLX__WATCH_FIND,   /* at a revision of its keys, whichever group had them then */
	BLX__WATCH_TRACE,  /* the same after BLX__TURN_EARLIER */
	BLX__WATCH_SEEK    /* at the first move with this id or a later one, or else at the end */
};

/* The position of the next change to check. Every member makes the changes of a transaction in
 * the same order, so a position is valid on all members. */
struct blx__watch_at {
	uint64_t revision; /* 0: after the latest revision that the member knows */
	uint32_t skip;     /* changes of this revision that were already checked */
};

/* Returns -1, 0 or 1, like memcmp(). */
int blx__watch_at_compare(const struct blx__watch_at *a, const struct blx__watch_at *b);

struct blx__watch_spec {
	uint8_t flags; /* enum blx__watch_flags */
	struct blx__watch_at from;
	uint64_t denial;  /* with AUDIT: number of the next refused request; 0: the oldest */
	uint32_t wait_ms; /* how long to wait for the first event; 0: do not wait */
	const char *text; /* of the pattern, borrowed; not terminated */
	size_t text_len;

	/* With GROUPS: */
	uint8_t start; /* enum blx__watch_start */
	/* For BLX__WATCH_SEEK, and for a start now. The replica is confirmed first, unless it has
	 * ended all moves before this one, and for a start now also this one. */
	uint64_t move;
	uint64_t least; /* changes before this revision are left out, but moves are not */
	/* The revision of the system group from which changes of access rules concern the watch. 0:
	 * unknown. */
	uint64_t rules;
};

void blx__watch_spec_put(struct blx__buf *buf, const struct blx__watch_spec *spec);
/* Fails with BLX_EPROTO. Does not check that the text is a valid pattern. */
int blx__watch_spec_get(const void *data, size_t len, struct blx__watch_spec *ret_spec);

struct blx__watch_event {
	bool is_delete;
	bool more; /* another event of the same transaction follows */
	uint64_t revision;
	uint64_t create_revision; /* of the value that was written or removed */
	uint64_t version;         /* likewise */
	uint64_t prev_revision;   /* of the previous value; 0: none */
	const uint8_t *key;       /* borrowed */
	size_t key_len;
	const uint8_t *value; /* borrowed; NULL: removed, or not requested */
	size_t value_len;
	const uint8_t *prev; /* borrowed; NULL: none, or not requested */
	size_t prev_len;
	/* The key whose change made the value's conditions fail. Borrowed; NULL: the transaction
	 * itself removed the value. */
	const uint8_t *cause;
	size_t cause_len;

	/* With AUDIT. A part of a transaction over several groups always has the session and its
	 * number, and then an unknown subject. */
	bool has_subject;
	struct blx__subject subject; /* who asked */
	uint64_t session;            /* of the command; 0: none */
	uint64_t seq;                /* its number in the session */
	int64_t time_ms;             /* cluster time of the change or refusal; 0: unknown */
	/* Not a change but a refused request: its number in watch/denials.h. 0: a change.
	 * prev_revision is that of the store when it was refused. */
	uint64_t denial;
	const char *operation; /* and the reason; both borrowed, not terminated */
	size_t operation_len;
	const char *why;
	size_t why_len;
};

void blx__watch_event_put(struct blx__buf *buf, const struct blx__watch_event *event);
/* Fails with BLX_EPROTO. */
int blx__watch_event_get(struct blx__reader *reader, struct blx__watch_event *ret_event);

/* The head of an answer; count events follow. */
struct blx__watch_head {
	struct blx__watch_at next; /* where to continue; never before the requested position */
	uint64_t revision;         /* of the store on that member */
	uint32_t count;
};

void blx__watch_head_put(struct blx__buf *buf, const struct blx__watch_head *head);
/* For a buffer that is used again and again: empties it and keeps room for a head, then puts the
 * head before what has been added. */
void blx__watch_head_begin(struct blx__buf *buf);
void blx__watch_head_set(struct blx__buf *buf, const struct blx__watch_head *head);
int blx__watch_head_get(struct blx__reader *reader, struct blx__watch_head *ret_head);

enum blx__watch_turn {
	BLX__TURN_NONE = 0,
	BLX__TURN_LEFT,      /* at the next revision, keys of the watch leave for the group */
	BLX__TURN_ARRIVED,   /* at the next revision, keys of the watch arrive from the group */
	BLX__TURN_ELSEWHERE, /* the start is not here; the map has the keys in the group */
	BLX__TURN_EARLIER    /* the start is before the keys arrived from the group */
};

/* With BLX__WATCH_GROUPS, this follows the events. For a start now, the group's arrivals
 * (watch/arrivals.h) precede it, unless the member is older than version 4. */
struct blx__watch_tail {
	uint8_t turn; /* enum blx__watch_turn */
	bool is_wide; /* with a turn: the watch must read all groups */
	uint8_t group;
	/* LEFT and ARRIVED: its id. For a start now: that of the last move here, and group is its
	 * source. 0: none is known. */
	uint64_t move;
	/* LEFT: the group's revision at the arrival. ARRIVED: a revision of the group after which
	 * it has not changed the keys. */
	uint64_t other;
	uint64_t done;  /* the id of the last move that has ended in the group that answers */
	uint64_t rules; /* for the next request */
	uint8_t founded[BLX__GROUPS_MAX / 8]; /* a bit for each group of the map */
};

void blx__watch_tail_put(struct blx__buf *buf, const struct blx__watch_tail *tail);

/* Takes the tail off the end of the reader. Fails with BLX_EPROTO. */
int blx__watch_tail_take(struct blx__reader *reader, struct blx__watch_tail *ret_tail);

static inline bool blx__watch_tail_has(const struct blx__watch_tail *tail, unsigned group)
{
	return (tail->founded[group / 8] >> group % 8 & 1) != 0;
}

#endif
