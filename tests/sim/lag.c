/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets replicas lag in a run with sharded services. Faults of links hold up all replicas of a
 * member alike, but the dangers come from one that is recent beside one that is not.
 */
#include "groups.h"

static void deafen(struct sim_groups *groups, unsigned host, unsigned bits, uint64_t low_ms)
{
	struct sim_world *world = groups->cluster->world;
	uint64_t ms = sim_spread(&groups->rng, low_ms, 4000);

	groups->lags[host] =
		(struct sim_lag){.groups = bits, .until_ns = world->now_ns + ms * SIM_MS};
	groups->counters[SIM_COUNT_LAGS]++;
	sim_tell(world, groups->cluster->members[host].name,
		"gets no entries of the groups %#x for %u ms", bits, (unsigned)ms);
}

static bool has_lags(const struct sim_groups *groups)
{
	const struct sim_plan *plan = groups->cluster->plan;

	return plan->has_sharded_services && plan->faults != 0 && groups->calm_ns == 0;
}

void sim_lag_look(struct sim_groups *groups)
{
	const struct sim_cluster *cluster = groups->cluster;

	if (has_lags(groups) &&
		sim_chance(&groups->rng, 20 * (unsigned)(cluster->plan->seed % 5))) {
		unsigned host = (unsigned)blx__rng_below(&groups->rng, cluster->count);
		bool is_system = sim_chance(&groups->rng, 400); /* for long enough to be fenced */

		if (cluster->world->now_ns >= groups->lags[host].until_ns) {
			deafen(groups, host,
				is_system
					? 1
					: 2u << blx__rng_below(&groups->rng, cluster->plan->groups),
				is_system ? 2500 : 200);
		}
	}
}

void sim_lag_fenced(struct sim_groups *groups, char node)
{
	unsigned i;

	for (i = 0; has_lags(groups) && i < groups->cluster->count; i++) {
		if (groups->cluster->members[i].name[0] == node && sim_chance(&groups->rng, 700)) {
			deafen(groups, i, ~1u, 2000);
		}
	}
}

bool sim_lag_hides(const struct sim_groups *groups, unsigned host, unsigned group)
{
	return has_lags(groups) && groups->cluster->world->now_ns < groups->lags[host].until_ns &&
	       (groups->lags[host].groups >> group & 1) != 0;
}
