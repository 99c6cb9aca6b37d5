/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits how far a member trusts its own wall clock when it proposes the cluster's time.
 * Cluster time never goes back, so a single entry that is years ahead would stop it for
 * years.
 *
 * The times that other leaders proposed while this member followed them form a reference
 * line, which advances with the monotonic clock. The wall clock may be at most
 * BLX__CLOCK_AHEAD_MS ahead of the line, plus a quarter of the time since the line was set,
 * to allow for drift. If it is further ahead, the member proposes the line itself. Any lead over
 * the line would come back in the entries of other leaders, raise the line, and so add up.
 *
 * The clocks of a majority of the voters also set, raise and confirm the line
 * (group/voter_clocks.h). A member without a line, such as a sole voter at its start, trusts its
 * wall clock.
 *
 * If the cluster's time is ahead of the wall clock, it must not stand still, or tokens and sessions
 * would never expire. It then runs at 7/8 of the monotonic clock, which may be a tenth too fast, so
 * the wall clock catches up with it.
 *
 * One thread notes entries; any thread may read. Pure.
 */
#ifndef BLX_MACHINE_CLOCK_H
#define BLX_MACHINE_CLOCK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define BLX__CLOCK_AHEAD_MS (10 * 60 * 1000)

struct blx__clock {
	atomic_bool has_line;
	_Atomic int64_t offset_ms; /* line minus monotonic clock */
	_Atomic int64_t since_ms;  /* monotonic: when the line was set; drift counts from here */
	_Atomic int64_t floor_ms;  /* the least time at monotonic 0; 0: none */
	int64_t checked_ms;        /* monotonic: when the voters' clocks were last compared */
};                                 /* all zero: no line */

/* Notes a time that the cluster has reached. */
void blx__clock_reach(struct blx__clock *clock, int64_t time_ms, int64_t mono_ms);

/* Returns the least time to propose: the latest that was reached, and 7/8 of the time since. */
int64_t blx__clock_floor(const struct blx__clock *clock, int64_t mono_ms);

/* Notes the time of an entry that was applied right after it was proposed. own: this member
 * proposed the entry. */
void blx__clock_note(struct blx__clock *clock, int64_t time_ms, int64_t mono_ms, bool own);

/* Notes that the line is not behind the clocks of a majority, so drift counts from now. */
void blx__clock_confirm(struct blx__clock *clock, int64_t mono_ms);

bool blx__clock_has_line(const struct blx__clock *clock);

/* Returns the time to propose: the wall clock or the line, and at most BLX__TIME_MAX_MS. */
int64_t blx__clock_believe(const struct blx__clock *clock, int64_t wall_ms, int64_t mono_ms);

#endif
