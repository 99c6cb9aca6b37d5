/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/removal.h"

#include "cluster/group/group.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/membership/majority.h"
#include "cluster/group/version.h"
#include "cluster/shard/planner.h"
#include "cluster/shard/removal_v5.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/request/target.h"

static bool is_below_v6(const struct blx__shards *shards)
{
	return blx__group_version(shards->system) < BLX__FORMAT_RETIRING;
}

/* ---- the groups ------------------------------------------------------------------- */

/* A group that has lost its majority releases nobody, and is recovered only after its lost voters
 * were removed (offline/group_recovery.h). It still keeps a member that runs a replica. Without a
 * leader of the group, perhaps only that member's own beats tell so. */
static bool may_skip(const struct blx__shards *shards, unsigned group, uint64_t id)
{
	bool has_replica =
		blx__planner_holds(shards, group, id) || blx__shards_is_open_at(shards, id, group);

	return blx__shards_is_leaderless(shards, group) &&
	       !(has_replica && blx__group_reaches(shards->system, id));
}

/* Returns a group that has not released the member, and one without a leader if there is any. 0:
 * all have released it. */
static unsigned find_holder(const struct blx__shards *shards, uint64_t id, bool is_forced)
{
	unsigned found = 0;

	for (unsigned i = 1; shards->map != NULL && i < BLX__GROUPS_MAX; i++) {
		if (blx__group_has_released(&shards->map->groups[i], &shards->acks[i], id) ||
			(is_forced && may_skip(shards, i, id))) {
			continue;
		}
		if (shards->reports[i].leader == 0) {
			return i;
		}
		found = found != 0 ? found : i;
	}
	return found;
}

/* ---- the list of the map ---------------------------------------------------------- */

/* Returns the map with the next version, for the caller to free. NULL: none can be written now. */
static struct blx__shard_map *copy_map(const struct blx__shards *shards)
{
	bool may_write = blx__group_leads(shards->system) && !blx__planner_is_map_pending(shards);
	struct blx__shard_map *map = may_write ? blx__malloc(sizeof *map) : NULL;

	if (map != NULL) {
		*map = *shards->map;
		map->version++;
	}
	return map;
}

static void begin_leaving(struct blx__shards *shards, uint64_t id)
{
	int64_t now_ms = blx__group_time_ms(shards->system);
	BLX__CLEANUP_FREE struct blx__shard_map *map =
		blx__leaving_is_due(shards->map, id, now_ms) ? copy_map(shards) : NULL;

	if (map != NULL) {
		blx__leaving_begin(map, id, now_ms);
		blx__planner_write(shards, map);
	}
}

/* If no map can be written now, the member's time in the list runs out instead. */
static void end_leaving(struct blx__shards *shards, uint64_t id)
{
	BLX__CLEANUP_FREE struct blx__shard_map *map =
		blx__shard_map_leaver(shards->map, id) != NULL ? copy_map(shards) : NULL;

	if (map != NULL) {
		blx__leaving_end(map, id);
		blx__planner_write(shards, map);
	}
}

/* ---- requests --------------------------------------------------------------------- */

void blx__removal_fail(const struct blx__shards *shards, struct blx__request *request,
	unsigned group, const char *name)
{
	if (shards->reports[group].leader == 0) {
		blx__request_fail(request, BLX_ENOQUORUM,
			"group %u has no leader, and may need %s for a majority; start its members "
			"first, or, if they are lost, add --force and see \"blixard recover "
			"--help\"",
			group, name);
	} else {
		blx__request_fail(request, BLX_ECHANGING,
			"%s is leaving, but group %u has not given it up yet; repeat the removal, "
			"and see \"blixard shard status\"",
			name, group);
	}
}

/* The request fails early enough for its answer to reach a member that has forwarded it. */
static bool may_wait(const struct blx__request *request)
{
	return blx__request_left_ms(request) > request->timeout_ms / 8;
}

