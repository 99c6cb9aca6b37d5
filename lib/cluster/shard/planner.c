/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/planner.h"

#include "cluster/group/io/disk.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/silences.h"
#include "cluster/group/version.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/removal_v5.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/region/region.h"
#include "store/record/cluster/settings.h"
#include "store/record/cluster/zone.h"

#include <string.h>

/* Ticks between two runs without a cause. */
#define PLAN_TICKS 3

/* The time between two changes of leaders because of their load, in election timeouts. */
#define WEIGH_TIMEOUTS 10

static uint64_t now_of(const struct blx__shards *shards)
{
	return blx__group_now_ns(shards->system);
}

static const struct blx__item *first_rule(struct blx__cursor *cursor, const struct blx__tree *tree)
{
	const struct blx__item *item = blx__cursor_seek(
		cursor, tree, (const uint8_t *)BLX__SHARDS_DIR, sizeof BLX__SHARDS_DIR);

	return blx__item_begins(item, BLX__SHARDS_DIR, sizeof BLX__SHARDS_DIR) ? item : NULL;
}

/* ---- the facts -------------------------------------------------------------------- */

/* A rule that cannot be read for lack of memory must not look removed. BLX_ENOMEM. */
static int read_rules(const struct blx__tree *tree, struct blx__planner_facts *all)
{
	struct blx__cursor cursor;
	const struct blx__item *item = first_rule(&cursor, tree);
	unsigned *count = &all->facts.rules_count;

	for (; blx__item_begins(item, BLX__SHARDS_DIR, sizeof BLX__SHARDS_DIR) &&
		*count < sizeof all->rules / sizeof all->rules[0];
		item = blx__cursor_next(&cursor)) {
		int rv = blx__shard_rule_key_is(blx__item_key(item), item->key_len)
				 ? blx__shard_rule_parse(blx__item_value(item), item->value_len,
					   &all->rules[*count], NULL)
				 : BLX_EINVAL;

		if (rv == BLX_ENOMEM) {
			return rv;
		}
		all->items[*count] = item;
		*count += rv == 0;
	}
	return 0;
}

/* Fills in where the members are, and how each group ranks them. BLX_ENOMEM. */
static int read_zones(const struct blx__shards *shards, const struct blx__members *members,
	struct blx__planner_facts *all)
{
	const struct blx__tree *tree = blx__group_inside(shards->system).tree;
	bool has_any = blx__preference_exists(tree);
	struct blx__preference preferences[BLX__GROUPS_MAX];
	char zone[BLX_NAME_SIZE];
	unsigned group;
	unsigned i;

	for (group = 1; has_any && group < BLX__GROUPS_MAX; group++) {
		preferences[group] = blx__preference_of(tree, group);
	}
	for (i = 0; i < members->count; i++) {
		struct blx__holder_facts *member = &all->members[i];

		if (blx__zone_of(tree, members->list[i].name, zone) != 0) {
			return BLX_ENOMEM;
		}
		member->zone = blx__shard_hash(zone, strlen(zone));
		member->region = blx__shard_hash(zone, blx__zone_region_len(zone));
		member->standing = blx__prefer_standing(&shards->leading.prefer, member->id);
		for (group = 1; has_any && group < BLX__GROUPS_MAX; group++) {
			const struct blx__preference *preference = &preferences[group];

			all->facts.groups.prefers[group] = preference->len > 0;
			member->ranks[group] = (uint8_t)blx__preference_rank(preference, zone);
		}
	}
	return 0;
}

static bool is_leaving(const struct blx__shards *shards, uint64_t id)
{
	if (blx__group_version(shards->system) < BLX__FORMAT_RETIRING) {
		return blx__removal_v5_is_leaving(shards, id);
	}
	return shards->map != NULL && blx__shard_map_leaver(shards->map, id) != NULL;
}

static bool has_role(const struct blx__shards *shards, const struct blx__member *member)
{
	return member->role == BLX__VOTER ||
	       (member->role == BLX__LEARNER && shards->settings.has_learners);
}

/* Returns whether the member's disk is full or slow, or was within leader.stable_after. So a disk
 * that fails again and again moves leadership only once. */
