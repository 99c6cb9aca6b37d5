/* SPDX-License-Identifier: Apache-2.0 */
/* The JSON is described in docs/schema/shard-status.json. */
#include "cluster/shard/status.h"

#include "cluster/group/contact.h"
#include "cluster/shard/beat.h"
#include "cluster/shard/run.h"
#include "cluster/shard/status_locked.h"
#include "cluster/shard/status_text.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/request/locate.h"

#include <stdio.h>
#include <string.h>

/* Takes the value. Without memory the list becomes NULL, and json_pack() fails for it. */
static void append(json_t **list, json_t *value)
{
	if (json_array_append_new(*list, value) != 0) {
		json_decref(*list);
		*list = NULL;
	}
}

static json_t *name_json(const struct blx__shards *shards, uint64_t id)
{
	char name[BLX__NAME_LEN_MAX + 32];

	return id != 0 ? json_string(blx__group_member_name(shards->system, id, name, sizeof name))
		       : json_null();
}

static json_t *path_json(const struct blx__prefix *prefix)
{
	char path[BLX__PATH_TEXT_SIZE];

	(void)blx__path_format(prefix->key, prefix->len, path);
	return blx__status_string(path);
}

/* ---- prefixes --------------------------------------------------------------------- */

static json_t *numbers_json(const struct blx__shard_rule *rule)
{
	json_t *list = json_array();
	unsigned i;

	for (i = 0; rule != NULL && i < BLX__GROUPS_MAX; i++) {
		if (rule->groups[i]) {
			append(&list, json_integer(i));
		}
	}
	return list;
}

static json_t *pinned_json(const struct blx__shard_rule *rule)
{
	json_t *list = json_array();
	unsigned i;

	for (i = 0; rule != NULL && i < rule->prefix.slots; i++) {
		if (rule->pinned[i] != 0) {
			append(&list,
				json_pack("{s:i, s:i}", "slot", (int)i, "group", rule->pinned[i]));
		}
	}
	return list;
}

/* Either rule or shard may be NULL. */
static json_t *prefix_json(const struct blx__shards_look *look, const struct blx__shard_rule *rule,
	const struct blx__map_shard *shard)
{
	const struct blx__prefix *prefix = rule != NULL ? &rule->prefix : &shard->prefix;
	char name[BLX__PATH_TEXT_SIZE];
	json_t *owners = json_array();
	unsigned i;

	for (i = 0; shard != NULL && i < prefix->slots; i++) {
		append(&owners, json_integer(shard->owners[i]));
	}
	return json_pack("{s:o, s:o, s:i, s:o, s:o, s:o}", "name",
		rule != NULL ? blx__status_string(blx__status_rule_name(look->all, rule, name))
			     : json_null(),
		"prefix", path_json(prefix), "slots", prefix->slots, "groups", numbers_json(rule),
		"pinned", pinned_json(rule), "owners", owners);
}

/* The prefixes of the map come first, then the rules that are not in it. */
static json_t *rules_json(const struct blx__shards_look *look)
{
	const struct blx__shards_facts *facts = &look->all->facts;
	bool is_listed[sizeof look->all->rules / sizeof look->all->rules[0]] = {false};
	json_t *list = json_array();
	unsigned i;

	for (i = 0; i < look->map->count; i++) {
		const struct blx__map_shard *shard = &look->map->shards[i];
		const struct blx__shard_rule *rule = blx__shards_rule_of(facts, &shard->prefix);

		append(&list, prefix_json(look, rule, shard));
		if (rule != NULL) {
			is_listed[rule - facts->rules] = true;
		}
	}
	for (i = 0; i < facts->rules_count; i++) {
		if (!is_listed[i]) {
			append(&list, prefix_json(look, &facts->rules[i], NULL));
		}
	}
	return list;
}

static json_t *move_json(const struct blx__slot_move *move)
{
	json_t *slots;
	unsigned i;

	if (move->id == 0) {
		return json_null();
	}
	slots = json_array();
	for (i = 0; i < move->slice.prefix.slots; i++) {
		if (blx__slots_have(&move->slice.slots, i)) {
			append(&slots, json_integer(i));
		}
	}
	return json_pack("{s:o, s:i, s:i, s:o}", "prefix", path_json(&move->slice.prefix), "from",
		move->from, "to", move->to, "slots", slots);
}

/* ---- groups ----------------------------------------------------------------------- */

unsigned blx__shards_slots_of(const struct blx__shards *shards, unsigned group)
{
	unsigned count = 0;
	unsigned slot;
	unsigned i;

	for (i = 0; shards->map != NULL && i < shards->map->count; i++) {
		for (slot = 0; slot < shards->map->shards[i].prefix.slots; slot++) {
			count += shards->map->shards[i].owners[slot] == group;
		}
	}
	return count;
}

