/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets replicas lag in a run with shards. Faults of links hold up all replicas of a member alike,
 * but the dangers to services and watches come from one that is recent beside one that is not.
 */
#include "groups.h"

#include "cluster/member/impl.h"
#include "store/kv/path.h"
#include "store/machine/shard/ledger_command.h"
#include "store/record/table/fields.h"

#include <string.h>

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

bool sim_lag_drill_begin(struct sim_groups *groups, const struct sim_member *host, const char *name)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__shard_map *map = host->node->shards.map;
	const struct blx__replicas *voters;
	struct blx__key key;
	unsigned group;

	if (map == NULL || blx__key_child(of->what, of->dir, name, &key, NULL) != 0) {
		return false;
	}
	group = blx__shard_map_group(map, key.bytes, key.len, false);
	voters = &map->groups[group].wanted;
	if (group == BLX__SYSTEM_GROUP ||
		(blx__replicas_have(voters, host->node->identity.id) && voters->count < 3)) {
		return false;
	}
	groups->lags[host->number] =
		(struct sim_lag){.groups = 1U << group, .until_ns = UINT64_MAX, .is_drill = true};
	groups->counters[SIM_COUNT_LAGS]++;
	sim_tell(groups->cluster->world, host->name, "gets no entries of group %u, which has %s",
		group, name);
	return true;
}

void sim_lag_drill_end(struct sim_groups *groups)
{
	memset(groups->lags, 0, sizeof groups->lags);
}

bool sim_lag_has_services(struct sim_groups *groups, const struct sim_member *host)
{
	const struct blx__shards *shards = &host->node->shards;

	for (unsigned i = 1; shards->map != NULL && i <= groups->cluster->plan->groups; i++) {
		const struct blx__replica *own = sim_groups_replica(host, i);

		if (blx__shard_map_has_services(shards->map, i) &&
			(own == NULL || !shards->catalog.sources[i].is_confirmed ||
				blx__raft_applied(blx__group_raft(own->group)) <
					shards->reports[i].commit)) {
			return true;
		}
	}
	return false;
}

bool sim_lag_hides(const struct sim_groups *groups, unsigned host, unsigned group)
{
	return (groups->calm_ns == 0 || groups->lags[host].is_drill) &&
	       groups->cluster->world->now_ns < groups->lags[host].until_ns &&
	       (groups->lags[host].groups >> group & 1) != 0;
}
