/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/scheduler/job/guard_time.h"

#include "core/base/time.h"

/* Both as in systemd/units/hold.c. */
#define SUSPEND_MIN_NS   BLX__NS_PER_MS
#define STALE_LEASES_MAX 3

void blx__guard_time_note(
	struct blx__guard_time *guard, uint64_t lease_until_ns, uint64_t now_ns, uint64_t offset_ns)
{
	if (offset_ns > guard->seen_ns + SUSPEND_MIN_NS) {
		/* This lease does not count: the guard may have got it before the suspension. */
		guard->seen_ns = offset_ns;
		guard->doubts = STALE_LEASES_MAX + 1;
	} else if (guard->doubts > 0 && lease_until_ns != guard->lease_until_ns &&
		   lease_until_ns > now_ns) {
		guard->doubts--;
	}
	if (guard->doubts == 0) {
		guard->trusted_ns = guard->seen_ns;
	}
	guard->lease_until_ns = lease_until_ns;
}
