/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/steward_endpoints.h"

#include "cluster/group/contact.h"
#include "cluster/group/group.h"
#include "cluster/shard/replica.h"
#include "workload/host/run/steward.h"

/* A group without a leader changes no record, so its loss must not freeze the endpoints of the
 * others. */
static bool lags_in(const struct blx__shards *shards, unsigned number)
{
	const struct blx__replica *replica = blx__shards_replica(shards, number);

	if (!blx__shard_map_has(shards->map, number) ||
		!blx__shard_map_has_services(shards->map, number)) {
		return false;
	}
	return replica == NULL || (blx__currency_is_behind(blx__group_currency(replica->group)) &&
					  !blx__shards_is_leaderless(shards, number));
}

bool blx__steward_is_current(void *data)
{
	const struct blx__steward *steward = data;
	const struct blx__shards *shards = blx__replica_of(steward->group)->shards;

	for (unsigned i = BLX__SYSTEM_GROUP + 1; shards->map != NULL && i < BLX__GROUPS_MAX; i++) {
		if (lags_in(shards, i)) {
			return false;
		}
	}
	return !steward->agent.shards.has_doubts &&
	       !blx__currency_is_behind(blx__group_currency(steward->group));
}

const char *blx__steward_address_of(const char *node, void *data)
{
	struct blx__group *group = ((struct blx__steward *)data)->group;
	const struct blx__member *member =
		blx__group_member(group, blx__group_member_id(group, node));

	return member != NULL ? member->address : NULL;
}
