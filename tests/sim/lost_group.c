/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two of five members are lost for good. The operator removes them, and recovers each group that
 * has lost its majority from the voter that is left, as docs/operate/shards.md says. The tellers go
 * on meanwhile. The members are lost while the cluster is quiet, so no write may be lost.
 */
#include "upkeep.h"

#include "cluster/member/impl.h"
#include "cluster/offline/group_recovery.h"
#include "cluster/shard/replica.h"
#include "groups.h"

#define TRIES_MAX 10

/* Returns the bits of the members that vote in the group. */
static unsigned voters_of(struct sim_cluster *cluster, unsigned group)
{
	struct sim_member *leader = sim_groups_leader(cluster->groups, group);
	unsigned bits = 0;
	unsigned i;

	for (i = 0; leader != NULL && i < cluster->count; i++) {
		const struct blx__member *found = blx__members_find(
			blx__group_members(sim_groups_replica(leader, group)->group),
			cluster->members[i].node->identity.id);

		bits |= (unsigned)(found != NULL && found->role == BLX__VOTER) << i;
	}
	return bits;
}

static void member_remove(struct sim_upkeep *upkeep, struct sim_member *member)
{
	struct sim_member *leader;
	unsigned tries = 0;
	int code = BLX_EBUSY;

	upkeep->admin->gives_up_groups = true;
	while (blx_err_is_temporary(code) && tries++ < TRIES_MAX &&
		(leader = sim_upkeep_await_leader(upkeep)) != NULL) {
		code = sim_upkeep_change(upkeep, leader, BLX__OP_REMOVE, member);
		sim_upkeep_pass(upkeep, 300 * SIM_MS);
	}
	if (code != 0 && code != BLX_ENOENT) {
		sim_fail(member->env.world, "lost group: the removal of %s fails with %s",
			member->name, blx_err_name(code));
	}
}

static void group_recover(struct sim_upkeep *upkeep, struct sim_member *member, unsigned group)
{
	struct blx__group_recovery_opts opts = {
		.env = &member->env.env, .dir = "/blixard", .group = group, .is_confirmed = true};
	blx_error error = BLX_ERROR_INIT;
	struct blx__buf plan = {0};
	int rv;

	sim_member_stop(member);
	while (!member->env.world->failed && member->node != NULL) {
		sim_upkeep_pass(upkeep, 10 * SIM_MS);
	}
	if (member->env.world->failed) {
		return;
	}
	sim_checks_forget(&upkeep->cluster->checks, group);
	sim_env_enter(&member->env, true);
	rv = blx__group_recover(&opts, &plan, &error);
	blx__buf_finish(&plan);
	sim_env_leave(&member->env);
	sim_tell(member->env.world, member->name, "recovers group %u", group);
	if (rv != 0) {
		sim_fail(member->env.world, "lost group: %s", error.message);
	}
	upkeep->counters[SIM_UPKEEP_GROUPS]++;
	sim_upkeep_pass(upkeep, sim_between(&upkeep->rng, 250 * SIM_MS, 2 * SIM_S));
}

static void tellers_resume(struct sim_groups *groups)
{
	unsigned i;

	for (i = 0; i < groups->cluster->plan->tellers; i++) {
		groups->tellers[i].is_served = false;
		sim_guest_turn_after(&groups->tellers[i].guest, 0);
	}
}

bool sim_lost_group_recover(struct sim_upkeep *upkeep)
{
	struct sim_cluster *cluster = upkeep->cluster;
	unsigned account = (unsigned)blx__rng_below(&upkeep->rng, cluster->plan->accounts);
	unsigned chosen = cluster->groups->holder[account];
	unsigned voters[SIM_GROUPS_MAX + 1] = {0};
	unsigned lost;
	unsigned i;

	for (i = 1; i <= cluster->plan->groups; i++) {
		voters[i] = voters_of(cluster, i);
	}
	if (__builtin_popcount(voters[chosen]) != 3) {
		return false;
	}
	do {
		lost = voters[chosen] & (unsigned)blx__rng_u64(&upkeep->rng);
	} while (__builtin_popcount(lost) != 2);
	for (i = 0; i < cluster->count; i++) {
		if ((lost >> i & 1) != 0) {
			sim_member_end(&cluster->members[i], SIM_END_POWER);
			cluster->members[i].state = SIM_MEMBER_GONE;
		}
	}
	/* A leader that is left would log writes, which the recovery applies unseen. */
	sim_upkeep_pass(upkeep, 4 * SIM_MS * cluster->plan->election_ms);
	cluster->groups->calm_ns = cluster->world->now_ns + 3 * SIM_S;
	tellers_resume(cluster->groups);
	for (i = 0; i < cluster->count; i++) {
		if ((lost >> i & 1) != 0) {
			member_remove(upkeep, &cluster->members[i]);
		}
	}
	for (i = 1; i <= cluster->plan->groups; i++) {
		if ((voters[i] & lost) == lost) {
			group_recover(
				upkeep, &cluster->members[__builtin_ctz(voters[i] & ~lost)], i);
		}
	}
	return true;
}
