/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/beat.h"

#include "cluster/group/membership/changes.h"
#include "cluster/group/sleep.h"
#include "cluster/group/stats.h"
#include "cluster/shard/calm.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "core/base/time.h"

#include <string.h>

/* Ticks from one beat to the next, and without a write before a leader sleeps. */
#define BEAT_TICKS 3
#define IDLE_TICKS 3

/* The load of a group is the mean over this time. */
#define LOAD_NS (5 * BLX__NS_PER_S)

static uint64_t now_of(const struct blx__shards *shards)
{
	return blx__group_now_ns(shards->system);
}

/* Returns the time after which a beat is overdue. */
static uint64_t patience_ns(const struct blx__shards *shards)
{
	return (2 * BEAT_TICKS + 3) * (uint64_t)blx__group_info(shards->system)->opts.heartbeat_ms *
	       BLX__NS_PER_MS / 2;
}

/* ---- reports -------------------------------------------------------------------- */

static uint64_t count_of(const struct blx__tree *ledger, enum blx__ledger_kind kind)
{
	struct blx__ledger_key key = blx__ledger_key(kind);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, ledger, key);
	uint64_t count = 0;

	for (; item != NULL; item = blx__ledger_next(&cursor, key)) {
		count++;
	}
	return count;
}

/* Until a demotion or a removal is committed, a crash can undo it, and the group then needs that
 * voter for a majority. */
static void add_former_voters(
	struct blx__group_report *report, const struct blx__members *committed)
{
	for (unsigned i = 0; i < committed->count; i++) {
		const struct blx__member *member = &committed->list[i];

		if (member->role == BLX__VOTER && !blx__group_report_has(report, member->id)) {
			blx__replicas_add(&report->others, member->id);
		}
	}
}

struct blx__group_report blx__beat_report(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	const struct blx__members *members = blx__group_members(group);
	struct blx__machine_inside inside = blx__group_inside(group);
	struct blx__group_report report = {.leader = blx__group_own_id(group),
		.term = blx__group_term(group),
		.commit = blx__raft_committed(blx__group_raft(group)),
		.revision = inside.meta->revision,
		.keys = blx__tree_count(inside.tree),
		.bytes = blx__tree_bytes(inside.tree),
		.done = inside.holdings->done,
		.map_floor = inside.holdings->map_floor,
		.is_purging = inside.holdings->is_dirty};
	unsigned i;

	if (blx__group_is_system(group)) {
		return report; /* every member has its configuration */
	}
	report.load = replica->load;
	report.prepared = count_of(inside.ledger, BLX__LEDGER_PREPARED);
	report.locks = count_of(inside.ledger, BLX__LEDGER_LOCK);
	report.is_asleep = blx__group_is_asleep(group);
	report.is_settled = blx__changes_are_settled(group);
	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		/* Raft completes a promotion that has begun, whatever the map says by then. */
		bool is_promoted = !report.is_settled && member->id == replica->tend.promotee;

		if (member->role == BLX__VOTER) {
			blx__replicas_add(&report.voters, member->id);
		} else if (is_promoted ||
			   !blx__shards_is_listener(replica->shards, member->id, replica->number)) {
			blx__replicas_add(&report.others, member->id);
		}
	}
	add_former_voters(&report, blx__group_committed(group));
	return report;
}

/* Returns whether the news concerns deciders or requests that wait. */
static bool take_report(
	struct blx__shards *shards, unsigned number, const struct blx__group_report *report)
{
	struct blx__group_report *known = &shards->reports[number];
	bool is_news = known->leader != report->leader || known->done != report->done ||
		       known->map_floor != report->map_floor ||
		       known->is_settled != report->is_settled ||
		       !blx__replicas_equal(&known->voters, &report->voters);

	if (known->leader != 0 && report->term < known->term) {
		return false; /* of a leader that does not know yet that it is deposed */
	}
	if (!blx__group_report_equal(known, report)) {
		blx__calm_end(shards);
	}
	*known = *report;
	blx__group_ack_update(&shards->acks[number], report);
	shards->reported_ns[number] = now_of(shards);
	shards->is_plan_due = shards->is_plan_due || is_news;
	return is_news;
}