/* The set is that of the group. The system group has the members of the cluster instead. */
static json_t *members_json(const struct blx__shards *shards, unsigned group,
	const struct blx__replicas *set, bool are_voters)
{
	const struct blx__members *members = blx__group_members(shards->system);
	json_t *list = json_array();
	unsigned i;

	for (i = 0; group != BLX__SYSTEM_GROUP && i < set->count; i++) {
		append(&list, name_json(shards, set->ids[i]));
	}
	for (i = 0; group == BLX__SYSTEM_GROUP && i < members->count; i++) {
		if ((members->list[i].role == BLX__VOTER) == are_voters) {
			append(&list, name_json(shards, members->list[i].id));
		}
	}
	return list;
}

/* The size of a group says something about values that the subject may not read. */
static json_t *size_json(const struct blx__shards_look *look, uint64_t size)
{
	return look->is_admin ? json_integer((json_int_t)size) : json_null();
}

static json_t *group_json(const struct blx__shards_look *look, unsigned group)
{
	const struct blx__shards *shards = look->shards;
	const struct blx__group_report *report = &look->reports[group];
	json_t *root = json_pack(
		"{s:i, s:i, s:o, s:o, s:o, s:o, s:I, s:I, s:o, s:o, s:I, s:b, s:I, s:I}", "group",
		(int)group, "slots", (int)blx__shards_slots_of(shards, group), "leader",
		name_json(shards, report->leader), "voters",
		members_json(shards, group, &report->voters, true), "learners",
		members_json(shards, group, &report->others, false), "wanted",
		members_json(shards, group, &look->map->groups[group].wanted, true), "term",
		(json_int_t)report->term, "revision", (json_int_t)report->revision, "keys",
		size_json(look, report->keys), "bytes", size_json(look, report->bytes), "load",
		(json_int_t)report->load, "asleep", report->is_asleep && report->leader != 0,
		"prepared", (json_int_t)report->prepared, "locks", (json_int_t)report->locks);

	if (root != NULL && blx__leading_explain(shards, group, root) != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

static json_t *groups_json(const struct blx__shards_look *look)
{
	json_t *list = json_array();
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(look->map, i)) {
			append(&list, group_json(look, i));
		}
	}
	return list;
}

/* ---- the whole -------------------------------------------------------------------- */

struct findings {
	const struct blx__shards_look *look;
	json_t *pending;
	json_t *warnings;
	bool has_planning;
};

static void on_pending(const struct blx__pending *pending, void *data)
{
	struct findings *findings = data;

	if (pending->reason == BLX__PENDING_PLANNING) {
		if (findings->has_planning) {
			return;
		}
		findings->has_planning = true;
	}
	append(blx__pending_is_warning(pending) ? &findings->warnings : &findings->pending,
		blx__pending_json(findings->look, pending));
}

/* A rebuilt member stays a voter, and opens its emptied replicas only after it has caught up in the
 * system group. No report shows that, so a member can tell it only of itself. */
static bool is_refilling(const struct blx__shards_look *look, unsigned group)
{
	const struct blx__shards *shards = look->shards;
	const struct blx__replica *replica = blx__shards_replica(shards, group);
	uint64_t own = blx__group_own_id(shards->system);

	return shards->remains[group].floor.index != 0 &&
	       (blx__replicas_have(&look->reports[group].voters, own) ||
		       blx__shards_is_listener(shards, own, group)) &&
	       (replica == NULL || !blx__group_info(replica->group)->caught_up ||
		       blx__group_is_below_floor(replica->group));
}

static void find_refills(struct findings *findings)
{
	struct blx__pending pending = {.reason = BLX__PENDING_REPLICAS,
		.member = blx__group_own_id(findings->look->shards->system)};

	for (pending.group = 1; pending.group < BLX__GROUPS_MAX; pending.group++) {
		if (is_refilling(findings->look, pending.group)) {
			on_pending(&pending, findings);
		}
	}
}

static json_t *status_json(const struct blx__shards_look *look)
{
	struct findings findings = {
		.look = look, .pending = json_array(), .warnings = json_array()};

	blx__plan_pending(&look->all->facts, look->map, on_pending, &findings);
	find_refills(&findings);
	return json_pack("{s:s, s:I, s:b, s:o, s:o, s:o, s:o, s:o, s:o}", "member",
		blx__group_own_name(look->shards->system), "map_version",
		(json_int_t)look->map->version, "settled", json_array_size(findings.pending) == 0,
		"pending", findings.pending, "warnings", findings.warnings, "move",
		move_json(&look->map->move), "rules", rules_json(look), "groups", groups_json(look),
		"locked", blx__locked_json(look));
}

static bool is_for_admin(const struct blx__shards *shards, const struct blx__request *request)
{
	return blx__machine_is_admin(blx__group_machine(shards->system), &request->subject);
}

