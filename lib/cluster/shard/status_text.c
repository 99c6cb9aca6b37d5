/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/status_text.h"

#include "cluster/group/group.h"
#include "cluster/group/version.h"
#include "core/base/format.h"
#include "store/kv/keep.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define TEXT_SIZE 512

json_t *blx__status_string(const char *text)
{
	char escaped[3 * BLX__PATH_TEXT_SIZE];
	json_t *string = json_string(text);
	size_t len = 0;

	if (string != NULL) {
		return string;
	}
	for (; *text != '\0' && len + 4 <= sizeof escaped; text++) {
		len += (size_t)snprintf(
			escaped + len, 4, (uint8_t)*text < 0x80 ? "%c" : "%%%02X", (uint8_t)*text);
	}
	return json_stringn(escaped, len);
}

const char *blx__status_rule_name(const struct blx__planner_facts *all,
	const struct blx__shard_rule *rule, char buf[BLX__PATH_TEXT_SIZE])
{
	const struct blx__item *item = all->items[rule - all->rules];

	(void)blx__path_format_name(blx__item_key(item) + sizeof BLX__SHARDS_DIR,
		item->key_len - sizeof BLX__SHARDS_DIR, buf);
	return buf;
}

static const char *path_of(const struct blx__prefix *prefix, char buf[BLX__PATH_TEXT_SIZE])
{
	(void)blx__path_format(prefix->key, prefix->len, buf);
	return buf;
}

