/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/planner.h"

#include "cluster/group/membership/changes.h"
#include "cluster/group/membership/majority.h"
#include "cluster/group/version.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/machine/region/region.h"
#include "store/record/cluster/zone.h"
#include "store/request/target.h"

#include <string.h>

/* Ticks between two runs without a cause. */
#define PLAN_TICKS 3

/* The time between two changes of leaders because of their load, in election timeouts. */
#define WEIGH_TIMEOUTS 10

/* For this long after a request to remove it, a member gets no replica. */
#define LEAVING_NS (600 * BLX__NS_PER_S)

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
	size_t i;

	for (i = 0; i < BLX__LEAVING_MAX; i++) {
		if (shards->leaving[i].id == id &&
			now_of(shards) - shards->leaving[i].asked_ns < LEAVING_NS) {
			return true;
		}
	}
	return false;
}

static bool has_role(const struct blx__shards *shards, const struct blx__member *member)
{
	return member->role == BLX__VOTER ||
	       (member->role == BLX__LEARNER && shards->settings.has_learners);
}

/* A new leader gives each member its full time. */
static struct blx__holder_facts facts_of(
	const struct blx__shards *shards, const struct blx__member *member)
{
	uint64_t heard_ns = blx__peers_heard_ns(blx__group_info(shards->system)->peers, member->id);
	uint64_t since_ns = heard_ns > shards->leads_since_ns ? heard_ns : shards->leads_since_ns;
	struct blx__holder_facts facts = {.id = member->id,
		.may_hold = has_role(shards, member) && !is_leaving(shards, member->id),
		.is_demoted = !has_role(shards, member),
		.is_up = blx__group_reaches(shards->system, member->id),
		.lacks_scheduler = blx__peers_lacks_scheduler(
			blx__group_info(shards->system)->peers, member->id)};

	facts.is_lost = !facts.is_up && shards->settings.repair_after_ns != 0 &&
			now_of(shards) - since_ns >= shards->settings.repair_after_ns;
	return facts;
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
	/* Only a primary has shards: machine/region/region.h. */
	rv = blx__machine_is_primary(blx__group_machine(shards->system))
		     ? read_rules(inside.tree, all)
		     : 0;
	for (i = 0; i < members->count; i++) {
		all->members[i] = facts_of(shards, &members->list[i]);
	}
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

static void write_map(struct blx__shards *shards, const struct blx__shard_map *map)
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
		write_map(shards, map);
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

/* Returns whether the member has a replica of the group, or is to have one. */
static bool holds(const struct blx__shards *shards, unsigned group, uint64_t id)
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
		if (has_role(shards, member) || holds(shards, i, member->id)) {
			return true;
		}
	}
	return false;
}

static void note_leaving(struct blx__shards *shards, uint64_t id)
{
	size_t at = 0;
	size_t i;

	for (i = 0; i < BLX__LEAVING_MAX && shards->leaving[at].id != id; i++) {
		if (shards->leaving[i].id == id ||
			shards->leaving[i].asked_ns < shards->leaving[at].asked_ns) {
			at = i;
		}
	}
	shards->is_plan_due = shards->is_plan_due || !is_leaving(shards, id);
	shards->leaving[at].id = id;
	shards->leaving[at].asked_ns = now_of(shards);
}

static void forget_leaving(struct blx__shards *shards, uint64_t id)
{
	size_t i;

	for (i = 0; i < BLX__LEAVING_MAX; i++) {
		if (shards->leaving[i].id == id) {
			shards->leaving[i].id = 0;
			shards->leaving[i].asked_ns = 0;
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
		if (holds(shards, i, id)
				? runs || !works_without(shards, i, id)
				: shards->map->groups[i].is_founded && report->voters.count == 0) {
			return i;
		}
	}
	return 0;
}

/* Returns whether a map is on its way that may name the member as a founder. */
static bool is_map_coming(const struct blx__shards *shards)
{
	const struct blx__item *item = blx__ledger_get(
		blx__group_inside(shards->system).ledger, blx__ledger_key(BLX__LEDGER_MAP));

	return shards->is_planning || (item != NULL && item->hash != shards->map_hash);
}

bool blx__planner_needs(const struct blx__shards *shards, uint64_t id)
{
	return group_in_need(shards, id, false) != 0 || is_map_coming(shards);
}

bool blx__planner_may_remove(struct blx__shards *shards, struct blx__request *request)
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
	if (group == 0 && is_map_coming(shards)) {
		blx__group_defer(system, request);
		return false;
	}
	if (group == 0) {
		return true;
	}
	if (shards->reports[group].leader != 0 && !blx__majority_admits(system, request)) {
		forget_leaving(shards, id); /* no replica moves for a removal that is refused */
		return false;
	}
	note_leaving(shards, id);
	if (blx__request_left_ms(request) > request->timeout_ms / 8) {
		blx__group_defer(system, request);
	} else if (shards->reports[group].leader == 0) {
		forget_leaving(shards, id); /* the answer asks for its start, so it stays */
		blx__request_fail(request, BLX_ENOQUORUM,
			"group %u has no leader, and may need %s for a majority; start its members "
			"first, or, if they are lost, add --force and see \"blixard recover "
			"--help\"",
			group, name);
	} else {
		blx__request_fail(request, BLX_ECHANGING,
			"%s still has a replica of group %u, which is moving to another member; "
			"repeat the removal when it has moved",
			name, group);
	}
	return false;
}
