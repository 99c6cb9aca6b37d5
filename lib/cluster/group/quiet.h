/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Snapshots while nothing is written. A start applies all entries since the last snapshot, which
 * takes longer than loading them from one. Under load a snapshot is due only after as much was
 * written as it takes to write it. While nothing is written, a snapshot delays nobody, so a much
 * shorter log triggers one.
 */
#ifndef BLX_GROUP_QUIET_H
#define BLX_GROUP_QUIET_H

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__quiet {
	uint64_t written;  /* the log's bytes_written when it was last seen to grow */
	uint64_t since_ns; /* when that was; 0: not seen yet */
	bool is;           /* nothing was written for a while */
};

void blx__quiet_tick(struct blx__group *group);

/* Returns whether the log has not grown after that time, although the disk has space. */
bool blx__quiet_is_since(const struct blx__group *system, uint64_t time_ns);

/* The entries of an idle group would keep old segments of the log for ever, because libraft takes a
 * snapshot only after it has applied an entry. Call this at each tick. If it returns true, the next
 * entry triggers a snapshot, and the caller must write one. may_write: the caller could do so. */
bool blx__quiet_wants_entry(struct blx__group *group, bool may_write);

#endif
