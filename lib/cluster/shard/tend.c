/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/tend.h"

#include "cluster/group/contact.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/sleep.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "core/base/log.h"

#include <inttypes.h>
#include <stdio.h>

/* A learner is promoted when it lacks no more entries than this. libraft sees to the rest. */
#define LAG_MAX 64

/* In election timeouts: how long a learner may make no progress, and the pause between two attempts
 * to hand over. */
#define STUCK_TIMEOUTS    10
#define TRANSFER_TIMEOUTS 3

struct blx__member blx__tend_member(uint64_t id)
{
	struct blx__member member = {.id = id, .role = BLX__VOTER};

	(void)snprintf(member.name, sizeof member.name, "m%" PRIu64, id);
	(void)snprintf(member.address, sizeof member.address, "m%" PRIu64 ":1", id);
	return member;
}

static bool change(struct blx__replica *replica, enum blx__own_change what, uint64_t id)
{
	static const char *const texts[] = {[BLX__CHANGE_ADD_KNOWN] = "gets a replica on",
		[BLX__CHANGE_PROMOTE] = "promotes",
		[BLX__CHANGE_DEMOTE] = "demotes",
		[BLX__CHANGE_REMOVE] = "gives up the replica on"};
	struct blx__group *group = replica->group;
	struct blx__member member = blx__tend_member(id);
	char name[BLX__NAME_LEN_MAX + 32];

	if (texts[what] != NULL) {
		blx__log(BLX__LOG_INFO, "group", "%s: group %u %s %s", blx__group_own_name(group),
			replica->number, texts[what],
			blx__group_member_name(group, id, name, sizeof name));
	}
	blx__group_wake(group);
	replica->tend.promotee = what == BLX__CHANGE_PROMOTE ? id : 0;
	blx__changes_make(group, what, &member);
	return true;
}

static bool is_there(const struct blx__replica *replica, uint64_t id)
{
	const struct blx__group *group = replica->group;

	return id == blx__group_own_id(group) ||
	       (blx__peers_connected(blx__group_info(group)->peers, id) &&
		       blx__shards_is_open_at(replica->shards, id, replica->number));
}

static bool has_caught_up(const struct blx__replica *replica, uint64_t id)
{
	const struct blx__raft *raft = blx__group_raft(replica->group);
	uint64_t match = blx__raft_match(raft, id);

	return is_there(replica, id) && match >= blx__raft_conf_index(raft) &&
	       match + LAG_MAX >= blx__raft_committed(raft);
}

/* A far member is always some entries behind a busy leader. */
static bool keeps_up(const struct blx__replica *replica, uint64_t id)
{
	const struct blx__raft *raft = blx__group_raft(replica->group);

	return has_caught_up(replica, id) ||
	       (is_there(replica, id) && blx__raft_match(raft, id) >= blx__raft_conf_index(raft) &&
		       blx__commit_marks_reached(&replica->tend.marks, replica->group, id));
}

/* A learner may have dropped its replica and begun another. libraft does not believe that a log has
 * become shorter. */
static bool is_stuck(struct blx__replica *replica, struct blx__laggard *laggard, uint64_t id)
{
	const struct blx__group *group = replica->group;
	uint64_t match = blx__raft_match(blx__group_raft(group), id);
	uint64_t now = blx__group_now_ns(group);

	if (laggard->id != id || laggard->match != match ||
		blx__raft_offered(blx__group_raft(group), id) != 0 || !is_there(replica, id)) {
		*laggard = (struct blx__laggard){.id = id, .match = match, .match_ns = now};
	}
	return now - laggard->match_ns > STUCK_TIMEOUTS * blx__shards_timeout_ns(replica->shards);
}

