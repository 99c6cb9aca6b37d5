/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first tenant has a lease that gets checkpoints, and often renews it only after one. The
 * tenant judges that the lease does not end early. After the faults, in most runs each leader
 * stays for less than the time to live, so only the checkpoints can end the lease.
 */
#include "upkeep.h"

#include "cluster/group/version.h"
#include "cluster/member/impl.h"

/* Each leader writes one checkpoint, so the third one ends the lease. A renewal may still be in
 * flight when the first one begins. */
#define LEADERS_MAX 4

/* A leader that hands over by itself writes no checkpoint, and does not count. */
#define ROUNDS_MAX 8

/* Of the cluster, for checkpoints. */
#define VERSION_MIN 4

/* Returns whether one member leads for 11/20 of the time to live. */
static bool leads_long(struct sim_upkeep *upkeep, const struct sim_tenant *tenant)
{
	uint64_t terms;

	sim_upkeep_pass(upkeep, SIM_S); /* for the hand-over */
	(void)sim_upkeep_await_leader(upkeep);
	terms = upkeep->cluster->checks.terms;
	sim_upkeep_pass(upkeep, tenant->ttl_ns * 11 / 20);
	return upkeep->cluster->checks.terms == terms;
}

/* The next leader would deduct a checkpoint that the renewal has left, and end the lease early. */
static void stop_after_renewal(struct sim_upkeep *upkeep, const struct sim_tenant *tenant)
{
	struct sim_world *world = upkeep->cluster->world;
	uint64_t promised_ns = tenant->until_ns;
	uint64_t until_ns = world->now_ns + tenant->ttl_ns;
	struct sim_member *leader;

	while (!world->failed && tenant->until_ns == promised_ns && world->now_ns < until_ns) {
		sim_upkeep_pass(upkeep, 50 * SIM_MS);
	}
	sim_tenants_stop(upkeep->tenants);
	leader = sim_upkeep_await_leader(upkeep);
	if (leader != NULL) {
		sim_member_stop(leader);
	}
}

void sim_long_lease_check(struct sim_upkeep *upkeep)
{
	struct sim_tenant *tenant = &upkeep->tenants->list[0];
	unsigned leaders = 0;
	unsigned rounds = 0;

	if (upkeep->cluster->plan->seed % 3 == 0) {
		stop_after_renewal(upkeep, tenant);
		return;
	}
	sim_tenants_stop(upkeep->tenants);
	while (tenant->id != 0 && tenant->removed_ns == 0) {
		struct sim_member *leader = sim_upkeep_await_leader(upkeep);

		/* The version stays low while a member has never started. */
		if (leader == NULL || blx__group_version(leader->node->group) < VERSION_MIN ||
			rounds++ == ROUNDS_MAX) {
			return;
		}
		if (leaders == LEADERS_MAX) {
			sim_fail(upkeep->cluster->world,
				"long lease: it restarts with each of %u leaders", LEADERS_MAX);
			return;
		}
		sim_member_stop(leader);
		leaders += leads_long(upkeep, tenant);
	}
	upkeep->counters[SIM_UPKEEP_LEASES] += rounds > 0;
}
