/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/guard_time.h"

void blx__guard_time_note(
	struct blx__guard_time *guard, uint64_t lease_until_ns, uint64_t now_ns, uint64_t offset_ns)
{
	/* The first lease at a new offset does not count: the guard may have got it before. */
	bool counts = !blx__offsets_differ(guard->offsets.seen_ns, (int64_t)offset_ns) &&
		      lease_until_ns != guard->lease_until_ns && lease_until_ns > now_ns;

	blx__offsets_note(&guard->offsets, (int64_t)offset_ns, counts);
	guard->lease_until_ns = lease_until_ns;
}
