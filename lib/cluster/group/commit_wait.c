/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/commit_wait.h"

#include "cluster/group/impl.h"
#include "core/base/time.h"

/* A follower whose own disk is behind has heard of commits that raft does not know. */
static uint64_t known_commit(const struct blx__group *group)
{
	uint64_t commit = blx__raft_committed(group->info.raft);

	return commit > group->behind.latest.commit ? commit : group->behind.latest.commit;
}

static void wait_end(struct blx__commit_wait *wait)
{
	wait->since_ns = 0;
	atomic_store_explicit(&wait->stalled_ns, 0, memory_order_relaxed);
}

void blx__commit_wait_poll(struct blx__group *group)
{
	struct blx__commit_wait *wait = &group->commit_wait;

	if (wait->since_ns != 0 && !wait->is_full && known_commit(group) != wait->commit) {
		wait_end(wait);
	}
}

void blx__commit_wait_tick(struct blx__group *group)
{
	struct blx__commit_wait *wait = &group->commit_wait;
	uint64_t now_ns;
	char names[256];

	wait->is_full = blx__disk_majority_is_full(group, names, sizeof names);
	blx__commit_wait_poll(group);
	wait->commit = known_commit(group);
	if (!wait->is_full && blx__raft_last(group->info.raft) <= wait->commit) {
		wait_end(wait);
		return;
	}
	now_ns = blx__group_now_ns(group);
	if (wait->since_ns == 0) {
		wait->since_ns = now_ns;
	} else if (now_ns - wait->since_ns >= blx__group_timeout_ns(group) / 2) {
		atomic_store_explicit(&wait->stalled_ns, wait->since_ns, memory_order_relaxed);
	}
}
