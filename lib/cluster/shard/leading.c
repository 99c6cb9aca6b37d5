/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/leading.h"

#include "cluster/group/io/disk.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/membership/changes.h"
#include "cluster/net/quality.h"
#include "cluster/shard/replica.h"
#include "cluster/shard/scheduling.h"
#include "core/base/log.h"
#include "core/base/time.h"
#include "store/record/cluster/settings.h"
#include "store/record/cluster/zone.h"
#include "store/request/currency.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

_Static_assert(BLX__MEMBERS_MAX <= BLX__PREFER_MEMBERS_MAX, "each member has a standing");

#define PLACE_SIZE (BLX__NAME_LEN_MAX + BLX_NAME_SIZE + 48)
#define WHY_SIZE   (2 * PLACE_SIZE + 160)

void blx__commit_marks_tick(struct blx__commit_marks *marks, const struct blx__group *group)
{
	uint64_t half_ns = blx__group_timeout_ns(group) / 2;
	uint64_t now = blx__group_now_ns(group);

	if (now - marks->newer_ns >= half_ns) {
		uint64_t commit = blx__raft_committed(blx__group_raft(group));

		/* After a pause of the ticks, the newer mark is too old as well. */
		marks->older = now - marks->newer_ns < 3 * half_ns ? marks->newer : commit;
		marks->newer = commit;
		marks->newer_ns = now;
	}
}

bool blx__commit_marks_reached(
	const struct blx__commit_marks *marks, const struct blx__group *group, uint64_t id)
{
	return marks->older != 0 && blx__raft_match(blx__group_raft(group), id) >= marks->older;
}

static const struct blx__tree *tree_of(const struct blx__shards *shards)
{
	return blx__group_inside(shards->system).tree;
}

/* ---- judging -------------------------------------------------------------------- */

static uint64_t leader_of(const struct blx__shards *shards, unsigned group)
{
	return group == BLX__SYSTEM_GROUP ? blx__group_leader(shards->system)
					  : shards->reports[group].leader;
}

static bool is_voter(
	const struct blx__shards *shards, unsigned group, const struct blx__member *member)
{
	return group == BLX__SYSTEM_GROUP
		       ? member->role == BLX__VOTER
		       : blx__replicas_have(&shards->reports[group].voters, member->id);
}

/* BLX_ENOMEM. */
static int judge(const struct blx__shards *shards, unsigned group,
	const struct blx__preference *preference, struct blx__prefer_verdict *ret_verdict)
{
	const struct blx__members *members = blx__group_members(shards->system);
	struct blx__candidate voters[BLX__MEMBERS_MAX];
	unsigned leader_rank = blx__preference_rank(preference, "");
	char zone[BLX_NAME_SIZE];
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (!is_voter(shards, group, member)) {
			continue;
		}
		if (blx__zone_of(tree_of(shards), member->name, zone) != 0) {
			return BLX_ENOMEM;
		}
		voters[count] = blx__prefer_candidate(&shards->leading.prefer, member->id,
			blx__preference_rank(preference, zone));
		if (member->id == leader_of(shards, group)) {
			leader_rank = voters[count].rank;
		}
		count++;
	}
	*ret_verdict = blx__prefer_judge(voters, count, leader_rank);
	return 0;
}

/* Returns "NAME (ZONE)". */
static const char *place_of(const struct blx__shards *shards, uint64_t id, char text[PLACE_SIZE])
{
	char name[BLX__NAME_LEN_MAX + 32];
	char zone[BLX_NAME_SIZE];

	(void)blx__group_member_name(shards->system, id, name, sizeof name);
	if (blx__zone_of(tree_of(shards), name, zone) != 0) {
		(void)strcpy(zone, "?");
	}
	(void)snprintf(text, PLACE_SIZE, "%s (%s)", name, zone[0] != '\0' ? zone : "no zone");
	return text;
}

/* ---- a tick --------------------------------------------------------------------- */

/* Without preferred zones, each member answers only for itself. Leader only. BLX_ENOMEM. */
static int see(struct blx__shards *shards, const struct blx__member *member, bool by_zone,
	struct blx__prefer_seen *seen)
{
	struct blx__group *system = shards->system;
	bool is_self = member->id == blx__group_own_id(system);
	char zone[BLX_NAME_SIZE];

	if (by_zone && blx__zone_of(tree_of(shards), member->name, zone) != 0) {
		return BLX_ENOMEM;
	}
	seen->zone = by_zone ? blx__shard_hash(zone, strlen(zone)) : member->id;
	seen->is_up = blx__group_reaches(system, member->id);
	seen->is_fit =
		!blx__disk_is_unfit(system, member->id) &&
		!blx__quality_is_lossy(blx__group_info(system)->peers, member->id) &&
		!blx__scheduling_bars(shards, member->id) &&
		(is_self || blx__commit_marks_reached(&shards->leading.marks, system, member->id));
	return 0;
}

static void note_lag(struct blx__shards *shards, struct blx__member_lag *lag, uint64_t id)
{
	struct blx__group *system = shards->system;
	bool lags = blx__group_is_leader(system) && id != blx__group_own_id(system) &&
		    !blx__commit_marks_reached(&shards->leading.marks, system, id);

	if (!lags || lag->id != id || lag->since_ns == 0) {
		*lag = (struct blx__member_lag){id, lags ? blx__group_now_ns(system) : 0};
	}
}