/* Returns false if out of memory. Free all and map in any case. */
static bool look_begin(struct blx__shards *shards, struct blx__shards_look *look)
{
	struct blx__group_report *system = &look->reports[BLX__SYSTEM_GROUP];

	/* A caller who has just changed a setting must see what is pending because of it. */
	blx__shards_read_settings(shards);
	look->shards = shards;
	look->all = blx__planner_facts(shards);
	look->map = blx__calloc(1, sizeof *look->map);
	if (look->all == NULL || look->map == NULL) {
		return false;
	}
	blx__ledger_map(blx__group_inside(shards->system).ledger, look->map);
	/* A cluster without shards has no beats, but every member has the system group. */
	memcpy(look->reports, shards->reports, sizeof look->reports);
	*system = blx__beat_report(shards->replicas[BLX__SYSTEM_GROUP]);
	system->leader = blx__group_leader(shards->system);
	system->load = shards->replicas[BLX__SYSTEM_GROUP]->load;
	look->all->facts.groups.reports = look->reports;
	return true;
}

void blx__shards_answer_status(struct blx__shards *shards, struct blx__request *request)
{
	BLX__CLEANUP_FREE struct blx__shards_look *look = blx__calloc(1, sizeof *look);
	BLX__CLEANUP_FREE char *text = NULL;
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);

	(void)blx__fresh_get(&reader);
	if (!blx__reader_done(&reader)) {
		blx__request_fail(request, BLX_EPROTO, "malformed request for the shards");
		return;
	}
	if (look != NULL && look_begin(shards, look)) {
		json_t *root;

		look->is_admin = is_for_admin(shards, request);
		root = status_json(look);
		text = blx__json_text(root, JSON_COMPACT);
		json_decref(root);
	}
	if (look != NULL) {
		blx__free(look->all);
		blx__free(look->map);
	}
	blx__request_finish_text(request, text);
}

static uint64_t leader_of(const struct blx__shards *shards, unsigned group)
{
	return group == BLX__SYSTEM_GROUP ? blx__group_leader(shards->system)
					  : shards->reports[group].leader;
}

static struct blx__location location_of(
	const struct blx__shards *shards, const struct blx__get *get)
{
	const struct blx__shard_map *map = shards->map;
	const struct blx__map_shard *shard =
		map != NULL ? blx__shard_map_find(map, get->key, get->key_len) : NULL;
	struct blx__location location = {.map_version = map != NULL ? map->version : 0};
	const struct blx__member *leader;

	if (shard != NULL) {
		location.slots = shard->prefix.slots;
		location.slot = (uint16_t)blx__prefix_slot(&shard->prefix, get->key, get->key_len);
		location.group = shard->owners[location.slot];
		location.next_group =
			(uint8_t)blx__shard_map_group(map, get->key, get->key_len, true);
	}
	leader = blx__group_member(shards->system, leader_of(shards, location.group));
	if (leader != NULL) {
		(void)snprintf(location.leader, sizeof location.leader, "%s", leader->name);
	}
	return location;
}

void blx__shards_answer_locate(struct blx__shards *shards, struct blx__request *request)
{
	struct blx__location location;
	struct blx__buf body;
	struct blx__get get;

	if (blx__get_get(request->body, request->body_len, &get) != 0) {
		blx__request_fail(request, BLX_EPROTO, "malformed request to locate a path");
		return;
	}
	location = location_of(shards, &get);
	blx__buf_init(&body);
	blx__location_put(&body, &location);
	blx__request_finish_buf(request, 0, &body);
}

/* Returns whether the group has services, and its replica here is outdated or missing. */
static bool is_outdated(const struct blx__shards *shards, unsigned group)
{
	const struct blx__replica *replica = blx__shards_replica(shards, group);

	return group != BLX__SYSTEM_GROUP && blx__shard_map_has_services(shards->map, group) &&
	       (replica == NULL || blx__currency_is_outdated(blx__group_currency(replica->group)));
}

static bool is_behind(const struct blx__shards *shards, unsigned group)
{
	const struct blx__replica *replica = blx__shards_replica(shards, group);

	return replica == NULL || blx__currency_is_behind(blx__group_currency(replica->group));
}

json_t *blx__shards_summary(const struct blx__shards *shards)
{
	const struct blx__shard_map *map = shards->map;
	int leaderless = 0;
	int outdated = 0;
	int lagging = 0;
	int groups = 0;
	int led = 0;
	unsigned i;

	for (i = 0; map != NULL && i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(map, i)) {
			uint64_t leader = leader_of(shards, i);
			bool is_old = is_outdated(shards, i);

			groups++;
			leaderless += leader == 0;
			led += leader == blx__group_own_id(shards->system);
			outdated += is_old;
			lagging += is_old && leader != 0 && is_behind(shards, i);
		}
	}
	return json_pack("{s:I, s:i, s:i, s:i, s:i, s:i, s:b, s:i, s:i, s:I}", "map_version",
		(json_int_t)(map != NULL ? map->version : 0), "prefixes",
		map != NULL ? (int)map->count : 0, "groups", groups, "leaderless", leaderless,
		"replicas", (int)blx__shards_count(shards), "led", led, "moving",
		map != NULL && map->move.id != 0, "outdated", outdated, "lagging", lagging,
		"outdated_after_ms",
		(json_int_t)blx__currency_limit_ms(blx__group_currency(shards->system)));
}