static void forget_leader(struct blx__shards *shards, unsigned number, uint64_t id)
{
	if (shards->reports[number].leader == id) {
		shards->reports[number].leader = 0;
		blx__calm_end(shards);
	}
}

static void on_beat_post(struct blx__post *post)
{
	struct blx__shards *shards = post->data;
	struct blx__group *system = shards->system;
	struct blx__beat_head head = {.version = shards->map != NULL ? shards->map->version : 0,
		.time_ms = (uint64_t)blx__group_latest_ms(system)};
	const struct blx__members *members;
	struct blx__buf beat;
	bool has_news = blx__group_is_leader(system);
	unsigned i;

	if (blx__group_is_ending(system)) {
		return;
	}
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		bool runs = blx__shards_replica(shards, i) != NULL;

		head.open[i / 8] |=
			(uint8_t)((runs && !blx__group_info(system)->stopping) << i % 8);
		has_news = has_news || runs;
	}
	blx__buf_init(&beat);
	blx__beat_head_put(&beat, &head);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (shards->reports[i].leader == blx__group_own_id(system)) {
			blx__beat_report_put(&beat, i, &shards->reports[i]);
		}
	}
	members = blx__group_members(system);
	for (i = 0; has_news && blx__buf_ok(&beat) && i < members->count; i++) {
		if (members->list[i].id != blx__group_own_id(system)) {
			shards->counters.beats +=
				blx__peers_send(blx__group_info(system)->peers, members->list[i].id,
					BLX__KIND_BEAT, beat.data, beat.len) == 0;
		}
	}
	blx__buf_finish(&beat);
}

void blx__beat_init(struct blx__shards *shards)
{
	blx__post_init(&shards->beat_post, on_beat_post, shards);
}

void blx__beat_soon(struct blx__shards *shards)
{
	blx__env_post(blx__group_env(shards->system), &shards->beat_post);
}

/* Brings the report of a group that this member leads, or has led, up to date. */
static void report_own(struct blx__replica *replica)
{
	struct blx__shards *shards = replica->shards;
	struct blx__group *group = replica->group;
	struct blx__group_report report;

	if (blx__group_is_leader(group)) {
		report = blx__beat_report(replica);
		if (take_report(shards, replica->number, &report)) {
			blx__beat_soon(shards);
		}
	} else if (shards->reports[replica->number].leader == blx__group_own_id(group)) {
		/* A calm leader renews its own report rarely. The election has its time from now.
		 */
		shards->reported_ns[replica->number] = now_of(shards);
		forget_leader(shards, replica->number, blx__group_own_id(group));
		blx__beat_soon(shards);
	}
}

void blx__beat_poll(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	const struct blx__group_report *known = &replica->shards->reports[replica->number];
	bool leads = blx__group_is_leader(group);

	if (leads != (known->leader == blx__group_own_id(group)) ||
		(leads && known->done != blx__group_inside(group).holdings->done)) {
		report_own(replica);
	}
}

/* ---- sleep ---------------------------------------------------------------------- */

static void tick_leader(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	bool was_asleep = replica->shards->reports[replica->number].is_asleep;
	bool is_asleep = blx__group_is_asleep(group);

	if (replica->last_seen != blx__raft_last(blx__group_raft(group)) ||
		(was_asleep && !is_asleep)) {
		replica->last_seen = blx__raft_last(blx__group_raft(group));
		replica->idle_ticks = 0;
	}
	if (is_asleep && !blx__group_has_contact(group)) {
		blx__group_wake(group);
	} else if (!is_asleep && replica->idle_ticks++ >= IDLE_TICKS &&
		   blx__group_lead_asleep(group)) {
		blx__beat_soon(replica->shards);
	}
}

static void measure_load(struct blx__replica *replica, uint64_t now)
{
	uint64_t commands = blx__group_counters(replica->group)->applied_commands;

	if (now - replica->load_ns >= LOAD_NS) {
		replica->load = (commands - replica->load_commands) * BLX__NS_PER_S /
				(now - replica->load_ns);
		replica->load_commands = commands;
		replica->load_ns = now;
	}
}

