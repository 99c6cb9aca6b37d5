/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/pilot.h"

#include "cluster/group/membership/changes.h"
#include "cluster/group/membership/joins.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/format.h"
#include "core/base/time.h"
#include "cluster/group/distance.h"
#include "cluster/group/silences.h"
#include "cluster/net/trips.h"
#include "cluster/member/impl.h"
#include "cluster/plan/pilot.h"
#include "store/record/cluster/exempt.h"
#include "store/record/service/on_node.h"
#include "store/record/cluster/settings.h"
#include "store/record/cluster/zone.h"
#include "cluster/shard/removal.h"

#include <string.h>

/* The arrays are in the order of the configuration. */
struct blx__pilot {
	uint64_t term;
	uint64_t ticked_ns;
	uint64_t looked_ns;
	/* A member keeps up if it has what was committed one look before the last. */
	uint64_t needed_index;
	uint64_t next_index;
	unsigned count;
	struct track {
		uint64_t id;
		uint64_t steady_ns; /* since when it keeps up; 0: it does not */
	} tracks[BLX__MEMBERS_MAX];

	/* Of the last look. */
	struct blx__pilot_facts facts;
	struct blx__pilot_member members[BLX__MEMBERS_MAX];
	enum blx__pilot_verdict verdicts[BLX__MEMBERS_MAX];
};

static const struct blx__tree *tree_of(const struct blx__node *node)
{
	return blx__group_inside(node->group).tree;
}

/* ---- observing ---------------------------------------------------------------------- */

/* Raft appends new members and keeps the order of the others, so a track only moves forward. */
static struct track track_of(const struct blx__pilot *pilot, unsigned from, uint64_t id)
{
	unsigned i;

	for (i = from; i < pilot->count; i++) {
		if (pilot->tracks[i].id == id) {
			return pilot->tracks[i];
		}
	}
	return (struct track){.id = id};
}

static void observe(struct blx__pilot *pilot, struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	unsigned i;

	for (i = 0; i < members->count; i++) {
		struct track track = track_of(pilot, i, members->list[i].id);

		if (!blx__group_reaches(group, track.id) ||
			blx__raft_match(blx__group_raft(group), track.id) < pilot->needed_index) {
			track.steady_ns = 0;
		} else if (track.steady_ns == 0) {
			track.steady_ns = pilot->ticked_ns;
		}
		pilot->tracks[i] = track;
	}
	pilot->count = members->count;
}

/* Reads all services, so it is asked only for a member that is due for removal. */
static bool has_services(const struct blx__node *node, const char *name)
{
	bool may_run = true;

	return blx__node_may_run(tree_of(node), name, &may_run) != 0 || may_run;
}

/* BLX_ENOMEM. */
static int read_member(struct blx__node *node, unsigned i)
{
	struct blx__group *group = node->group;
	struct blx__pilot *pilot = node->pilot;
	const struct blx__member *member = &blx__group_members(group)->list[i];
	const struct track *track = &pilot->tracks[i];
	struct blx__pilot_member *facts = &pilot->members[i];
	uint64_t remove_ns = pilot->facts.settings.remove_ns;
	uint64_t now_ns = pilot->ticked_ns;
	char zone[BLX_NAME_SIZE];

	PRE(track->id == member->id);

	if (blx__zone_of(tree_of(node), member->name, zone) != 0) {
		return BLX_ENOMEM;
	}
	*facts = (struct blx__pilot_member){.id = member->id,
		.zone = blx__shard_hash(zone, strlen(zone)),
		.trip_ns = blx__trip_far_ns(blx__group_info(group)->peers, member->id),
		.steady_ns = track->steady_ns != 0 ? now_ns - track->steady_ns + 1 : 0,
		.format = blx__group_format(group, member->id),
		.is_voter = member->role == BLX__VOTER,
		.is_exempt = blx__exempt_has(tree_of(node), member->name, zone),
		.is_joining =
			member->role == BLX__SPARE || blx__joins_has_token(group, member->name),
		.is_far = blx__distance_check_voter(group, member->id, NULL) != 0};
	if (!blx__group_reaches(group, member->id)) {
		uint64_t silent_ns = blx__silence_ns(group, member->id);

		facts->silent_ns = silent_ns != 0 ? silent_ns : 1;
		facts->is_needed_by_group = blx__removal_is_blocked(&node->shards, member->id);
		facts->has_services = !facts->is_voter && !facts->is_exempt && remove_ns != 0 &&
				      facts->silent_ns >= remove_ns &&
				      has_services(node, member->name);
	}
	return 0;
}

static struct blx__pilot_settings settings_of(const struct blx__tree *tree)
{
	return (struct blx__pilot_settings){
		.voters = (unsigned)blx__setting_of(tree, BLX__SETTING_PILOT_VOTERS),
		.voters_min = (unsigned)blx__setting_of(tree, BLX__SETTING_PILOT_FLOOR),
		.stable_ns = blx__setting_of(tree, BLX__SETTING_PILOT_STABLE),
		.demote_ns = blx__setting_of(tree, BLX__SETTING_PILOT_DEMOTE),
		.remove_ns = blx__setting_of(tree, BLX__SETTING_PILOT_REMOVE)};
}

/* ---- acting ------------------------------------------------------------------------- */