/* Takes a step towards a vote for the member. Returns whether it has begun a change. */
static bool bring_in(struct blx__replica *replica, uint64_t id)
{
	const struct blx__member *member = blx__group_member(replica->group, id);

	/* The map may want a removed member, for the sake of a recovery (plan/groups.c). */
	if (blx__group_member(replica->shards->system, id) == NULL) {
		return false;
	}
	if (member == NULL) {
		replica->tend.learner.id = 0;
		return is_there(replica, id) && change(replica, BLX__CHANGE_ADD_KNOWN, id);
	}
	if (member->role == BLX__SPARE) {
		return change(replica, BLX__CHANGE_LEARN, id);
	}
	if (member->role == BLX__VOTER) {
		return false;
	}
	if (keeps_up(replica, id)) {
		return change(replica, BLX__CHANGE_PROMOTE, id);
	}
	return is_stuck(replica, &replica->tend.learner, id) &&
	       change(replica, BLX__CHANGE_REMOVE, id);
}

static bool is_listener(const struct blx__replica *replica, uint64_t id)
{
	return blx__shards_is_listener(replica->shards, id, replica->number);
}

/* Takes a step towards a replica on each member. Only one that lags is watched at a time. */
static void bring_in_listeners(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	const struct blx__members *all = blx__group_members(blx__group_system(group));
	uint64_t lagging = 0;
	unsigned i;

	for (i = 0; i < all->count; i++) {
		uint64_t id = all->list[i].id;
		const struct blx__member *member = blx__group_member(group, id);

		if (!is_listener(replica, id) || !is_there(replica, id)) {
			continue;
		}
		if (member == NULL || member->role == BLX__SPARE) {
			(void)change(replica,
				member == NULL ? BLX__CHANGE_ADD_KNOWN : BLX__CHANGE_LEARN, id);
			return;
		}
		if (member->role == BLX__LEARNER &&
			blx__raft_match(blx__group_raft(group), id) <
				blx__raft_committed(blx__group_raft(group)) &&
			(lagging == 0 || id == replica->tend.listener.id)) {
			lagging = id;
		}
	}
	if (lagging == 0) {
		replica->tend.listener.id = 0;
	} else if (is_stuck(replica, &replica->tend.listener, lagging)) {
		replica->tend.listener.id = 0;
		(void)change(replica, BLX__CHANGE_REMOVE, lagging);
	}
}

static bool transfer(struct blx__replica *replica, uint64_t id)
{
	struct blx__group *group = replica->group;
	uint64_t now = blx__group_now_ns(group);

	if (replica->tend.transfer_ns != 0 &&
		now - replica->tend.transfer_ns <
			TRANSFER_TIMEOUTS * blx__shards_timeout_ns(replica->shards)) {
		return false;
	}
	replica->tend.transfer_ns = now;
	blx__group_wake(group);
	return blx__changes_transfer_begin(group, id) == 0;
}

/* Returns a wanted voter that could lead at once, and if possible one with a sound disk. 0: none.
 */
static uint64_t successor(struct blx__replica *replica, const struct blx__replicas *wanted)
{
	struct blx__group *group = replica->group;
	const struct blx__members *members = blx__group_members(group);
	uint64_t found = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->role == BLX__VOTER && member->id != blx__group_own_id(group) &&
			(wanted == NULL || blx__replicas_have(wanted, member->id)) &&
			has_caught_up(replica, member->id) &&
			(found == 0 || blx__disk_is_unfit(group, found))) {
			found = member->id;
		}
	}
	return found;
}

/* Returns whether the wanted members all vote, and a majority of them is there. */
static bool can_do_with(struct blx__replica *replica, const struct blx__replicas *wanted)
{
	const struct blx__members *members = blx__group_members(replica->group);
	unsigned there = 0;
	unsigned i;

	for (i = 0; i < wanted->count; i++) {
		const struct blx__member *member = blx__members_find(members, wanted->ids[i]);

		if (member == NULL || member->role != BLX__VOTER) {
			return false;
		}
		there += is_there(replica, member->id);
	}
	return 2 * there > wanted->count;
}

static bool take_vote(struct blx__replica *replica, uint64_t id)
{
	return change(
		replica, is_listener(replica, id) ? BLX__CHANGE_DEMOTE : BLX__CHANGE_REMOVE, id);
}

/* An absent voter adds nothing to a majority. So if it is leaving, its removal need not wait until
 * its successor has a copy of the data. */