static void tick_replica(struct blx__replica *replica, uint64_t now)
{
	struct blx__group *group = replica->group;

	if (!blx__group_is_system(group) && blx__group_is_leader(group)) {
		tick_leader(replica);
	} else if (!blx__group_is_system(group) &&
		   blx__group_silence_ns(group, now) > patience_ns(replica->shards)) {
		blx__group_wake(group);
	}
	blx__group_raise_latest(
		replica->shards->system, (uint64_t)blx__group_inside(group).meta->time_ms);
	measure_load(replica, now);
	report_own(replica);
}

void blx__beat_tick_groups(struct blx__shards *shards)
{
	uint64_t now = now_of(shards);
	uint64_t late_ns = 2 * patience_ns(shards);
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL) {
			tick_replica(replica, now);
		}
		if (shards->reported_ns[i] == 0 && shards->map != NULL &&
			blx__shard_map_has(shards->map, i)) {
			shards->reported_ns[i] = now;
		}
		if (shards->reported_ns[i] + late_ns < now) {
			shards->reports[i].leader = 0;
		}
	}
}

void blx__beat_tick(struct blx__shards *shards)
{
	/* At once, so that it shares a write with the heartbeat or its answer. */
	if (shards->ticks % BEAT_TICKS == 0 && !shards->beat_post.queued) {
		on_beat_post(&shards->beat_post);
	}
}

bool blx__beat_note_overdue(struct blx__shards *shards)
{
	uint64_t now = now_of(shards);
	bool has_changed = false;
	size_t i;

	for (i = 0; i < BLX__MEMBERS_MAX && shards->heard[i].id != 0; i++) {
		bool is_overdue = now - shards->heard[i].heard_ns > patience_ns(shards);

		has_changed = has_changed || is_overdue != shards->heard[i].is_overdue;
		shards->heard[i].is_overdue = is_overdue;
	}
	return has_changed;
}

/* ---- beats of other members ------------------------------------------------------ */

/* Lets the replica follow what a leader reports. Returns whether it sleeps on that. */
static bool follow(struct blx__replica *replica, const struct blx__group_report *report)
{
	struct blx__group *group = replica->group;
	uint64_t term = blx__group_term(group);
	bool is_own_sleeping_leader = report->is_asleep && report->term == term &&
				      !blx__group_is_leader(group) &&
				      (blx__group_report_has(report, blx__group_own_id(group)) ||
					      blx__shards_is_listener(replica->shards,
						      blx__group_own_id(group), replica->number));

	if (is_own_sleeping_leader) {
		return blx__group_follow_asleep(group, report->leader, report->commit);
	}
	if (report->term >= term) {
		blx__group_wake(group);
	}
	return false;
}

/* The short way for a report that says nothing new to a calm member. Returns false for others. */
static bool follow_calmly(struct blx__shards *shards, unsigned number,
	const struct blx__group_report *report, uint64_t now)
{
	struct blx__replica *replica = shards->replicas[number];

	if (!blx__calm_holds(shards) || !shards->follows_asleep[number] || replica == NULL ||
		!blx__group_report_equal(&shards->reports[number], report)) {
		return false;
	}
	shards->reported_ns[number] = now;
	blx__group_hear_asleep(replica->group, now);
	return true;
}

/* Returns the member's place. That of a removed member is used again. NULL: all are in use. */
static struct blx__beat_heard *heard_of(struct blx__shards *shards, uint64_t id)
{
	const struct blx__members *members = blx__group_members(shards->system);
	size_t i;

	for (i = 0; i < BLX__MEMBERS_MAX; i++) {
		if (shards->heard[i].id == id || shards->heard[i].id == 0) {
			return &shards->heard[i];
		}
	}
	for (i = 0; i < BLX__MEMBERS_MAX; i++) {
		if (blx__members_find(members, shards->heard[i].id) == NULL) {
			return &shards->heard[i];
		}
	}
	return NULL;
}

/* A member that may not hold replicas must not draw requests, or steer the deciders. It is
 * believed only while the map or the last report gives it a replica. */