__attribute__((format(printf, 2, 3))) static json_t *say(
	const char *reason, const char *format, ...)
{
	char text[TEXT_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	return json_pack("{s:s, s:o}", "reason", reason, "text", blx__status_string(text));
}

/* A list of names, as many as fit. */
struct names {
	char text[200];
};

static void names_add(struct names *names, const struct blx__shards_look *look, uint64_t id)
{
	char name[BLX__NAME_LEN_MAX + 32];
	size_t len = strlen(names->text);

	(void)snprintf(names->text + len, sizeof names->text - len, "%s%s", len > 0 ? ", " : "",
		blx__group_member_name(look->shards->system, id, name, sizeof name));
}

static struct names names_of(const struct blx__shards_look *look, const struct blx__replicas *set)
{
	struct names names = {""};
	unsigned i;

	for (i = 0; i < set->count; i++) {
		names_add(&names, look, set->ids[i]);
	}
	return names;
}

/* ---- rules ------------------------------------------------------------------------ */

static json_t *say_planning(const struct blx__shards_look *look)
{
	struct blx__group *system = look->shards->system;
	const struct blx__members *members = blx__group_members(system);
	struct names old = {""};
	unsigned i;

	for (i = 0; blx__group_version(system) < BLX__FORMAT_GROUPS && i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (blx__group_format(system, id) < BLX__FORMAT_GROUPS) {
			names_add(&old, look, id);
		}
	}
	if (old.text[0] == '\0') {
		return say("planning", "the leader has not written the next map yet");
	}
	return say("old-members",
		"shards need cluster version %d; upgrade, start or remove these members: %s",
		BLX__FORMAT_GROUPS, old.text);
}

static json_t *say_overlap(const struct blx__shards_look *look, const struct blx__pending *pending)
{
	const struct blx__shard_rule *other =
		blx__shards_rule_of(&look->all->facts, &pending->shard->prefix);
	char name[BLX__PATH_TEXT_SIZE];
	char text[BLX__PATH_TEXT_SIZE];

	(void)blx__status_rule_name(look->all, pending->rule, name);
	if (other == NULL) {
		return say("overlap",
			"rule %.64s waits until the slots of %.200s are back in group 0", name,
			path_of(&pending->shard->prefix, text));
	}
	return say("overlap", "the prefixes of the rules %.64s and %.64s overlap; remove one", name,
		blx__status_rule_name(look->all, other, text));
}

struct link {
	const struct blx__prefix *prefix;
	char *path;
};

static int name_if_below(const uint8_t *key, size_t key_len, bool children, void *data)
{
	const struct link *link = data;

	(void)children;
	if (blx__prefix_shard_len(link->prefix, key, key_len) == 0) {
		return 0;
	}
	(void)blx__path_format(key, key_len, link->path);
	return 1;
}

/* Names a path below the prefix if there is one: the record of a lease tells nobody anything. */
static json_t *say_obstacle(const struct blx__shards_look *look, const struct blx__pending *pending)
{
	const struct blx__item *item = pending->item;
	char prefix[BLX__PATH_TEXT_SIZE];
	char path[BLX__PATH_TEXT_SIZE] = "a value";
	struct link link = {.prefix = &pending->shard->prefix, .path = path};

	if (item->keep_len == 0) {
		(void)blx__path_format(blx__item_key(item), item->key_len, path);
		return say("obstacle",
			"%.100s is from before the rule, and keeps the slots of services in group "
			"0 "
			"until it has ended or was rewritten",
			look->is_admin ? path : "a record");
	}
	if (look->is_admin) {
		(void)blx__path_format(blx__item_key(item), item->key_len, path);
		if (blx__prefix_shard_len(link.prefix, blx__item_key(item), item->key_len) == 0) {
			(void)blx__keep_each(
				blx__item_keep(item), item->keep_len, name_if_below, &link);
		}
	}
	return say("obstacle",
		"a lease, a time to live or a condition links %.100s with another path, which "
		"keeps "
		"the slots of %.100s in group 0; remove the value, or end that link",
		path, path_of(link.prefix, prefix));
}

/* ---- groups ----------------------------------------------------------------------- */

static json_t *say_no_quorum(const struct blx__shards_look *look, unsigned group)
{
	const struct blx__map_group *planned = &look->map->groups[group];
	const struct blx__replicas *voters = &look->reports[group].voters;

	if (group == BLX__SYSTEM_GROUP) {
		return say("no-quorum",
			"group 0 has no leader, so the map cannot change; see \"blixard status\"");
	}
	if (!planned->is_founded) {
		return say("founding",
			"group %u is electing its first leader; it needs a majority of %s", group,
			names_of(look, &planned->wanted).text);
	}
	return say("no-quorum", "group %u has no leader; it needs a majority of %s", group,
		names_of(look, voters->count > 0 ? voters : &planned->wanted).text);
}

static json_t *say_replicas(const struct blx__shards_look *look, unsigned group)
{
	const struct blx__replicas *wanted = &look->map->groups[group].wanted;
	const struct blx__replicas *voters = &look->reports[group].voters;

	if (blx__replicas_equal(wanted, voters)) {
		return say("replicas", "the replicas of group %u are changing", group);
	}
	return say("replicas", "group %u is moving from %s to %s", group,
		names_of(look, voters).text, names_of(look, wanted).text);
}

static json_t *say_refill(const struct blx__shards_look *look, unsigned group)
{
	return say("replicas", "%s has not refilled its replica of group %u yet",
		blx__group_own_name(look->shards->system), group);
}

static json_t *say_down(const struct blx__shards_look *look, const struct blx__pending *pending)
{
	struct names name = {""};

	names_add(&name, look, pending->member);
	return say("member-down", "%s is not heard, and has replicas of %u groups; %s", name.text,
		pending->count,
		look->shards->settings.repair_after_ns != 0
			? "after groups.repair_after they move to other members, if there are any"
			: "start it, remove it, or set groups.repair_after");
}

/* Writes why the group has not released the member. */
static void explain_wait(
	const struct blx__shards_look *look, unsigned group, uint64_t id, char ret_text[TEXT_SIZE])
{
	const struct blx__group_report *report = &look->reports[group];
	const struct blx__replicas *wanted = &look->map->groups[group].wanted;

	if (report->leader == 0) {
		(void)snprintf(ret_text, TEXT_SIZE, "has no leader");
	} else if (blx__replicas_have(wanted, id)) {
		(void)snprintf(ret_text, TEXT_SIZE, "has no other member for the replica yet");
	} else if (!blx__replicas_equal(wanted, &report->voters)) {
		(void)snprintf(ret_text, TEXT_SIZE, "is moving from %s to %s",
			names_of(look, &report->voters).text, names_of(look, wanted).text);
	} else {
		(void)snprintf(ret_text, TEXT_SIZE, "is committing its voters");
	}
}

static json_t *say_leaving(const struct blx__shards_look *look, const struct blx__pending *pending)
{
	int64_t left_ms = blx__shard_map_leaver(look->map, pending->member)->until_ms -
			  look->all->facts.now_ms;
	struct names name = {""};
	char why[TEXT_SIZE];

	names_add(&name, look, pending->member);
	if (pending->count == 0) {
		return say("leaving",
			"%s is leaving, and all groups have given it up; repeat its removal within "
			"%" PRId64 " min, or it gets replicas again",
			name.text, left_ms > 0 ? (left_ms - 1) / 60000 + 1 : 0);
	}
	explain_wait(look, pending->group, pending->member, why);
	return say("leaving", "%s is leaving, and waits for %u of the groups: group %u %s",
		name.text, pending->count, pending->group, why);
}

static json_t *words_for(const struct blx__shards_look *look, const struct blx__pending *pending)
{
	char text[BLX__PATH_TEXT_SIZE];

	switch (pending->reason) {
	case BLX__PENDING_PLANNING:
		return say_planning(look);
	case BLX__PENDING_OVERLAP:
		return say_overlap(look, pending);
	case BLX__PENDING_DUPLICATE:
		return say("overlap", "rule %.64s has the prefix of another rule; remove it",
			blx__status_rule_name(look->all, pending->rule, text));
	case BLX__PENDING_MAP_FULL:
		return say("map-full", "rule %.64s waits until fewer than %d prefixes are sharded",
			blx__status_rule_name(look->all, pending->rule, text), BLX__SHARDS_MAX);
	case BLX__PENDING_FEW_MEMBERS:
		return say("few-members",
			"%u groups cannot be founded: too few members that may hold replicas are "
			"up; start them, or lower groups.replicas",
			pending->count);
	case BLX__PENDING_NO_QUORUM:
		return say_no_quorum(look, pending->group);
	case BLX__PENDING_OBSTACLE:
		return say_obstacle(look, pending);
	case BLX__PENDING_SLOTS:
		return say("slots", "%u slots of %.200s have to move", pending->count,
			path_of(&pending->shard->prefix, text));
	case BLX__PENDING_PURGING:
		return say("purging", "group %u is removing keys that have moved", pending->group);
	case BLX__PENDING_REPLICAS:
		return pending->member != 0 ? say_refill(look, pending->group)
					    : say_replicas(look, pending->group);
	case BLX__PENDING_FEW_REPLICAS:
		return say("few-replicas",
			"%u groups have fewer than %u replicas; add voters, or lower "
			"groups.replicas",
			pending->count, look->all->facts.groups.replicas);
	case BLX__PENDING_MEMBER_DOWN:
		return say_down(look, pending);
	case BLX__PENDING_LEAVING:
		return say_leaving(look, pending);
	}
	return NULL;
}

json_t *blx__pending_json(const struct blx__shards_look *look, const struct blx__pending *pending)
{
	bool has_group = pending->reason == BLX__PENDING_NO_QUORUM ||
			 pending->reason == BLX__PENDING_PURGING ||
			 pending->reason == BLX__PENDING_REPLICAS ||
			 (pending->reason == BLX__PENDING_LEAVING && pending->count > 0);
	json_t *json = words_for(look, pending);

	if (json_object_set_new(
		    json, "group", has_group ? json_integer(pending->group) : json_null()) != 0) {
		json_decref(json);
		return NULL;
	}
	return json;
}
