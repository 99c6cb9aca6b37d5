/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader of a group brings its configuration in line with the map, and hands over to the member
 * that is to lead. A new replica becomes a learner, catches up and is promoted. Only then is an old
 * one removed, unless its member is leaving and absent. Loop thread only.
 */
#ifndef BLX_SHARD_TEND_H
#define BLX_SHARD_TEND_H

#include "cluster/raft/members.h"
#include "cluster/shard/leading.h"

struct blx__replica;

/* A member that was last seen to lag. */
struct blx__laggard {
	uint64_t id;
	uint64_t match; /* how far it had got */
	uint64_t match_ns;
};

struct blx__tend {
	struct blx__laggard learner;
	struct blx__laggard listener; /* see blx__shards_is_listener() */
	uint64_t transfer_ns;         /* when this member last tried to hand over */
	uint64_t promotee;            /* of the latest change; 0: that was no promotion */
	bool has_led_at_stop;
	bool is_raising_floor; /* that command is in flight */
	struct blx__commit_marks marks;
};

/* Takes the next step, if this member leads. */
void blx__tend_tick(struct blx__replica *replica);

/* Starts to hand over to any voter. Returns whether a transfer is under way. */
bool blx__tend_hand_over(struct blx__replica *replica);

/* Call repeatedly while the member stops, also for the system group. Returns whether it has stepped
 * down, and its successor may still need its vote. That vote is sent only once it is on disk. */
bool blx__tend_awaits_successor(struct blx__replica *replica);

/* Returns the member as the configuration of a group with shards has it. Its name and address only
 * depend on its id, so that all founders write the same first entry. The real ones are those of the
 * system group. */
struct blx__member blx__tend_member(uint64_t id);

#endif
