/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader does towards the other cluster. At a follower it asks for data, and proposes
 * them. It asks again at once, so the link and the log work at the same time. After a forced
 * promotion it tells the old source of the new epoch, until that is fenced (region/fence.h). Loop
 * thread only.
 *
 * While transactions arrive from a far source, several requests are in flight, spread over the
 *round trip (region/chain.h). Otherwise the link would be idle from each answer to the next
 *request.
 *
 * Nothing here is needed for the order of the data: the machine refuses what does not fit. After a
 * refusal, and in a new term, the leader continues from the stored position.
 *
 * A planned switchover loses nothing:
 *
 *	1. The follower catches up, and sends FENCE with the next epoch and itself as primary.
 *	2. The source stores that. From this entry of its log on, its replicated keys stay as they
 *	   are. If it has shards, their slots move back to the system group.
 *	3. An answer shows that claim, and ends the history of a source without shards. The follower
 *	   proposes TAKE_OVER, which requires exactly that position.
 *
 * The source stores only one claim for an epoch, so only one follower takes over. Both sides store
 * each step, so the switchover continues after any crash. In between, no cluster takes writes.
 *
 * The new primary then repeats its FENCE until an answer says that the old hosts are halted, and
 * proposes RELEASE. Without that answer, exclusive services wait for the longest lease.
 */
#ifndef BLX_REGION_PULL_H
#define BLX_REGION_PULL_H

#include "cluster/region/link.h"
#include "cluster/region/wire.h"

struct blx__replica;

struct blx__pull {
	struct blx__replica *system; /* borrowed */
	struct blx__link link;
	/* The cursor and the link belong to this term and generation. term 0: to none. */
	uint64_t term;
	uint64_t generation;
	struct blx__feed_cursor cursor; /* after all that was proposed */
	bool is_fencing;                /* the next call, or that under way, is this fence */
	struct blx__region_command fence;
	bool is_flowing;         /* the last answer had transactions */
	uint64_t chain;          /* of the requests in flight; 0: none may follow them */
	uint64_t number;         /* of the last request in the chain */
	uint64_t asked_ns;       /* when that was sent */
	uint64_t pace_ns;        /* the time between two requests of the chain */
	struct blx__timer timer; /* until the next one */
	bool is_urgent;
	bool is_ending;          /* the last command of this generation was proposed */
	bool is_staging;         /* pieces of an image may be among the commands in flight */
	unsigned proposed;       /* commands in flight */
	uint64_t proposed_bytes; /* at least their size */
	uint64_t memory_limit;   /* of the process, when it was last read */
	uint64_t retry_ns;       /* no call begins before */
	blx_error error;         /* why the last call failed; code 0: it did not */
	bool has_rival;          /* another cluster has answered as the primary of the same epoch */
	bool has_answer;         /* in this term and generation */
	uint64_t revision;       /* of the source, at the last answer */
	uint64_t current_ns;     /* the follower has all that the source had then; 0: unknown */
	uint64_t bytes;          /* counter */
	uint64_t bytes_per_s;
	uint64_t rate_bytes; /* when that was last measured */
	uint64_t rate_ns;
};

void blx__pull_init(struct blx__pull *pull, struct blx__replica *system);

void blx__pull_stop(struct blx__pull *pull);

/* Call after the replica may have changed, and on each tick. */
void blx__pull_poll(struct blx__pull *pull);
void blx__pull_tick(struct blx__pull *pull);

#endif
