/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Moves slots to another group. The leader of the source does it, when the map says so. Loop thread
 * only.
 *
 *	source                                     target
 *	                 --- BEGIN(run) --->       purges what an earlier run has sent
 *	serves           --- IMPORT ... --->       the values, the sessions, then what has changed
 *	FREEZE
 *	its locks end    --- IMPORT ... --->       the last changes
 *	                 --- ARRIVE ------->       holds the slots, and serves them
 *	RELEASE; purges
 *
 * The leader of the system group then sees the release in a report, and ends the move in the map.
 * Requests try both groups meanwhile, so the slots do not wait for that.
 *
 * At most one group serves a slot: the source freezes before the last part, and never thaws. The
 * target takes only the parts of the latest run, in order, so it has all or does not arrive. A new
 * leader of the source starts another run, or learns from the answer that the slots have arrived.
 * The sessions go along, so a retry of a write is still applied once.
 */
#ifndef BLX_SHARD_MOVER_H
#define BLX_SHARD_MOVER_H

#include "core/os/env.h"
#include "store/machine/image.h"
#include "store/machine/shard/shard_map.h"

struct blx__replica;

enum blx__mover_stage {
	BLX__MOVER_IDLE = 0,
	BLX__MOVER_BEGIN,
	BLX__MOVER_VALUES,
	BLX__MOVER_SESSIONS,
	BLX__MOVER_CHANGES,
	BLX__MOVER_FREEZE,
	BLX__MOVER_DRAIN,
	BLX__MOVER_LAST_SESSIONS,
	BLX__MOVER_ARRIVE,
	BLX__MOVER_RELEASE
};

struct blx__mover {
	enum blx__mover_stage stage;
	struct blx__slot_move move;
	uint64_t term; /* in which this member leads */
	uint64_t run;
	uint64_t runs; /* so far */
	uint64_t part;
	uint64_t arrival; /* the target's revision, once the slots have arrived */

	bool is_waiting;         /* for an answer, or for the timer */
	struct blx__timer timer; /* for the next portion, or the next try */
	struct blx__buf cargo;   /* of the part that the target has not confirmed yet */

	struct blx__key next;      /* the first key that was not copied yet */
	struct blx__tree *changed; /* owned; the keys before it that have changed since */
	uint64_t parts_left;       /* of changes, before the slots freeze all the same */
	bool is_observing;
	bool has_lost; /* a change is not in changed */

	struct blx__image *image; /* owned; has the sessions */
	struct blx__image_sessions sessions;
	size_t session;         /* the next one */
	uint64_t session_index; /* those that were last used before it have been sent */
};

void blx__mover_init(struct blx__replica *replica);

/* Call after the replica or the map may have changed. */
void blx__mover_poll(struct blx__replica *replica);

/* Gives up the run under way. An answer to it is ignored. */
void blx__mover_stop(struct blx__replica *replica);

#endif