static bool note_full(struct blx__shards *shards, uint64_t id)
{
	bool is_full = blx__disk_is_unfit(shards->system, id);
	size_t oldest = 0;
	size_t i = 0;

	for (; i < BLX__MEMBERS_MAX && shards->full[i].id != 0 && shards->full[i].id != id; i++) {
		oldest = shards->full[i].seen_ns < shards->full[oldest].seen_ns ? i : oldest;
	}
	i = i < BLX__MEMBERS_MAX ? i : oldest;
	if (is_full) {
		shards->full[i].id = id;
		shards->full[i].seen_ns = now_of(shards);
	}
	return shards->full[i].id == id &&
	       now_of(shards) - shards->full[i].seen_ns <
		       blx__setting_of(
			       blx__group_inside(shards->system).tree, BLX__SETTING_STABLE_AFTER);
}

static struct blx__holder_facts facts_of(
	struct blx__shards *shards, const struct blx__member *member)
{
	struct blx__holder_facts facts = {.id = member->id,
		.may_hold = has_role(shards, member) && !is_leaving(shards, member->id),
		.is_demoted = !has_role(shards, member),
		.is_up = blx__group_reaches(shards->system, member->id),
		.is_full = note_full(shards, member->id),
		.is_behind = blx__leading_is_behind(shards, member->id),
		.lacks_scheduler = blx__peers_lacks_scheduler(
			blx__group_info(shards->system)->peers, member->id)};

	facts.is_lost =
		!facts.is_up && shards->settings.repair_after_ns != 0 &&
		blx__silence_ns(shards->system, member->id) >= shards->settings.repair_after_ns;
	return facts;
}

/* One voter has to stay. If all are leaving, that is the leader, which then takes over the groups
 * of demoted members. These could not schedule their services. */
static void keep_one_holder(const struct blx__shards *shards, struct blx__planner_facts *all)
{
	struct blx__holder_facts *leader = NULL;

	for (unsigned i = 0; i < all->facts.groups.members_count; i++) {
		if (all->members[i].may_hold) {
			return;
		}
		if (all->members[i].id == blx__group_leader(shards->system)) {
			leader = &all->members[i];
		}
	}
	if (leader != NULL) {
		leader->may_hold = !leader->is_demoted;
	}
}

struct blx__planner_facts *blx__planner_facts(struct blx__shards *shards)
{
	struct blx__machine_inside inside = blx__group_inside(shards->system);
	const struct blx__members *members = blx__group_committed(shards->system);
	struct blx__planner_facts *all = blx__malloc(sizeof *all);
	unsigned i;
	int rv;

	if (all == NULL) {
		return NULL;
	}
	all->facts = (struct blx__shards_facts){.rules = all->rules,
		.kept = inside.kept,
		.tree = inside.tree,
		.groups = {.members = all->members,
			.members_count = members->count,
			.reports = shards->reports,
			.replicas = shards->settings.replicas}};
	if (blx__group_version(shards->system) >= BLX__FORMAT_RETIRING) {
		all->facts.acks = shards->acks;
	}
	if (shards->map != NULL && shards->map->leavers_count > 0) {
		all->facts.now_ms = blx__group_time_ms(shards->system);
	}
	/* Only a primary has shards: machine/region/region.h. */
	rv = blx__machine_is_primary(blx__group_machine(shards->system))
		     ? read_rules(inside.tree, all)
		     : 0;
	for (i = 0; i < members->count; i++) {
		all->members[i] = facts_of(shards, &members->list[i]);
	}
	keep_one_holder(shards, all);
	if (rv != 0 || read_zones(shards, members, all) != 0) {
		blx__free(all);
		return NULL;
	}
	return all;
}

/* ---- a run ------------------------------------------------------------------------ */

static void on_written(const struct blx__response *response, void *data, uint64_t tag)
{
	struct blx__shards *shards = data;

	(void)tag;
	shards->is_planning = false;
	shards->is_plan_due = response->code == 0;
	if (response->code != 0 && blx__group_is_running(shards->system)) {
		shards->doubt_index = blx__raft_last(blx__group_raft(shards->system));
	}
}

static bool is_same(struct blx__shard_map *next, const struct blx__item *now)
{
	struct blx__buf bytes;
	bool is;

	if (now == NULL) {
		return next->count == 0;
	}
	blx__buf_init(&bytes);
	next->version--;
	blx__shard_map_put(&bytes, next);
	next->version++;
	is = !blx__buf_ok(&bytes) ||
	     (bytes.len == now->value_len &&
		     memcmp(bytes.data, blx__item_value(now), bytes.len) == 0);
	blx__buf_finish(&bytes);
	return is;
}