/* No replica moves for a removal that is refused, because the answer asks the operator to start
 * members. */
static void wait_for_group(
	struct blx__shards *shards, struct blx__request *request, unsigned group, const char *name)
{
	struct blx__group *system = shards->system;
	uint64_t id = blx__group_member_id(system, name);

	if (shards->reports[group].leader != 0) {
		enum blx__majority_verdict verdict = blx__majority_check(system, request);

		if (verdict == BLX__MAJORITY_REFUSES) {
			end_leaving(shards, id);
		}
		if (verdict != BLX__MAJORITY_ADMITS) {
			return;
		}
		begin_leaving(shards, id);
	} else if (blx__shards_is_leaderless(shards, group)) {
		end_leaving(shards, id);
	}
	if (may_wait(request)) {
		blx__group_defer(system, request);
	} else {
		blx__removal_fail(shards, request, group, name);
	}
}

/* A group that only seems leaderless, because this member lacks a link, is no obstacle for another
 * leader. */
static bool lacks_quorum(const struct blx__shards *shards, unsigned group)
{
	const struct blx__replicas *voters = &shards->reports[group].voters;
	unsigned reached = 0;

	for (unsigned i = 0; i < voters->count; i++) {
		reached += blx__group_reaches(shards->system, voters->ids[i]);
	}
	return shards->reports[group].leader == 0 && voters->count > 0 &&
	       2 * reached <= voters->count;
}

static bool awaits_change(struct blx__group *system, struct blx__request *request)
{
	if (!blx__changes_is_running(system) && blx__changes_are_committed(system)) {
		return false;
	}
	if (may_wait(request)) {
		blx__group_defer(system, request);
	} else {
		blx__request_fail(request, BLX_ECHANGING,
			"another membership change has not ended in time; try again");
	}
	return true;
}

bool blx__removal_may_begin(struct blx__shards *shards, struct blx__request *request)
{
	struct blx__target target = {0};
	unsigned group = 0;
	uint64_t id;

	(void)blx__target_decode(request->body, request->body_len, &target);
	id = blx__group_member_id(shards->system, target.name);
	if (id != 0 && !is_below_v6(shards)) {
		group = find_holder(shards, id, target.is_forced);
	}
	if (group != 0 && lacks_quorum(shards, group)) {
		wait_for_group(shards, request, group, target.name);
		return false;
	}
	return !awaits_change(shards->system, request);
}

bool blx__removal_admits(struct blx__shards *shards, struct blx__request *request)
{
	struct blx__group *system = shards->system;
	struct blx__target target = {0};
	unsigned group = 0;
	uint64_t id;

	if (is_below_v6(shards)) {
		return blx__removal_v5_admits(shards, request);
	}
	/* membership/changes.c refuses an unknown name, and hands over if the leader is to go. */
	(void)blx__target_decode(request->body, request->body_len, &target);
	id = blx__group_member_id(system, target.name);
	if (id != 0 && id != blx__group_own_id(system)) {
		group = find_holder(shards, id, target.is_forced);
	}
	if (group != 0) {
		wait_for_group(shards, request, group, target.name);
		return false;
	}
	if (blx__planner_is_map_pending(shards)) {
		blx__group_defer(system, request);
		return false;
	}
	return true;
}

/* ---- autopilot -------------------------------------------------------------------- */

bool blx__removal_prepare(struct blx__shards *shards, uint64_t id)
{
	if (is_below_v6(shards)) {
		return !blx__removal_v5_needs(shards, id);
	}
	if (find_holder(shards, id, false) != 0) {
		begin_leaving(shards, id);
		return false;
	}
	return !blx__planner_is_map_pending(shards);
}

bool blx__removal_is_blocked(const struct blx__shards *shards, uint64_t id)
{
	unsigned group;

	if (is_below_v6(shards)) {
		return blx__removal_v5_needs(shards, id);
	}
	group = find_holder(shards, id, false);
	return group != 0 && shards->reports[group].leader == 0;
}
