/* SPDX-License-Identifier: Apache-2.0 */
/* shard status, map. */
#include "cli.h"
#include "shards.h"

/* Room for every second slot of a rule. */
#define CELL_SIZE 4096

/* Connects, waits and reads the status. Returns 0 or the exit code. */
static int ask(struct ctx *ctx, json_t **ret_status)
{
	blx_error error = BLX_ERROR_INIT;
	blx_read_opts opts;
	char *text = NULL;
	int rv = ctx_connect(ctx);

	rv = rv != 0 ? rv : shards_wait(ctx);
	if (rv != 0) {
		return rv;
	}
	opts = ctx_read_opts(ctx);
	if (blx_shard_status(ctx->client, &opts, &text, &error) != 0) {
		return fail(ctx, &error);
	}
	*ret_status = status_take(text);
	return *ret_status != NULL ? 0 : fail_with(ctx, BLX_EPROTO, "the answer is not JSON");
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

static int print_rules(const struct ctx *ctx, const json_t *rules)
{
	static const struct status_column columns[] = {{"RULE", "name"}, {"PREFIX", "prefix"},
		{"SLOTS", "slots"}, {"GROUPS", "groups", add_groups},
		{"PINNED", "pinned", add_count}, {0}};

	return status_print_rows(ctx, rules, columns);
}

static int print_groups(const struct ctx *ctx, const json_t *groups)
{
	static const struct status_column columns[] = {{"GROUP", "group"}, {"SLOTS", "slots"},
		{"LEADER", "leader"}, {"VOTERS", "voters", status_add_names},
		{"LEARNERS", "learners", status_add_names}, {"TERM", "term"},
		{"REVISION", "revision"}, {"KEYS", "keys"}, {"BYTES", "bytes"}, {"LOAD", "load"},
		{"LOCKS", "locks"}, {"ASLEEP", "asleep"}, {0}};

	return status_print_rows(ctx, groups, columns);
}

static void print_findings(const char *kind, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		out_printf("%s: %s\n", kind, status_text(json_array_get(list, i), "text"));
	}
}

/* Explains the leaders of the groups that have preferred zones. */
static void print_leaders(const json_t *groups)
{
	const json_t *group;
	size_t i;

	json_array_foreach(groups, i, group)
	{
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

static int print_status(const struct ctx *ctx, const json_t *status)
{
	const json_t *rules = json_object_get(status, "rules");
	int rv = EXIT_OK;

	print_state(status);
	if (json_array_size(rules) > 0) {
		printf("\n");
		rv = print_rules(ctx, rules);
	}
	if (rv == EXIT_OK) {
		printf("\n");
		rv = print_groups(ctx, json_object_get(status, "groups"));
	}
	return rv;
}

static int shard_status(struct ctx *ctx)
{
	json_t *status = NULL;
	int rv = ask(ctx, &status);

	return rv != 0 ? rv : out_show(ctx, status, print_status);
}

static const struct opt opts_shard_status[] = {OPT_SETTLE, OPT_CONSISTENT, {0}};

const struct verb verb_shard_status = {"shard", "status", "", 0, 0, VERB_MEMBER,
	.summary = "show the groups, and what is pending and why",
	.notes = "Works without a quorum.\n", .opts = opts_shard_status, .run = shard_status};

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

static int print_map(const struct ctx *ctx, const json_t *rules)
{
	static const char *const heads[] = {"RULE", "PREFIX", "GROUP", "COUNT", "SLOTS"};
	struct out_table table;
	unsigned group;
	size_t i;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (i = 0; i < json_array_size(rules); i++) {
		for (group = 0; group <= BLX_SHARD_GROUP_MAX; group++) {
			add_slots(&table, json_array_get(rules, i), group);
		}
	}
	return out_table_finish(ctx, &table);
}

static int shard_map(struct ctx *ctx)
{
	json_t *status;
	int rv = ask(ctx, &status);

	if (rv != 0) {
		return rv;
	}
	if (ctx->json) {
		rv = out_json(ctx, json_pack("{s:O, s:O, s:O}", "map_version",
					   json_object_get(status, "map_version"), "rules",
					   json_object_get(status, "rules"), "move",
					   json_object_get(status, "move")));
	} else {
		rv = print_map(ctx, json_object_get(status, "rules"));
	}
	json_decref(status);
	return rv;
}

const struct verb verb_shard_map = {"shard", "map", "", 0, 0, VERB_MEMBER,
	.summary = "show which group has each slot", .notes = "Works without a quorum.\n",
	.opts = opts_shard_status, .run = shard_map};
