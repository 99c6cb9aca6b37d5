/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults that the liveness phase finds; see mutate.h. */
#include "mutate.h"

#include "client/handle/remote_search.h"
#include "cluster/group/commit_wait.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/member/step_down.h"
#include "cluster/plan/prefer.h"
#include "workload/leader/decide/probation.h"

__typeof__(blx__step_down_tick) __real_blx__step_down_tick;
__typeof__(blx__step_down_tick) __wrap_blx__step_down_tick;

void __wrap_blx__step_down_tick(struct blx__node *node)
{
	if (sim_mutations.which != SIM_MUTATE_NO_STEP_DOWN) {
		__real_blx__step_down_tick(node);
	}
}

__typeof__(blx__disk_is_unfit) __real_blx__disk_is_unfit;
__typeof__(blx__disk_is_unfit) __wrap_blx__disk_is_unfit;

bool __wrap_blx__disk_is_unfit(struct blx__group *group, uint64_t id)
{
	return sim_mutations.which == SIM_MUTATE_SLOW_RETURN ? blx__disk_is_full(group, id)
							     : __real_blx__disk_is_unfit(group, id);
}

__typeof__(blx__prefer_standing) __real_blx__prefer_standing;
__typeof__(blx__prefer_standing) __wrap_blx__prefer_standing;

/* A slow member also lags, which alone keeps the balance from giving it a group. */
enum blx__standing __wrap_blx__prefer_standing(const struct blx__prefer *prefer, uint64_t id)
{
	return sim_mutations.which == SIM_MUTATE_SLOW_RETURN
		       ? BLX__STANDING_STEADY
		       : __real_blx__prefer_standing(prefer, id);
}

__typeof__(blx__speed_assess) __real_blx__speed_assess;
__typeof__(blx__speed_assess) __wrap_blx__speed_assess;

void __wrap_blx__speed_assess(struct blx__speed *speed, const struct blx__speed_sample *sample)
{
	struct blx__speed_sample changed = *sample;

	if (sim_mutations.which == SIM_MUTATE_ABSOLUTE_SPEED) {
		changed.majority_ms = 0;
	}
	__real_blx__speed_assess(speed, &changed);
}

__typeof__(blx__disk_election_sync_ms) __real_blx__disk_election_sync_ms;
__typeof__(blx__disk_election_sync_ms) __wrap_blx__disk_election_sync_ms;

uint32_t __wrap_blx__disk_election_sync_ms(struct blx__group *group)
{
	return sim_mutations.which == SIM_MUTATE_HASTY_ELECTION
		       ? 0
		       : __real_blx__disk_election_sync_ms(group);
}

__typeof__(blx__commit_wait_tick) __real_blx__commit_wait_tick;
__typeof__(blx__commit_wait_tick) __wrap_blx__commit_wait_tick;

void __wrap_blx__commit_wait_tick(struct blx__group *group)
{
	if (sim_mutations.which != SIM_MUTATE_UNSEEN_STALL) {
		__real_blx__commit_wait_tick(group);
	}
}

__typeof__(blx__remote_search_on_failure) __real_blx__remote_search_on_failure;
__typeof__(blx__remote_search_on_failure) __wrap_blx__remote_search_on_failure;

void __wrap_blx__remote_search_on_failure(struct remote *remote)
{
	if (sim_mutations.which != SIM_MUTATE_LOYAL_HANDLE) {
		__real_blx__remote_search_on_failure(remote);
	}
}

__typeof__(blx__probation_judge) __real_blx__probation_judge;
__typeof__(blx__probation_judge) __wrap_blx__probation_judge;

struct blx__probation_step __wrap_blx__probation_judge(const struct blx__scene *scene,
	const struct blx__scene_node *node, const struct blx__lease_history *history)
{
	return sim_mutations.which == SIM_MUTATE_NO_PROBATION
		       ? (struct blx__probation_step){.is_due = false}
		       : __real_blx__probation_judge(scene, node, history);
}
