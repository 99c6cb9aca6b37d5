/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/removal_v5.h"

#include "cluster/group/group.h"
#include "cluster/group/membership/majority.h"
#include "cluster/shard/planner.h"
#include "cluster/shard/removal.h"
#include "core/base/time.h"
#include "store/request/target.h"

#define LEAVING_NS (BLX__LEAVING_MS * BLX__NS_PER_MS)

bool blx__removal_v5_is_leaving(const struct blx__shards *shards, uint64_t id)
{
	size_t i;

	for (i = 0; i < BLX__LEAVING_V5_MAX; i++) {
		if (shards->leaving_v5[i].id == id &&
			blx__group_now_ns(shards->system) - shards->leaving_v5[i].asked_ns <
				LEAVING_NS) {
			return true;
		}
	}
	return false;
}

static void note_leaving(struct blx__shards *shards, uint64_t id)
{
	size_t at = 0;
	size_t i;

	for (i = 0; i < BLX__LEAVING_V5_MAX && shards->leaving_v5[at].id != id; i++) {
		if (shards->leaving_v5[i].id == id ||
			shards->leaving_v5[i].asked_ns < shards->leaving_v5[at].asked_ns) {
			at = i;
		}
	}
	shards->is_plan_due = shards->is_plan_due || !blx__removal_v5_is_leaving(shards, id);
	shards->leaving_v5[at].id = id;
	shards->leaving_v5[at].asked_ns = blx__group_now_ns(shards->system);
}

static void forget_leaving(struct blx__shards *shards, uint64_t id)
{
	size_t i;

	for (i = 0; i < BLX__LEAVING_V5_MAX; i++) {
		if (shards->leaving_v5[i].id == id) {
			shards->leaving_v5[i].id = 0;
			shards->leaving_v5[i].asked_ns = 0;
		}
	}
}

/* Returns whether the others that are up are a majority. The member counts as a voter, because it
 * may be promoted at any moment. One that was just removed is still connected, but not for long. */
static bool others_suffice(
	const struct blx__shards *shards, struct blx__replicas others, uint64_t id)
{
	unsigned up = 0;
	unsigned i;

	blx__replicas_remove(&others, id);
	for (i = 0; i < others.count; i++) {
		up += blx__group_member(shards->system, others.ids[i]) != NULL &&
		      blx__group_reaches(shards->system, others.ids[i]);
	}
	return 2 * up > others.count + 1u;
}

/* If the member returns before its removal is committed, the group may still shrink to the voters
 * that the map wants. A crash can undo a pending change, so its voters prove nothing. */
static bool works_without(const struct blx__shards *shards, unsigned group, uint64_t id)
{
	const struct blx__group_report *report = &shards->reports[group];
	const struct blx__replicas *wanted = &shards->map->groups[group].wanted;

	return report->leader != 0 && report->leader != id && report->is_settled &&
	       others_suffice(shards, report->voters, id) &&
	       (!blx__replicas_have(wanted, id) || others_suffice(shards, *wanted, id));
}

/* Returns a group that needs the member. A member that runs must have given up its replicas. One
 * that is down is not missed by a group that has a leader and a majority. is_forced: nor by one
 * that has lost its majority, and is to be recovered (offline/group_recovery.h). 0: none. */
static unsigned group_in_need(const struct blx__shards *shards, uint64_t id, bool is_forced)
{
	bool runs = blx__group_reaches(shards->system, id);
	unsigned i;

	for (i = 1; shards->map != NULL && i < BLX__GROUPS_MAX; i++) {
		const struct blx__group_report *report = &shards->reports[i];

		if (is_forced && !runs && blx__shards_is_leaderless(shards, i)) {
			continue;
		}
		if (blx__planner_holds(shards, i, id)
				? runs || !works_without(shards, i, id)
				: shards->map->groups[i].is_founded && report->voters.count == 0) {
			return i;
		}
	}
	return 0;
}

bool blx__removal_v5_needs(const struct blx__shards *shards, uint64_t id)
{
	return group_in_need(shards, id, false) != 0 || blx__planner_is_map_pending(shards);
}

bool blx__removal_v5_admits(struct blx__shards *shards, struct blx__request *request)
{
	struct blx__group *system = shards->system;
	struct blx__target target = {0};
	const char *name = target.name;
	uint64_t id;
	unsigned group;

	(void)blx__target_decode(request->body, request->body_len, &target);
	id = blx__group_member_id(system, name);
	group = id != 0 && id != blx__group_own_id(system)
			? group_in_need(shards, id, target.is_forced)
			: 0;
	if (group == 0 && blx__planner_is_map_pending(shards)) {
		blx__group_defer(system, request);
		return false;
	}
	if (group == 0) {
		return true;
	}
	if (shards->reports[group].leader != 0 &&
		blx__majority_check(system, request) != BLX__MAJORITY_ADMITS) {
		forget_leaving(shards, id); /* no replica moves for a removal that is refused */
		return false;
	}
	note_leaving(shards, id);
	if (blx__request_left_ms(request) > request->timeout_ms / 8) {
		blx__group_defer(system, request);
		return false;
	}
	if (shards->reports[group].leader == 0) {
		forget_leaving(shards, id); /* the answer asks for its start, so it stays */
	}
	blx__removal_fail(shards, request, group, name);
	return false;
}
