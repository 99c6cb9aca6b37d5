/* SPDX-License-Identifier: Apache-2.0 */
/* Gives the guard and the record the time to fence of each service (decide/fence_limit.h). */
#include "workload/host/run/agent_impl.h"

#include "core/base/format.h"
#include "store/record/cluster/failover_times.h"
#include "store/record/service/fence_time.h"
#include "systemd/units/guard/limit.h"

void blx__agent_fence_follow(struct blx__agent *agent, const struct blx__tree *tree)
{
	agent->may_fence = blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_FENCE_TIME;
	agent->fence_default_ms =
		(int64_t)(blx__failover_times_of(tree).fence_timeout_ns / BLX__NS_PER_MS);
}

static bool is_concerned(const struct blx__agent_entry *entry)
{
	return entry->agent->may_fence && entry->wish.owned && !entry->wish.shared;
}

/* No promise comes with the report of a start. So after a reboot, which loses the limit, the report
 * of the unit's end voids a promise in flight before the next start. */
static struct blx__fence_view view_of(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;
	int64_t default_ms = wish->takes_fence_default ? entry->agent->fence_default_ms : 0;

	return (struct blx__fence_view){.stop_ms = wish->stop_ms,
		.promised_ms = wish->fence_ms,
		.timeout_ms = wish->fence_timeout != 0 ? wish->fence_timeout : default_ms,
		.is_up = wish->seen == BLX_SERVICE_RUNNING && entry->state.set_up == wish->epoch &&
			 entry->known && blx__unit_is_up(&entry->status),
		.is_covered = entry->is_held && blx__agent_covers(entry)};
}

uint32_t blx__agent_fence_hold(struct blx__agent_entry *entry)
{
	if (is_concerned(entry)) {
		struct blx__fence_view view = view_of(entry);

		entry->fence.held_ms = blx__fence_limit_to_hold(&entry->fence, &view);
		return (uint32_t)entry->fence.held_ms;
	}
	return 0;
}

void blx__agent_fence_check(struct blx__agent *agent)
{
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, agent) {
		if (entry->is_held && is_concerned(entry)) {
			struct blx__fence_view view = view_of(entry);

			agent->hold_due |= entry->fence.held_ms !=
					   blx__fence_limit_to_hold(&entry->fence, &view);
		}
	}
}

bool blx__agent_fence_is_unreported(const struct blx__agent_entry *entry)
{
	struct blx__fence_view view = view_of(entry);

	return is_concerned(entry) && blx__fence_limit_is_unreported(&entry->fence, &view);
}

size_t blx__agent_count_slow_fences(const struct blx__agent *agent)
{
	const struct blx__list *at;
	size_t count = 0;

	for (at = agent->entries.next; at != &agent->entries; at = at->next) {
		const struct blx__agent_entry *entry =
			blx__container_of(at, struct blx__agent_entry, link);
		struct blx__fence_view view = view_of(entry);

		count += view.timeout_ms / 2 >= BLX__LIMIT_MIN_MS && /* no guard keeps less */
			 is_concerned(entry) && !entry->wish.is_workload && !entry->watch.stays &&
			 blx__fence_limit_is_unmet(&entry->fence, &view);
	}
	return count;
}

void blx__agent_fence_report(struct blx__agent_entry *entry, struct blx__service *service)
{
	entry->fence.written_ms = 0;
	if (is_concerned(entry)) {
		struct blx__fence_view view = view_of(entry);
		int64_t promise_ms = blx__fence_limit_to_record(&entry->fence, &view);

		blx__fence_limit_submitted(&entry->fence, promise_ms);
		blx__service_promise_fence(service, promise_ms);
	}
}