static bool may_lead(const struct blx__shards *shards, unsigned number, uint64_t id)
{
	const struct blx__member *member = blx__group_member(shards->system, id);

	if (number == BLX__SYSTEM_GROUP) {
		return id == blx__group_info(shards->system)->leader;
	}
	return member != NULL &&
	       (member->role == BLX__VOTER || shards->settings.has_learners ||
		       blx__group_report_has(&shards->reports[number], id) ||
		       (shards->map != NULL &&
			       blx__replicas_have(&shards->map->groups[number].wanted, id)));
}

static bool hear_reports(struct blx__shards *shards, uint64_t from, struct blx__reader *reader)
{
	bool is_listed[BLX__GROUPS_MAX] = {false};
	bool has_news = false;
	uint64_t now = now_of(shards);
	struct blx__group_report report;
	unsigned number;
	unsigned i;

	while (blx__beat_report_get(reader, &number, &report)) {
		if (!may_lead(shards, number, from)) {
			continue;
		}
		report.leader = from;
		is_listed[number] = true;
		if (follow_calmly(shards, number, &report, now)) {
			continue;
		}
		has_news = take_report(shards, number, &report) || has_news;
		shards->follows_asleep[number] = number != BLX__SYSTEM_GROUP &&
						 blx__shards_replica(shards, number) != NULL &&
						 follow(shards->replicas[number], &report);
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (!is_listed[i]) {
			forget_leader(shards, i, from);
		}
	}
	return has_news;
}

/* Keeps the replica awake for some ticks, so that a leader sends heartbeats. */
static void rouse(struct blx__replica *replica)
{
	blx__group_wake(replica->group);
	replica->idle_ticks = 0;
}

/* What was sent before the member had opened its replica is lost: the offer of a snapshot, and the
 * heartbeats that would have shown that a rebuild has emptied its log. */
static void take_open(
	struct blx__shards *shards, struct blx__beat_heard *heard, const uint8_t *open)
{
	unsigned i;

	if (memcmp(heard->open, open, sizeof heard->open) == 0) {
		return;
	}
	blx__calm_end(shards);
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = blx__shards_replica(shards, i);

		if (((open[i / 8] & ~heard->open[i / 8]) >> i % 8 & 1) != 0 && replica != NULL &&
			blx__group_member(replica->group, heard->id) != NULL) {
			blx__group_offer_again(replica->group, heard->id);
			rouse(replica);
		}
	}
	memcpy(heard->open, open, sizeof heard->open);
}

void blx__beat_hear(struct blx__shards *shards, uint64_t from, struct blx__reader *reader)
{
	struct blx__beat_heard *heard = heard_of(shards, from);
	const struct blx__member *member = blx__group_member(shards->system, from);
	struct blx__beat_head head;

	if (!blx__beat_head_get(reader, &head) || heard == NULL) {
		return;
	}
	heard->id = from;
	heard->heard_ns = now_of(shards);
	heard->map_version = head.version;
	take_open(shards, heard, head.open);
	if (head.version > shards->newest_version && member != NULL && member->role == BLX__VOTER) {
		shards->newest_version = head.version;
	}
	if (member != NULL && (member->role == BLX__VOTER || shards->settings.has_learners)) {
		blx__group_raise_latest(shards->system, head.time_ms);
	}
	if (hear_reports(shards, from, reader)) {
		shards->wake_waiting(shards->replicas[BLX__SYSTEM_GROUP]);
	}
}

void blx__beat_on_link(struct blx__shards *shards, uint64_t id, bool connected)
{
	unsigned i;

	for (i = 0; !connected && i < BLX__MEMBERS_MAX; i++) {
		if (shards->heard[i].id == id) {
			memset(shards->heard[i].open, 0, sizeof shards->heard[i].open);
		}
	}
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = blx__shards_replica(shards, i);

		if (!connected) {
			forget_leader(shards, i, id);
		}
		if (replica != NULL && blx__group_member(replica->group, id) != NULL) {
			rouse(replica);
		}
	}
	if (connected) {
		blx__beat_soon(shards);
	}
}
