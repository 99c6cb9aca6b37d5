/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How much of the host's suspensions is added to a host lease. The member's clock is paused during
 * a suspension, so every lease that the member may have requested earlier keeps the earlier offset.
 * The writer of the hold file applies this rule, and the agent predicts the guard by it. Pure.
 */
#ifndef BLX_BASE_SUSPENSION_RULE_H
#define BLX_BASE_SUSPENSION_RULE_H

#include "core/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/* How many leases from before a suspension can reach the hold file after it: that of a hold on its
 * way there, that of the member, and that of the one renewal in flight. */
#define BLX__STALE_LEASES_MAX 3

/* An offset is CLOCK_BOOTTIME minus CLOCK_MONOTONIC. It grows while the host is suspended. */
struct blx__offsets {
	int64_t trusted_ns; /* an offset from before the member requested the last lease */
	int64_t seen_ns;    /* the offset at the last hold */
	int64_t doubts;     /* the number of further leases until trusted_ns is seen_ns */
};

/* Returns whether a suspension lies between two offsets. Less is an error of measurement. */
static inline bool blx__offsets_differ(int64_t a_ns, int64_t b_ns)
{
	return a_ns < b_ns - BLX__NS_PER_MS || a_ns > b_ns + BLX__NS_PER_MS;
}

/* Call for each hold. has_new_lease: its lease is valid, and is not that of the last hold. */
static inline void blx__offsets_note(
	struct blx__offsets *offsets, int64_t offset_ns, bool has_new_lease)
{
	if (blx__offsets_differ(offsets->seen_ns, offset_ns)) {
		offsets->seen_ns = offset_ns;
		offsets->doubts = BLX__STALE_LEASES_MAX + 1;
	}
	if (offsets->doubts > 0 && has_new_lease) {
		offsets->doubts--;
	}
	if (offsets->doubts <= 0) {
		offsets->trusted_ns = offsets->seen_ns;
	}
}

#endif