static void act(struct blx__node *node, enum blx__pilot_verdict verdict, unsigned i)
{
	struct blx__group *group = node->group;
	struct blx__member member = blx__group_members(group)->list[i]; /* raft changes the list */

	if (verdict == BLX__PILOT_REMOVE && !blx__removal_prepare(&node->shards, member.id)) {
		return;
	}
	blx__changes_make(group,
		verdict == BLX__PILOT_PROMOTE  ? BLX__CHANGE_PROMOTE
		: verdict == BLX__PILOT_DEMOTE ? BLX__CHANGE_DEMOTE
					       : BLX__CHANGE_REMOVE,
		&member);
	if (blx__changes_is_running(group)) {
		blx__log(verdict == BLX__PILOT_PROMOTE ? BLX__LOG_INFO : BLX__LOG_WARN, "autopilot",
			"%s: %s %s", blx__group_own_name(group), member.name,
			blx__pilot_verdict_text(verdict));
	}
}

static void look(struct blx__node *node)
{
	struct blx__group *group = node->group;
	struct blx__pilot *pilot = node->pilot;
	int chosen;
	unsigned i;

	pilot->looked_ns = pilot->ticked_ns;
	pilot->needed_index = pilot->next_index;
	pilot->next_index = blx__raft_committed(blx__group_raft(group));
	pilot->facts = (struct blx__pilot_facts){.settings = settings_of(tree_of(node)),
		.members = pilot->members,
		.is_changing =
			blx__changes_is_running(group) || !blx__changes_are_committed(group)};
	for (i = 0; i < pilot->count; i++) {
		if (read_member(node, i) != 0) {
			return;
		}
	}
	pilot->facts.count = pilot->count;
	chosen = blx__plan_pilot(&pilot->facts, pilot->verdicts);
	if (chosen >= 0) {
		act(node, pilot->verdicts[chosen], (unsigned)chosen);
	}
}

/* A leader that was paused, or had no majority, cannot tell who has kept up meanwhile. */
static bool has_lost_track(const struct blx__pilot *pilot, struct blx__group *group)
{
	return pilot->term != blx__group_term(group) || !blx__group_has_contact(group) ||
	       blx__group_now_ns(group) - pilot->ticked_ns > 2 * blx__group_timeout_ns(group);
}

void blx__pilot_tick(struct blx__node *node)
{
	struct blx__group *group = node->group;
	bool is_on = blx__group_is_leader(group) && blx__group_info(group)->caught_up &&
		     !blx__group_info(group)->stopping &&
		     blx__setting_of(tree_of(node), BLX__SETTING_PILOT_VOTERS) != 0;

	if (node->pilot != NULL && (!is_on || has_lost_track(node->pilot, group))) {
		blx__free(node->pilot);
		node->pilot = NULL;
	}
	if (is_on && node->pilot == NULL) {
		node->pilot = blx__calloc(1, sizeof *node->pilot);
	}
	if (node->pilot == NULL) {
		return;
	}
	node->pilot->ticked_ns = blx__group_now_ns(group);
	if (node->pilot->term == 0) {
		node->pilot->term = blx__group_term(group);
		node->pilot->looked_ns = node->pilot->ticked_ns;
		node->pilot->needed_index = blx__raft_committed(blx__group_raft(group));
		node->pilot->next_index = node->pilot->needed_index;
	}
	observe(node->pilot, group);
	if (node->pilot->ticked_ns - node->pilot->looked_ns >= blx__group_timeout_ns(group)) {
		look(node);
	}
}

/* ---- the status --------------------------------------------------------------------- */

/* Returns when the time that the member waits for has passed. 0: it waits for none. */
static uint64_t due_in_ns(const struct blx__pilot *pilot, unsigned i)
{
	const struct blx__pilot_settings *settings = &pilot->facts.settings;
	const struct blx__pilot_member *member = &pilot->members[i];
	uint64_t limit_ns = member->is_voter ? settings->demote_ns : blx__pilot_remove_ns(settings);

	if (pilot->verdicts[i] == BLX__PILOT_UNSTABLE) {
		return settings->stable_ns - member->steady_ns;
	}
	return pilot->verdicts[i] == BLX__PILOT_SILENT && limit_ns > member->silent_ns
		       ? limit_ns - member->silent_ns
		       : 0;
}

static json_t *member_json(struct blx__node *node, unsigned i)
{
	const struct blx__pilot *pilot = node->pilot;
	const struct blx__pilot_member *member = &pilot->members[i];
	uint64_t due_ns = due_in_ns(pilot, i);
	char name[BLX__NAME_LEN_MAX + 32];
	json_t *root = json_pack("{s:s, s:s, s:s}", "name",
		blx__group_member_name(node->group, member->id, name, sizeof name), "verdict",
		blx__pilot_verdict_name(pilot->verdicts[i]), "text",
		blx__pilot_verdict_text(pilot->verdicts[i]));
	const char *next = member->silent_ns == 0 ? (member->is_voter ? NULL : "promote")
			   : member->is_voter     ? "demote"
						  : "remove";

	if (root != NULL && due_ns != 0 && next != NULL) {
		(void)json_object_set_new(root, "next", json_string(next));
		(void)json_object_set_new(
			root, "due_in_ms", json_integer((json_int_t)(due_ns / BLX__NS_PER_MS)));
	}
	return root;
}

void blx__pilot_add_status(struct blx__node *node, json_t *root)
{
	uint64_t voters = blx__setting_of(tree_of(node), BLX__SETTING_PILOT_VOTERS);
	json_t *list;
	unsigned i;

	if (voters == 0) {
		return;
	}
	list = node->pilot != NULL ? json_array() : NULL;
	for (i = 0; list != NULL && i < node->pilot->facts.count; i++) {
		(void)json_array_append_new(list, member_json(node, i));
	}
	(void)json_object_set_new(root, "autopilot",
		json_pack("{s:I, s:o?}", "voters", (json_int_t)voters, "members", list));
}
