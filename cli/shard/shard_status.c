/* SPDX-License-Identifier: Apache-2.0 */
/* shard status, map. */
#include "cli.h"

/* Room for every second slot of a rule. */
#define CELL_SIZE 4096

/* Connects, waits and reads the status. */
static json_t *ask(struct ctx *ctx)
{
	ctx_connect(ctx);
	shards_wait(ctx);
	return CALL_JSON(ctx, blx_shard_status, READ_OPTS(ctx));
}

/* ---- cells ---------------------------------------------------------------------- */

/* Adds the members of a set of slots or groups, such as "1,4-6". */
static void add_ranges(struct out_table *table, const bool has[BLX_SHARD_SLOTS_MAX])
{
	char text[CELL_SIZE] = "";
	unsigned i;

	for (i = 0; i < BLX_SHARD_SLOTS_MAX; i++) {
		bool follows = i > 0 && has[i - 1];
		size_t len = strlen(text);

		if (has[i] && !follows) {
			(void)snprintf(
				text + len, sizeof text - len, "%s%u", len > 0 ? "," : "", i);
		} else if (has[i] && (i + 1 == BLX_SHARD_SLOTS_MAX || !has[i + 1])) {
			(void)snprintf(text + len, sizeof text - len, "-%u", i);
		}
	}
	out_table_add(table, text[0] != '\0' ? text : "-");
}

static void note(bool has[BLX_SHARD_SLOTS_MAX], json_int_t number)
{
	if (number >= 0 && number < BLX_SHARD_SLOTS_MAX) {
		has[number] = true;
	}
}

/* ---- status --------------------------------------------------------------------- */

static void add_groups(struct out_table *table, const json_t *rule)
{
	bool has[BLX_SHARD_SLOTS_MAX] = {false};

	FOREACH_ITEM (group, json_object_get(rule, "groups")) {
		note(has, json_integer_value(group));
	}
	add_ranges(table, has);
}

static const struct status_column rule_columns[] = {{"RULE", "name"}, {"PREFIX", "prefix"},
	{"SLOTS", "slots"}, {"GROUPS", .add = add_groups}, {"PINNED", "{pinned:count}"}, {0}};

static const struct status_column group_columns[] = {{"GROUP", "group"}, {"SLOTS", "slots"},
	{"LEADER", "leader"}, {"VOTERS", "{voters}", .if_empty = "-"},
	{"LEARNERS", "{learners}", .if_empty = "-"}, {"TERM", "term"}, {"REVISION", "revision"},
	{"KEYS", "keys"}, {"BYTES", "bytes"}, {"LOAD", "load"}, {"LOCKS", "locks"},
	{"ASLEEP", "asleep"}, {0}};

static void print_status(const struct ctx *ctx, const json_t *status)
{
	out_fill(status, "map version {map_version:f0}, ");
	puts(status_flag(status, "settled") ? "settled" : "not settled");
	if (status_has(status, "move")) {
		out_fill(json_object_get(status, "move"),
			"moving: {slots:count} slots of {prefix} "
			"from group {from:f0} to group {to:f0}\n");
	}
	FOREACH_ITEM (group, json_object_get(status, "groups")) {
		if (status_has(group, "leader_prefer")) {
			out_fill(group, "leader of group {group:f0}: {leader_why}\n");
		}
	}
	out_fill_each(json_object_get(status, "pending"), "pending: {text}\n");
	out_fill_each(json_object_get(status, "warnings"), "warning: {text}\n");
	status_print_more(json_object_get(status, "rules"), rule_columns);
	printf("\n");
	status_print_rows(json_object_get(status, "groups"), group_columns);
}

VERB(shard_status, VERB_MEMBER)
{
	return out_show(ctx, ask(ctx), print_status);
}

/* ---- map ------------------------------------------------------------------------ */

/* Adds a row if the group has slots of the rule. */
static void add_slots(struct out_table *table, const json_t *rule, unsigned group)
{
	const json_t *owners = json_object_get(rule, "owners");
	bool has[BLX_SHARD_SLOTS_MAX] = {false};
	unsigned count = 0;

	for (size_t i = 0; i < json_array_size(owners); i++) {
		if (json_integer_value(json_array_get(owners, i)) == group) {
			note(has, (json_int_t)i);
			count++;
		}
	}
	if (count > 0) {
		out_table_fill(table, rule, "name");
		out_table_fill(table, rule, "prefix");
		out_table_addf(table, "%u", group);
		out_table_addf(table, "%u", count);
		add_ranges(table, has);
	}
}

static void print_map(const struct ctx *ctx, const json_t *map)
{
	struct out_table table = out_table_of("RULE", "PREFIX", "GROUP", "COUNT", "SLOTS", NULL);

	FOREACH_ITEM (rule, json_object_get(map, "rules")) {
		for (unsigned group = 0; group <= BLX_SHARD_GROUP_MAX; group++) {
			add_slots(&table, rule, group);
		}
	}
	out_table_print(&table);
}

VERB(shard_map, VERB_MEMBER)
{
	const json_t *status = KEEP(ctx, ask(ctx));
	json_t *map = json_pack("{s:O, s:O, s:O}", "map_version",
		json_object_get(status, "map_version"), "rules", json_object_get(status, "rules"),
		"move", json_object_get(status, "move"));

	return out_show(ctx, map, print_map);
}
