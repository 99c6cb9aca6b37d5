/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets replicas lag in a run with shards. Faults of links hold up all replicas of a member alike,
 * but the dangers to services and watches come from one that is recent beside one that is not.
 */
#include "groups.h"
#include "store/machine/shard/ledger_command.h"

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

static bool lags_in_moves(const struct sim_groups *groups)
{
	const struct sim_plan *plan = groups->cluster->plan;

	return !plan->has_sharded_services && plan->faults != 0 && plan->seed % 3 == 1 &&
	       groups->calm_ns == 0;
}

/* One member misses the moves in some groups, and a watch opens there after an arrival. */
void sim_lag_move(struct sim_groups *groups, uint8_t verb)
{
	struct sim_cluster *cluster = groups->cluster;
	unsigned host = 0;

	if (!lags_in_moves(groups)) {
		return;
	}
	while (host < cluster->count && cluster->world->now_ns >= groups->lags[host].until_ns) {
		host++;
	}
	if (verb == BLX__VERB_BEGIN && host == cluster->count) {
		unsigned bits = (unsigned)blx__rng_below(&groups->rng, 1U << cluster->plan->groups);

		deafen(groups, (unsigned)blx__rng_below(&groups->rng, cluster->count), bits << 1,
			300);
	} else if (verb == BLX__VERB_RELEASE && host < cluster->count &&
		   sim_chance(&groups->rng, 500)) {
		sim_consumers_aim(groups->consumers, &cluster->members[host]);
	}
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
	return groups->calm_ns == 0 &&
	       groups->cluster->world->now_ns < groups->lags[host].until_ns &&
	       (groups->lags[host].groups >> group & 1) != 0;
}