void blx__planner_write(struct blx__shards *shards, const struct blx__shard_map *map)
{
	struct blx__errand_opts opts = {
		.owner = shards->system, .here_only = true, .cb = on_written, .data = shards};
	struct blx__buf bytes;

	PRE(!shards->is_planning); /* each map follows from the one before */

	blx__buf_init(&bytes);
	blx__shard_map_put(&bytes, map);
	shards->is_planning =
		blx__buf_ok(&bytes) &&
		blx__errand_command(&opts, &(struct blx__ledger_command){.verb = BLX__VERB_MAP,
						   .bytes = {bytes.data, bytes.len}});
	blx__buf_finish(&bytes);
}

static void run(struct blx__shards *shards)
{
	const struct blx__tree *ledger = blx__group_inside(shards->system).ledger;
	BLX__CLEANUP_FREE struct blx__planner_facts *all = blx__planner_facts(shards);
	BLX__CLEANUP_FREE struct blx__shard_map *map = blx__malloc(sizeof *map);
	uint64_t now = now_of(shards);

	if (all == NULL || map == NULL) {
		return;
	}
	all->facts.groups.may_weigh =
		now - shards->weighed_ns >= WEIGH_TIMEOUTS * blx__shards_timeout_ns(shards);
	if (all->facts.groups.may_weigh) {
		shards->weighed_ns = now;
	}
	blx__ledger_map(ledger, map);
	blx__plan_shards(&all->facts, map);
	if (!is_same(map, blx__ledger_get(ledger, blx__ledger_key(BLX__LEDGER_MAP)))) {
		blx__planner_write(shards, map);
	}
}

void blx__planner_poll(struct blx__shards *shards)
{
	struct blx__group *system = shards->system;

	/* The members of a change that is not committed may stay what they were. */
	if (!shards->is_plan_due || shards->is_planning || shards->leads_since_ns == 0 ||
		!blx__group_leads(system) || !blx__changes_are_committed(system) ||
		blx__group_version(system) < BLX__FORMAT_GROUPS) {
		return;
	}
	shards->is_plan_due = false;
	run(shards);
}

void blx__planner_tick(struct blx__shards *shards)
{
	struct blx__cursor cursor;

	if (!blx__group_is_leader(shards->system)) {
		shards->leads_since_ns = 0;
		return;
	}
	if (shards->leads_since_ns == 0) {
		shards->leads_since_ns = now_of(shards);
		shards->weighed_ns = shards->leads_since_ns;
	}
	if (shards->map != NULL
			? shards->ticks % PLAN_TICKS == 0
			: first_rule(&cursor, blx__group_inside(shards->system).tree) != NULL) {
		shards->is_plan_due = true;
	}
	blx__planner_poll(shards);
}

/* ---- members ---------------------------------------------------------------------- */

bool blx__planner_holds(const struct blx__shards *shards, unsigned group, uint64_t id)
{
	return shards->map != NULL && blx__shard_map_has(shards->map, group) &&
	       (blx__replicas_have(&shards->map->groups[group].wanted, id) ||
		       blx__group_report_has(&shards->reports[group], id));
}

bool blx__planner_may_hold(const struct blx__shards *shards, const char *name)
{
	const struct blx__member *member =
		blx__members_find_name(blx__group_members(shards->system), name);
	unsigned i;

	for (i = 1; member != NULL && i < BLX__GROUPS_MAX; i++) {
		if (has_role(shards, member) || blx__planner_holds(shards, i, member->id)) {
			return true;
		}
	}
	return false;
}

bool blx__planner_is_map_pending(const struct blx__shards *shards)
{
	const struct blx__item *item = blx__ledger_get(
		blx__group_inside(shards->system).ledger, blx__ledger_key(BLX__LEDGER_MAP));
	struct blx__raft *raft = blx__group_raft(shards->system);
	uint64_t applied = blx__raft_applied(raft);

	return shards->is_planning || (item != NULL && item->hash != shards->map_hash) ||
	       applied < blx__raft_committed(raft) ||
	       (applied < shards->doubt_index && applied < blx__raft_last(raft));
}
