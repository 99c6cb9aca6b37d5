/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/lag.h"

#include "core/base/assert.h"

bool blx__lag_note(struct blx__lag *lag, const struct blx__lag_facts *facts, uint64_t now_ns)
{
	bool has_arrived = facts->is_confirmed && facts->applied >= lag->commit;
	bool is_overdue = lag->commit_ns != 0 && now_ns - lag->commit_ns >= BLX__LAG_NS;

	PRE(now_ns >= lag->commit_ns);

	/* An election begins no lag, and ends none. */
	if (is_overdue && (now_ns < lag->until_ns || (!has_arrived && facts->has_leader))) {
		lag->until_ns = now_ns + BLX__LAG_NS;
	}
	if (lag->commit_ns == 0 || has_arrived || (!facts->has_leader && now_ns >= lag->until_ns)) {
		lag->commit = facts->commit;
		lag->commit_ns = now_ns;
	}
	return now_ns < lag->until_ns;
}