static bool take_out_absent_leaver(struct blx__replica *replica, const struct blx__replicas *wanted)
{
	const struct blx__shards *shards = replica->shards;
	const struct blx__members *members = blx__group_members(replica->group);
	uint64_t absent = 0;
	unsigned there = 0;

	for (unsigned i = 0; shards->map->leavers_count > 0 && i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (members->list[i].role != BLX__VOTER) {
			continue;
		}
		if (blx__group_reaches(shards->system, id)) {
			there += is_there(replica, id);
		} else if (blx__shard_map_leaver(shards->map, id) != NULL &&
			   !blx__replicas_have(wanted, id)) {
			absent = id;
		}
	}
	return absent != 0 && 2 * there > blx__members_voters(members) &&
	       take_vote(replica, absent);
}

static bool reaches_all(const struct blx__replica *replica, const struct blx__replicas *set)
{
	unsigned i = 0;

	while (i < set->count && blx__group_reaches(replica->shards->system, set->ids[i])) {
		i++;
	}
	return i == set->count;
}

/* Hands over if this member is not wanted. Returns whether a transfer has begun. */
static bool give_way(struct blx__replica *replica, const struct blx__replicas *wanted)
{
	bool is_wanted = blx__replicas_have(wanted, blx__group_own_id(replica->group));
	uint64_t id = is_wanted ? 0 : successor(replica, wanted);

	return id != 0 && transfer(replica, id);
}

/* Removes a member that is not wanted: first those that are away, and this one last. */
static bool take_out(struct blx__replica *replica, const struct blx__replicas *wanted)
{
	const struct blx__members *members = blx__group_members(replica->group);
	uint64_t own = blx__group_own_id(replica->group);
	uint64_t voter = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (id == own || blx__replicas_have(wanted, id) ||
			(members->list[i].role != BLX__VOTER && is_listener(replica, id))) {
			continue;
		}
		if (members->list[i].role != BLX__VOTER) {
			return change(replica, BLX__CHANGE_REMOVE, id);
		}
		voter = voter == 0 || !is_there(replica, id) ? id : voter;
	}
	if (!can_do_with(replica, wanted)) {
		/* The successor may have the link that this member lacks. */
		return !reaches_all(replica, wanted) && give_way(replica, wanted);
	}
	return voter != 0 ? take_vote(replica, voter) : give_way(replica, wanted);
}

static void on_floor_raised(const struct blx__response *response, void *data, uint64_t tag)
{
	struct blx__replica *replica = data;

	(void)response;
	(void)tag;
	replica->tend.is_raising_floor = false;
}

/* Keeps later leaders from following a map that wants other voters (plan/leaving.h). */
static void raise_floor(struct blx__replica *replica, const struct blx__map_group *planned)
{
	struct blx__errand_opts opts = {.owner = replica->group,
		.group = replica->number,
		.here_only = true,
		.cb = on_floor_raised,
		.data = replica};
	struct blx__ledger_command command = {.verb = BLX__VERB_FLOOR, .id = planned->wanted_since};

	if (!replica->tend.is_raising_floor &&
		blx__group_inside(replica->group).holdings->map_floor < planned->wanted_since) {
		replica->tend.is_raising_floor = blx__errand_command(&opts, &command);
	}
}

/* Only for a leader that has committed an entry of its term, and so has each committed floor. */
static bool may_follow_map(const struct blx__replica *replica)
{
	const struct blx__shards *shards = replica->shards;
	const struct blx__raft *raft = blx__group_raft(replica->group);

	return blx__shards_map_is_current(shards) &&
	       blx__shard_map_has(shards->map, replica->number) &&
	       blx__raft_applied(raft) >= blx__raft_committed(raft) &&
	       shards->map->version >= blx__group_inside(replica->group).holdings->map_floor;
}

/* Moves leadership for the planner, unless the disks of a majority are full. Then only a full
 * member may be able to commit the deletes that free space (blx__disk_give_way()). The planner
 * cannot say that, because full members store no further map. */
