/* SPDX-License-Identifier: Apache-2.0 */
/* shard status, map. */
#include "cli.h"
#include "shards.h"

/* Room for every second slot of a rule. */
#define CELL_SIZE 4096

/* Connects, waits and reads the status. */
static json_t *ask(struct ctx *ctx)
{
	ctx_connect(ctx);
	shards_wait(ctx);
	return must_answer(
		ctx, blx_shard_status(ctx->client, READ_OPTS(ctx), ctx->answer, ctx->error));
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

static void add_groups(struct out_table *table, const json_t *groups)
{
	bool has[BLX_SHARD_SLOTS_MAX] = {false};

	for (size_t i = 0; i < json_array_size(groups); i++) {
		note(has, json_integer_value(json_array_get(groups, i)));
	}
	add_ranges(table, has);
}

static void add_count(struct out_table *table, const json_t *list)
{
	out_table_add_number(table, json_array_size(list));
}

static const struct status_column rule_columns[] = {{"RULE", "name"}, {"PREFIX", "prefix"},
	{"SLOTS", "slots"}, {"GROUPS", "groups", add_groups}, {"PINNED", "pinned", add_count}, {0}};

static const struct status_column group_columns[] = {{"GROUP", "group"}, {"SLOTS", "slots"},
	{"LEADER", "leader"}, {"VOTERS", "voters", status_add_names},
	{"LEARNERS", "learners", status_add_names}, {"TERM", "term"}, {"REVISION", "revision"},
	{"KEYS", "keys"}, {"BYTES", "bytes"}, {"LOAD", "load"}, {"LOCKS", "locks"},
	{"ASLEEP", "asleep"}, {0}};

static void print_findings(const char *kind, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		out_printf("%s: %s\n", kind, status_text(json_array_get(list, i), "text"));
	}
}

/* Explains the leaders of the groups that have preferred zones. */
static void print_leaders(const json_t *groups)
{
	FOREACH_ITEM (group, groups) {
		if (json_is_string(json_object_get(group, "leader_prefer"))) {
			out_printf("leader of group %.0f: %s\n", status_number(group, "group"),
				status_text(group, "leader_why"));
		}
	}
}

static void print_state(const json_t *status)
{
	const json_t *move = json_object_get(status, "move");

	printf("map version %.0f, %s\n", status_number(status, "map_version"),
		status_flag(status, "settled") ? "settled" : "not settled");
	if (json_is_object(move)) {
		out_printf("moving: %zu slots of %s",
			json_array_size(json_object_get(move, "slots")),
			status_text(move, "prefix"));
		printf(" from group %.0f to group %.0f\n", status_number(move, "from"),
			status_number(move, "to"));
	}
	print_leaders(json_object_get(status, "groups"));
	print_findings("pending", json_object_get(status, "pending"));
	print_findings("warning", json_object_get(status, "warnings"));
}

static void print_status(const struct ctx *ctx, const json_t *status)
{
	print_state(status);
	if (json_array_size(json_object_get(status, "rules")) > 0) {
		printf("\n");
		status_print_rows(json_object_get(status, "rules"), rule_columns);
	}
	printf("\n");
	status_print_rows(json_object_get(status, "groups"), group_columns);
}

VERB(shard_status, VERB_MEMBER)
{
	return out_show(ctx, ask(ctx), print_status);
}

void shards_print_summary(const json_t *status)
{
	const json_t *shards = json_object_get(status, "shards");

	if (shards != NULL) {
		printf("\nshards: %.0f groups, %.0f without a leader; this member holds %.0f and "
		       "leads %.0f%s\n",
			status_number(shards, "groups"), status_number(shards, "leaderless"),
			status_number(shards, "replicas"), status_number(shards, "led"),
			status_flag(shards, "moving") ? "; slots are moving" : "");
	}
}

/* ---- map ------------------------------------------------------------------------ */

/* Adds a row if the group has slots of the rule. */
static void add_slots(struct out_table *table, const json_t *rule, unsigned group)
{
	const json_t *owners = json_object_get(rule, "owners");
	bool has[BLX_SHARD_SLOTS_MAX] = {false};
	unsigned count = 0;
	size_t i;

	for (i = 0; i < json_array_size(owners); i++) {
		if (json_integer_value(json_array_get(owners, i)) == group) {
			note(has, (json_int_t)i);
			count++;
		}
	}
	if (count > 0) {
		status_add_cell(table, json_object_get(rule, "name"));
		status_add_cell(table, json_object_get(rule, "prefix"));
		out_table_add_number(table, group);
		out_table_add_number(table, count);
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
