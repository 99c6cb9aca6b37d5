/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Leader time: the clock of all waits of the leader. It runs while the cluster has a leader with a
 * majority, and is paused otherwise, because nobody can renew a lease or report progress then.
 *
 * Each member counts for itself: a leader while it has contact, and a follower while it hears its
 * leader. So the values of two members cannot be compared, and only durations are stored
 * (checkpoints.h). Leader time never goes back, and never runs faster than the monotonic clock. Of
 * a pause of the process, it counts two heartbeats. Loop thread only.
 */
#ifndef BLX_GROUP_LEADER_TIME_H
#define BLX_GROUP_LEADER_TIME_H

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* The first value. A wait may have begun before this member has started, and 0 means "never". */
#define BLX__LEADER_TIME_START_NS (UINT64_C(1) << 61)

struct blx__leader_time {
	uint64_t counted_ns;    /* up to read_ns */
	uint64_t read_ns;       /* by the monotonic clock */
	bool is_running;        /* as of the last tick */
	uint64_t term;          /* the latest one in which it has run */
	uint64_t term_began_ns; /* counted_ns at that time */
	uint64_t prior_term_ns; /* for how long it ran in the term before; 0: not known */
};

/* Call on each tick of the system group, and when its role has changed. */
void blx__leader_time_tick(struct blx__group *system);

uint64_t blx__leader_time_ns(struct blx__group *system);

/* Returns for how long this member has seen the previous leader lead. 0: it has seen none. */
uint64_t blx__leader_time_prior_term_ns(const struct blx__group *system);

#endif