static bool transfer_for_planner(struct blx__replica *replica, uint64_t id)
{
	char names[256];

	return id != 0 && !blx__disk_majority_is_full(replica->group, names, sizeof names) &&
	       transfer(replica, id);
}

/* Returns whether the voter has a newer map, or has this one and is to lead by it. These order the
 * members, so two whose maps are stuck never pass a group back and forth. */
static bool is_ahead(const struct blx__replica *replica, uint64_t id)
{
	const struct blx__shard_map *map = replica->shards->map;
	const struct blx__beat_heard *heard = blx__shards_heard(replica->shards, id);

	if (heard == NULL || map == NULL) {
		return heard != NULL && heard->map_version > 0;
	}
	return heard->map_version > map->version ||
	       (heard->map_version == map->version && map->groups[replica->number].leader == id);
}

/* The planner takes leadership from a member that does not follow group 0, such as one that has a
 * full disk or is cut from that group's leader. Its group could fail no service over, and end no
 * move. That member cannot get the map that names its successor, so it goes by the beats. */
static bool give_way_if_stalled(struct blx__replica *replica)
{
	const struct blx__shards *shards = replica->shards;
	struct blx__group *group = replica->group;
	const struct blx__members *members = blx__group_members(group);
	struct blx__replicas ahead = {0};

	if (blx__shards_map_is_current(shards) ||
		!(blx__disk_is_full(group, blx__group_own_id(group)) ||
			blx__currency_is_behind(blx__group_currency(shards->system)))) {
		return false;
	}
	for (unsigned i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->role == BLX__VOTER && is_ahead(replica, member->id) &&
			!blx__disk_is_full(group, member->id)) {
			blx__replicas_add(&ahead, member->id);
		}
	}
	return transfer_for_planner(replica, successor(replica, &ahead));
}

void blx__tend_tick(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	const struct blx__map_group *planned;
	const struct blx__member *leader;
	unsigned i;

	blx__commit_marks_tick(&replica->tend.marks, group);
	if (!blx__changes_may_start(group) || give_way_if_stalled(replica) ||
		!may_follow_map(replica)) {
		return;
	}
	planned = &replica->shards->map->groups[replica->number];
	raise_floor(replica, planned);
	if (take_out_absent_leaver(replica, &planned->wanted) ||
		take_out(replica, &planned->wanted)) {
		return;
	}
	for (i = 0; i < planned->wanted.count; i++) {
		if (bring_in(replica, planned->wanted.ids[i])) {
			return;
		}
	}
	leader = blx__group_member(group, planned->leader);
	if (leader != NULL && leader->id != blx__group_own_id(group) &&
		leader->role == BLX__VOTER && keeps_up(replica, leader->id) &&
		!blx__disk_is_unfit(group, leader->id) && !blx__disk_majority_is_slow(group) &&
		transfer_for_planner(replica, leader->id)) {
		return;
	}
	if (blx__shard_map_has_services(replica->shards->map, replica->number)) {
		bring_in_listeners(replica);
	}
}

static bool is_connected_peer(const struct blx__member *member, void *data)
{
	return blx__peers_connected(blx__group_info(data)->peers, member->id);
}

/* If the others are no majority, the group loses its leader with this member anyway. */
bool blx__tend_awaits_successor(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;

	if (blx__group_is_leader(group) && blx__group_has_contact(group)) {
		replica->tend.has_led_at_stop = true;
	} else if (blx__group_leader(group) != 0) {
		replica->tend.has_led_at_stop = false;
	}
	return replica->tend.has_led_at_stop && blx__group_is_running(group) &&
	       !blx__group_is_leader(group) &&
	       blx__members_majority(blx__group_members(group), is_connected_peer, group);
}

bool blx__tend_hand_over(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	uint64_t id;

	if (!blx__group_is_leader(group) || !blx__group_has_contact(group)) {
		return false;
	}
	if (blx__raft_transferring(blx__group_raft(group))) {
		return true;
	}
	id = successor(replica, NULL);
	blx__group_wake(group);
	return id != 0 && blx__changes_transfer_begin(group, id) == 0;
}
