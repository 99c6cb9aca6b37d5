/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The earliest time at which the guard may stop this host's units. That can be before the end of
 * the lease: the guard knows only the holds that have reached it, and its clock counts a suspension
 * of the host. It also takes that off the next leases, which the member may have requested before
 * (base/suspension_rule.h). The member cannot read the guard's file. Pure.
 */
#ifndef BLX_PLAN_JOB_GUARD_TIME_H
#define BLX_PLAN_JOB_GUARD_TIME_H

#include "core/base/suspension_rule.h"

#include <stdint.h>

/* An offset is how long the host has been suspended since its boot. Zeroed: no hold so far. A new
 * process does not know when the host was suspended, so it takes any offset for a recent one. */
struct blx__guard_time {
	uint64_t lease_until_ns;     /* of the last hold, by the monotonic clock */
	struct blx__offsets offsets; /* the guard adds at least trusted_ns to the lease */
};

/* Call when a hold has taken effect. now_ns is of the monotonic clock. */
void blx__guard_time_note(struct blx__guard_time *guard, uint64_t lease_until_ns, uint64_t now_ns,
	uint64_t offset_ns);

/* Returns the time by the monotonic clock plus the offset. 0: not known. */
static inline uint64_t blx__guard_time_until_ns(const struct blx__guard_time *guard)
{
	return guard->lease_until_ns + (uint64_t)guard->offsets.trusted_ns;
}

#endif
