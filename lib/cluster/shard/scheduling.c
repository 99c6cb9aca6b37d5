/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/scheduling.h"

#include "cluster/group/io/disk.h"
#include "cluster/group/membership/changes.h"
#include "cluster/shard/replica.h"
#include "core/base/log.h"

#include <string.h>

/* For how many election timeouts a member is avoided. */
#define AVOID_TIMEOUTS 2

static bool has_records(const struct blx__tree *tree, const char *dir)
{
	return blx__tree_has_below(tree, (const uint8_t *)dir, strlen(dir));
}

bool blx__scheduling_is_needed(const struct blx__shards *shards)
{
	const struct blx__tree *tree = blx__group_inside(shards->system).tree;

	return has_records(tree, ":nodes") || has_records(tree, ":services");
}

bool blx__scheduling_bars(const struct blx__shards *shards, uint64_t id)
{
	return blx__peers_lacks_scheduler(blx__group_info(shards->system)->peers, id) &&
	       blx__scheduling_is_needed(shards);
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

		if (members->list[i].role == BLX__VOTER && id != avoided && match > best_match &&
			!blx__peers_lacks_scheduler(blx__group_info(system)->peers, id) &&
			id != blx__group_own_id(system) && blx__group_reaches(system, id) &&
			!blx__disk_is_full(system, id)) {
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
