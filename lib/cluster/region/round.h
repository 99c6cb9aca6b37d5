/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the lanes of all groups for one follower, and packs what they release (region/braid.h).
 * Each group answers from a confirmed replica, wherever that is. Loop thread only.
 *
 *	1. Each group tells its end, which is the horizon of its lane.
 *	2. Each group sends all events after the follower's point, unless no group has any.
 *
 * A round serves as many answers as it has events for. So only those that wait are read again.
 */
#ifndef BLX_REGION_ROUND_H
#define BLX_REGION_ROUND_H

#include "cluster/region/braid.h"

struct blx__shards;

struct blx__round {
	struct blx__shards *shards; /* borrowed */
	void (*cb)(void *data);     /* NULL: the round was dropped */
	void *data;
	uint64_t began_ns;
	unsigned waiting; /* for groups; 0: the lanes are read, or one of the next two is set */
	blx_error error;
	bool is_lost; /* the follower needs a cut */
	bool has_horizons;
	bool has_shards; /* the cluster, at the end of the system group */
	struct blx__group_set groups;
	struct blx__region_position position; /* after all that was packed */
	struct blx__braid braid;
};

/* Calls cb later, unless waiting is 0 at return. NULL: out of memory. */
struct blx__round *blx__round_begin(struct blx__shards *shards,
	const struct blx__region_position *position, const struct blx__region_points *points,
	void (*cb)(void *data), void *data);

/* Frees it, now or when its groups have answered. NULL is allowed. */
void blx__round_drop(struct blx__round *round);

/* Appends the commands of one answer. Returns whether the round may have more. It sets is_lost at
 * a transaction that is too large. */
bool blx__round_pack(struct blx__round *round, struct blx__buf *buf);

/* Answers BLX__OP_LANE. The replica is confirmed. */
struct blx__replica;
struct blx__request;
void blx__round_answer_lane(struct blx__replica *replica, struct blx__request *request);

/* Returns a number that changes soon after any group has changed its data. */
uint64_t blx__round_hint(const struct blx__shards *shards);

#endif
