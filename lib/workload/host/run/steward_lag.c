/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the groups of sharded services in which this host lags (decide/lag.h). */
#include "workload/host/run/steward.h"

#include "cluster/group/group.h"
#include "cluster/shard/replica.h"
#include "core/base/format.h"
#include "store/record/cluster/settings.h"

/* A group without a quorum changes no record, whatever this host does. Its loss must not put the
 * services of the other groups in doubt. */
static bool is_of_concern(const struct blx__shards *shards, unsigned number)
{
	return blx__shard_map_has(shards->map, number) &&
	       blx__shard_map_has_services(shards->map, number) &&
	       !blx__shards_is_leaderless(shards, number);
}

static struct blx__lag_facts facts_of(struct blx__shards *shards, unsigned number)
{
	const struct blx__replica *replica = blx__shards_replica(shards, number);

	return (struct blx__lag_facts){.has_leader = shards->reports[number].leader != 0,
		.is_confirmed = replica != NULL && shards->catalog.sources[number].is_confirmed,
		.applied = replica != NULL ? blx__raft_applied(blx__group_raft(replica->group)) : 0,
		.commit = shards->reports[number].commit};
}

void blx__steward_note_lag(struct blx__steward *steward)
{
	struct blx__group *group = steward->group;
	struct blx__shards *shards = blx__replica_of(group)->shards;
	uint64_t now = blx__group_now_ns(group);
	unsigned first = 0;

	if (shards->map == NULL) {
		return;
	}
	for (unsigned number = BLX__GROUPS_MAX - 1; number > BLX__SYSTEM_GROUP; number--) {
		struct blx__lag_facts facts;

		if (!is_of_concern(shards, number)) {
			steward->lags[number] = (struct blx__lag){.commit_ns = 0};
			continue;
		}
		facts = facts_of(shards, number);
		first = blx__lag_note(&steward->lags[number], &facts, now) ? number : first;
	}
	if (first != 0 && blx__setting_of(blx__group_inside(group).tree, BLX__SETTING_VERSION) <
				  BLX__FORMAT_LAGGING_HOSTS) {
		first = 0;
	}
	steward->lagging_group = first;
}
