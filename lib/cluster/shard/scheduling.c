/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/scheduling.h"

#include "cluster/group/contact.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/membership/changes.h"
#include "cluster/shard/replica.h"
#include "core/base/log.h"
#include "store/record/cluster/settings.h"

#include <string.h>

/* For how many election timeouts a member is avoided. */
#define AVOID_TIMEOUTS 2

/* For how many a leader waits for an outdated replica, which may be new or may have just found its
 * leader again. */
#define LAG_TIMEOUTS 4

static bool has_records(const struct blx__tree *tree, const char *dir)
{
	return blx__tree_has_below(tree, (const uint8_t *)dir, strlen(dir));
}

bool blx__scheduling_is_needed(const struct blx__shards *shards)
{
	const struct blx__tree *tree = blx__group_inside(shards->system).tree;

	return has_records(tree, ":nodes") || has_records(tree, ":services");
}

/* A leader that lags hands over to the leader of that group, which thus sees the lag itself. */
static bool is_seen_to_lag(const struct blx__shards *shards, uint64_t id)
{
	for (unsigned i = 1; shards->map != NULL && i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL && blx__group_is_leader(replica->group) &&
			id != blx__group_own_id(replica->group) &&
			blx__raft_match(blx__group_raft(replica->group), id) <
				replica->tend.marks.older &&
			blx__shard_map_has_services(shards->map, i)) {
			return true;
		}
	}
	return false;
}

bool blx__scheduling_bars(const struct blx__shards *shards, uint64_t id)
{
	return (blx__peers_lacks_scheduler(blx__group_info(shards->system)->peers, id) &&
		       blx__scheduling_is_needed(shards)) ||
	       is_seen_to_lag(shards, id);
}

static bool can_succeed(struct blx__shards *shards, const struct blx__member *member)
{
	struct blx__group *system = shards->system;

	return member != NULL && member->role == BLX__VOTER &&
	       member->id != blx__group_own_id(system) &&
	       !blx__peers_lacks_scheduler(blx__group_info(system)->peers, member->id) &&
	       blx__group_reaches(system, member->id) && !blx__disk_is_unfit(system, member->id);
}

/* Returns the fit voter that has most of the log. NULL: none. */
static const struct blx__member *find_successor(struct blx__shards *shards, uint64_t avoided)
{
	struct blx__group *system = shards->system;
	const struct blx__members *members = blx__group_members(system);
	const struct blx__member *best = NULL;
	uint64_t best_match = 0;

	for (unsigned i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;
		uint64_t match = blx__raft_match(blx__group_raft(system), id);

		if (id != avoided && match > best_match && can_succeed(shards, &members->list[i])) {
			best = &members->list[i];
			best_match = match;
		}
	}
	return best;
}

static void avoid_member(
	struct blx__scheduling *scheduling, struct blx__shards *shards, uint64_t id)
{
	scheduling->avoided = id;
	scheduling->avoided_until_ns =
		blx__group_now_ns(shards->system) + AVOID_TIMEOUTS * blx__shards_timeout_ns(shards);
}

void blx__scheduling_tick(struct blx__scheduling *scheduling, struct blx__shards *shards)
{
	struct blx__group *system = shards->system;
	const struct blx__member *successor;

	if (!blx__group_is_leader(system)) {
		if (blx__group_leader(system) != 0) {
			avoid_member(scheduling, shards, blx__group_leader(system));
		}
		return;
	}
	if (!blx__changes_may_start(system) || !blx__scheduling_is_needed(shards)) {
		return;
	}
	successor = find_successor(shards,
		blx__group_now_ns(system) < scheduling->avoided_until_ns ? scheduling->avoided : 0);
	if (successor != NULL && blx__changes_transfer_begin(system, successor->id) == 0) {
		avoid_member(scheduling, shards, successor->id);
		blx__log(BLX__LOG_INFO, "group",
			"%s has no scheduler, and hands leadership over to %s",
			blx__group_own_name(system), successor->name);
	}
}

/* Returns a group with services that has a leader, and whose replica here is outdated. 0: none. */
static unsigned find_lag(const struct blx__shards *shards)
{
	for (unsigned i = 1; shards->map != NULL && i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL && shards->reports[i].leader != 0 &&
			blx__currency_is_behind(blx__group_currency(replica->group)) &&
			blx__shard_map_has_services(shards->map, i)) {
			return i;
		}
	}
	return 0;
}

/* The successor is the leader of that group, whose replica is current. It may lag in another group,
 * so a member hands over at most once in leader.stable_after. */
void blx__scheduling_check_lag(struct blx__scheduling *scheduling, struct blx__shards *shards)
{
	struct blx__group *system = shards->system;
	unsigned group = blx__group_is_leader(system) ? find_lag(shards) : 0;
	const struct blx__member *successor;
	uint64_t now_ns;

	if (group == 0) {
		scheduling->lagging_ns = 0;
		return;
	}
	now_ns = blx__group_now_ns(system);
	scheduling->lagging_ns = scheduling->lagging_ns != 0 ? scheduling->lagging_ns : now_ns;
	if (now_ns - scheduling->lagging_ns < LAG_TIMEOUTS * blx__shards_timeout_ns(shards) ||
		(scheduling->yielded_ns != 0 &&
			now_ns - scheduling->yielded_ns <
				blx__setting_of(blx__group_inside(system).tree,
					BLX__SETTING_STABLE_AFTER))) {
		return;
	}
	successor = blx__group_member(system, shards->reports[group].leader);
	if (can_succeed(shards, successor) && blx__changes_may_start(system) &&
		blx__changes_transfer_begin(system, successor->id) == 0) {
		scheduling->yielded_ns = now_ns;
		blx__log(BLX__LOG_INFO, "group",
			"%s lags in group %u, which has services, and hands leadership over to %s",
			blx__group_own_name(system), group, successor->name);
	}
}
