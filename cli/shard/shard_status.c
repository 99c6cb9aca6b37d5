/* SPDX-License-Identifier: Apache-2.0 */
/* shard status, map. */
#include "ctx.h"
#include "out.h"
#include "shards.h"
#include "status.h"

#include <string.h>

/* Room for the names of all members, or for every second slot of a rule. */
#define CELL_SIZE 4096

static json_int_t number_in(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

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
	rv = status_parse(ctx, text, ret_status);
	blx_free(text);
	return rv;
}

/* ---- cells ---------------------------------------------------------------------- */

static void add_names(struct out_table *table, const json_t *names)
{
	char text[CELL_SIZE] = "";
	size_t i;

	for (i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		size_t len = strlen(text);

		(void)snprintf(text + len, sizeof text - len, "%s%s", i > 0 ? "," : "",
			name != NULL ? name : "?");
	}
	out_table_add(table, i > 0 ? text : "-");
}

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

static int print_rules(const struct ctx *ctx, const json_t *rules)
{
	static const char *const heads[] = {"RULE", "PREFIX", "SLOTS", "GROUPS", "PINNED"};
	struct out_table table;
	size_t i;
	size_t k;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (i = 0; i < json_array_size(rules); i++) {
		const json_t *rule = json_array_get(rules, i);
		const json_t *groups = json_object_get(rule, "groups");
		bool has[BLX_SHARD_SLOTS_MAX] = {false};

		for (k = 0; k < json_array_size(groups); k++) {
			note(has, json_integer_value(json_array_get(groups, k)));
		}
		status_add_cell(&table, json_object_get(rule, "name"));
		status_add_cell(&table, json_object_get(rule, "prefix"));
		status_add_cell(&table, json_object_get(rule, "slots"));
		add_ranges(&table, has);
		out_table_add_number(&table, json_array_size(json_object_get(rule, "pinned")));
	}
	return out_table_finish(ctx, &table);
}

static int print_groups(const struct ctx *ctx, const json_t *groups)
{
	static const char *const heads[] = {"GROUP", "SLOTS", "LEADER", "VOTERS", "LEARNERS",
		"TERM", "REVISION", "KEYS", "BYTES", "LOAD", "LOCKS", "ASLEEP"};
	static const char *const keys[] = {"group", "slots", "leader", "voters", "learners", "term",
		"revision", "keys", "bytes", "load", "locks", "asleep"};
	struct out_table table;
	size_t i;
	size_t k;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (i = 0; i < json_array_size(groups); i++) {
		for (k = 0; k < sizeof keys / sizeof keys[0]; k++) {
			const json_t *value = json_object_get(json_array_get(groups, i), keys[k]);

			(json_is_array(value) ? add_names : status_add_cell)(&table, value);
		}
	}
	return out_table_finish(ctx, &table);
}

static void print_findings(const char *kind, const json_t *list)
{
	size_t i;

	for (i = 0; i < json_array_size(list); i++) {
		printf("%s: ", kind);
		out_text(stdout, status_text(json_array_get(list, i), "text"));
		printf("\n");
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
			printf("leader of group %" JSON_INTEGER_FORMAT ": ",
				number_in(group, "group"));
			out_text(stdout, status_text(group, "leader_why"));
			printf("\n");
		}
	}
}

static void print_state(const json_t *status)
{
	const json_t *move = json_object_get(status, "move");

	printf("map version %" JSON_INTEGER_FORMAT ", %s\n", number_in(status, "map_version"),
		json_is_true(json_object_get(status, "settled")) ? "settled" : "not settled");
	if (json_is_object(move)) {
		printf("moving: %zu slots of ", json_array_size(json_object_get(move, "slots")));
		out_text(stdout, status_text(move, "prefix"));
		printf(" from group %" JSON_INTEGER_FORMAT " to group %" JSON_INTEGER_FORMAT "\n",
			number_in(move, "from"), number_in(move, "to"));
	}
	print_leaders(json_object_get(status, "groups"));
	print_findings("pending", json_object_get(status, "pending"));
	print_findings("warning", json_object_get(status, "warnings"));
}

static int shard_status(struct ctx *ctx)
{
	const json_t *rules;
	json_t *status;
	int rv = ask(ctx, &status);

	if (rv != 0) {
		return rv;
	}
	if (ctx->json) {
		return out_json(ctx, status);
	}
	print_state(status);
	rules = json_object_get(status, "rules");
	if (json_array_size(rules) > 0) {
		printf("\n");
		rv = print_rules(ctx, rules);
	}
	if (rv == EXIT_OK) {
		printf("\n");
		rv = print_groups(ctx, json_object_get(status, "groups"));
	}
	json_decref(status);
	return rv;
}

static const struct opt opts_shard_status[] = {OPT_SETTLE, OPT_CONSISTENT, {0}};

const struct verb verb_shard_status = {"shard", "status", "", 0, 0, VERB_MEMBER,
	.summary = "show the groups, and what is pending and why",
	.notes = "Works without a quorum.\n", .opts = opts_shard_status, .run = shard_status};

void shards_print_summary(const json_t *status)
{
	const json_t *shards = json_object_get(status, "shards");

	if (shards != NULL) {
		printf("\nshards: %" JSON_INTEGER_FORMAT " groups, %" JSON_INTEGER_FORMAT
		       " without a leader; this member holds %" JSON_INTEGER_FORMAT
		       " and leads %" JSON_INTEGER_FORMAT "%s\n",
			number_in(shards, "groups"), number_in(shards, "leaderless"),
			number_in(shards, "replicas"), number_in(shards, "led"),
			json_is_true(json_object_get(shards, "moving")) ? "; slots are moving"
									: "");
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