bool blx__leading_is_behind(const struct blx__shards *shards, uint64_t id)
{
	for (unsigned i = 0; i < blx__group_members(shards->system)->count; i++) {
		const struct blx__member_lag *lag = &shards->leading.lags[i];

		if (lag->id == id) {
			return lag->since_ns != 0 &&
			       blx__group_now_ns(shards->system) - lag->since_ns >=
				       BLX__OUTDATED_ELECTIONS * blx__shards_timeout_ns(shards);
		}
	}
	return false;
}

static void hand_over(struct blx__shards *shards, const struct blx__prefer_facts *facts)
{
	struct blx__preference preference = blx__preference_of(tree_of(shards), BLX__SYSTEM_GROUP);
	struct blx__group *system = shards->system;
	struct blx__prefer_verdict verdict;
	char place[PLACE_SIZE];

	if (!blx__changes_may_start(system) || blx__disk_majority_is_slow(system) ||
		judge(shards, BLX__SYSTEM_GROUP, &preference, &verdict) != 0 ||
		verdict.reason != BLX__PREFER_MOVE ||
		blx__changes_transfer_begin(system, verdict.by.id) != 0) {
		return;
	}
	blx__prefer_tried(&shards->leading.prefer, facts, verdict.by.id);
	blx__log(BLX__LOG_INFO, "group", "%s hands leadership over to %s, because of leader.prefer",
		blx__group_own_name(system), place_of(shards, verdict.by.id, place));
}

void blx__leading_tick(struct blx__shards *shards)
{
	struct blx__leading *leading = &shards->leading;
	struct blx__group *system = shards->system;
	const struct blx__members *members = blx__group_members(system);
	struct blx__prefer_facts facts = {.members = leading->seen, .count = members->count};
	bool prefers = blx__preference_exists(tree_of(shards));
	unsigned i;

	facts.now_ns = blx__group_now_ns(system);
	facts.stable_ns = blx__setting_of(tree_of(shards), BLX__SETTING_STABLE_AFTER);
	facts.leader = blx__group_leader(system);
	facts.is_leader = blx__group_is_leader(system);
	blx__commit_marks_tick(&leading->marks, system);
	for (i = 0; i < members->count; i++) {
		leading->seen[i] = (struct blx__prefer_seen){.id = members->list[i].id};
		note_lag(shards, &leading->lags[i], members->list[i].id);
		if (facts.is_leader &&
			see(shards, &members->list[i], prefers, &leading->seen[i]) != 0) {
			return;
		}
	}
	blx__prefer_observe(&leading->prefer, &facts);
	if (prefers) {
		hand_over(shards, &facts);
	}
}

/* ---- explaining ----------------------------------------------------------------- */

/* Returns the code of the reason. */
static const char *why_of(const struct blx__shards *shards, unsigned group,
	const struct blx__prefer_verdict *verdict, char why[WHY_SIZE])
{
	char place[PLACE_SIZE];
	size_t len = (size_t)snprintf(
		why, WHY_SIZE, "%s leads; ", place_of(shards, leader_of(shards, group), place));

	if (verdict->reason == BLX__PREFER_FIRST) {
		(void)strcat(why, "its zone is the first choice");
		return "preferred";
	}
	if (verdict->reason == BLX__PREFER_BEST) {
		(void)strcat(why, "no voter is in a better zone");
		return "best";
	}
	len += (size_t)snprintf(why + len, WHY_SIZE - len, "%s is preferred",
		place_of(shards, verdict->by.id, place));
	if (!blx__group_is_leader(shards->system)) {
		(void)strcat(
			why, ", and takes over once it is stable; the cluster's leader knows more");
		return "outranked";
	}
	if (verdict->reason == BLX__PREFER_UNFIT) {
		(void)strcat(why, ", but is unreachable, lags or has a full disk");
		return "unhealthy";
	}
	if (verdict->reason == BLX__PREFER_WAITING) {
		(void)snprintf(why + len, WHY_SIZE - len,
			", and takes over in %" PRIu64 " s if it stays healthy",
			(uint64_t)((verdict->by.wait_ns + BLX__NS_PER_S - 1) / BLX__NS_PER_S));
		return "waiting";
	}
	(void)strcat(why, ", and is taking over");
	return "moving";
}

int blx__leading_explain(const struct blx__shards *shards, unsigned group, json_t *object)
{
	struct blx__preference preference = blx__preference_of(tree_of(shards), group);
	const char *reason = group == BLX__SYSTEM_GROUP ? "elected" : "balanced";
	char why[WHY_SIZE] = "no zone is preferred";
	struct blx__prefer_verdict verdict;

	if (leader_of(shards, group) == 0) {
		reason = "none";
		(void)strcpy(why, "no leader is known");
	} else if (preference.len > 0) {
		if (judge(shards, group, &preference, &verdict) != 0) {
			return BLX_ENOMEM;
		}
		reason = why_of(shards, group, &verdict, why);
	}
	return json_object_set_new(object, "leader_prefer",
		       preference.len > 0 ? json_stringn(preference.text, preference.len)
					  : json_null()) != 0 ||
			       json_object_set_new(object, "leader_reason", json_string(reason)) !=
				       0 ||
			       json_object_set_new(object, "leader_why", json_string(why)) != 0
		       ? BLX_ENOMEM
		       : 0;
}
