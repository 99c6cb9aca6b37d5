/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Adds up the time in which the cluster could have brought a service back. The time consists of
 * stretches: a gap in the quorum, an election, a slow disk or a bad link ends one, and only a new
 * fault or command begins the sum again.
 *
 * The steps that were in flight are repeated after a pause, and a new leader may lack the end of a
 * wait (docs/design/waits.md). So each costs some of the time before it, but never more than has
 * passed since the last one. Pure.
 */
#ifndef SIM_STOPWATCH_H
#define SIM_STOPWATCH_H

#include <stdbool.h>
#include <stdint.h>

/* Zeroed: it has never run. */
struct sim_stopwatch {
	uint64_t started_ns; /* the sum begins here */
	uint64_t resumed_ns; /* the current stretch begins here, which may be in the future */
	uint64_t read_ns;
	uint64_t sum_ns;     /* of the earlier stretches */
	uint64_t elected_ns; /* that sum after the last election */
	bool is_recorded;    /* the sum had reached recorded_ns at an election */
};

/* Call at each poll with a quorum. A later started_ns begins the sum again. A later resumed_ns ends
 * the stretch at the last poll, and takes up to setback_ns off it. */
void sim_stopwatch_follow(struct sim_stopwatch *watch, uint64_t now_ns, uint64_t started_ns,
	uint64_t resumed_ns, uint64_t setback_ns);

/* An election takes a quarter of the earlier stretches since the last one, and at least setback_ns
 * of them. It takes the whole sum, unless that has reached recorded_ns. */
void sim_stopwatch_note_election(
	struct sim_stopwatch *watch, uint64_t setback_ns, uint64_t recorded_ns);

/* Returns when a single stretch would have begun that has the same length as all. */
static inline uint64_t sim_stopwatch_since_ns(const struct sim_stopwatch *watch)
{
	return watch->resumed_ns - watch->sum_ns;
}

#endif
