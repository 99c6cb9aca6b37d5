/* SPDX-License-Identifier: Apache-2.0 */
/* deploy ls, status and history. */
#include "cli.h"
#include "deploy/verdict.h"
#include "deploy/versions.h"
#include "quote.h"
#include "svc/failed_nodes.h"

/* Of the column CHANGED, without the count of what does not fit. */
#define CHANGES_WIDTH 40

/* A version stays Complete when copies fail later. */
static const char *rollout_of(const json_t *status)
{
	bool is_degraded = status_has_text(status, "cause") && !status_has(status, "stale");

	if (is_degraded && status_is(status, "rollout", "Complete")) {
		return "Degraded";
	}
	if (is_degraded && status_is(status, "rollout", "Reverted")) {
		return "Reverted, degraded";
	}
	return status_text(status, "rollout");
}

static void add_rollout(struct out_table *table, const json_t *status)
{
	out_table_add(table, rollout_of(status));
}

/* Reads the status of the first argument, or of all deployments. */
static json_t *read_status(struct ctx *ctx, struct stale *ret_stale)
{
	*ret_stale = stale_report(ctx, "/:deployments");
	return CALL_JSON(ctx, blx_deployment_status, arg_word(ctx, 0, NULL), READ_OPTS(ctx));
}

VERB(deploy_ls, VERB_CONNECTED)
{
	static const struct status_column columns[] = {{"NAME", "name"},
		{"COPIES", "{definition.copies}", .if_empty = "-"}, {"READY", "ready"},
		{"UPDATED", "updated"}, {"VERSION", "version"}, {"ROLLOUT", .add = add_rollout},
		{0}};
	struct stale stale;
	json_t *root = json_pack("{s:o}", "deployments", read_status(ctx, &stale));

	FOREACH_ITEM (status, json_object_get(root, "deployments")) {
		(void)stale_add(ctx, &stale, status);
	}
	return status_show_rows(ctx, root, "deployments", columns);
}

static void add_ready(struct out_table *table, const json_t *copy)
{
	if (status_flag(copy, "withdrawn")) {
		out_table_add(table, "withdrawn");
	} else {
		out_table_add(table, status_flag(copy, "ready") ? "yes" : "no");
	}
}

static void add_detail(struct out_table *table, const json_t *copy)
{
	if (status_flag(copy, "withdrawn") && status_count(copy, "left") > 0) {
		out_table_fill(table, copy,
			"may still run on {left:list}, which has not confirmed its stop");
		return;
	}
	out_table_add(
		table, status_text(copy, status_has_text(copy, "cause") ? "cause" : "detail"));
}

static const char *address_of(const struct ctx *ctx, const json_t *address)
{
	const char *where = status_has_text(address, "node") ? "on {node}" : "is nowhere";
	const char *what = status_has_text(address, "cause") ? ": {cause}" : ", with {copy}";

	return ctx_fill(ctx, address, ctx_format(ctx, "{address} %s%s", where, what));
}

static void print_status(const struct ctx *ctx, const json_t *status)
{
	static const struct status_column figures[] = {{"version", "{version:f0}"},
		{"copies", "{definition.copies}", .if_empty = "-"}, {"ready", "{ready:f0}"}, {0}};
	static const struct status_column causes[] = {{"cause", "{cause}"}, {"waiting", "{detail}"},
		{"last failure", "{failure}"}, {"outdated inputs", "{outdated_inputs:list}"},
		{"missing inputs", "{missing_inputs:list}"},
		{"inputs not kept", "{unkept_inputs:list}"}, {0}};
	static const struct status_column columns[] = {{"COPY", "name"}, {"NODE", "{node}"},
		{"VERSION", "version"}, {"STATE", "state"}, {"READY", .add = add_ready},
		{"USER", "{user}"}, {"DETAIL", .add = add_detail}, {0}};
	struct out_table table = {.columns = 2};

	out_table_add_field(&table, "rollout", rollout_of(status));
	out_table_add_field(&table, "release", release_line(ctx, status));
	out_table_add_fields(&table, status, figures);
	out_table_add_field(&table, "verdict", deployment_word(status));
	out_table_add_fields(&table, status, causes);
	if (status_has(status, "address")) {
		out_table_add_field(
			&table, "address", address_of(ctx, json_object_get(status, "address")));
	}
	FOREACH_ITEM (skipped, json_object_get(status, "skipped_nodes")) {
		out_table_add_field(&table, "skipped", ctx_fill(ctx, skipped, "{node} {cause}"));
	}
	failed_nodes_add(ctx, &table, status);
	out_table_print(&table);
	status_print_more(json_object_get(status, "copies"), columns);
}

VERB(deploy_status, VERB_CONNECTED)
{
	struct stale stale;
	json_t *status = read_status(ctx, &stale);
	int rv;

	release_add_of(ctx, KEEP(ctx, status), ctx->args.words[0]);
	rv = out_show(ctx, stale_add(ctx, &stale, json_incref(status)), print_status);
	if (!status_flag(status, "settled") || status_has_text(status, "failure")) {
		quote_failure(ctx, ctx->args.words[0]);
	}
	return stale_exit_code(&stale, rv, status_flag(status, "settled"));
}

const char *version_changes(const struct ctx *ctx, const json_t *version, const json_t *before)
{
	json_t *now = json_object_get(version, "service");
	json_t *then = json_object_get(before, "service");
	json_t *names = KEEP(ctx, json_array());
	const char *text = "";

	FOREACH_FIELD (name, value, now) {
		if (then != NULL && !json_equal(value, json_object_get(then, name))) {
			ctx_append_new(ctx, names, json_string(name));
		}
	}
	FOREACH_FIELD (name, value, then) {
		if (json_object_get(now, name) == NULL) {
			ctx_append_new(ctx, names, json_string(name));
		}
	}
	(void)json_array_extend(names, json_object_get(version, "changed_inputs"));
	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));

		if (i > 0 && strlen(text) + strlen(name) > CHANGES_WIDTH) {
			return ctx_format(ctx, "%s and %zu more", text, json_array_size(names) - i);
		}
		text = ctx_format(ctx, "%s%s%s", text, i > 0 ? ", " : "", name);
	}
	return text;
}

/* The cause of a failure is too long for a column. */
static void print_history(const struct ctx *ctx, const json_t *root)
{
	struct out_table table =
		out_table_of("VERSION", "CREATED", "CAUSE", "STATE", "CHANGED", "RELEASE", NULL);
	const json_t *versions = json_object_get(root, "versions");
	const json_t *before = NULL;
	const char *gap = "\n";

	table.hides_last = true;
	FOREACH_ITEM (version, versions) {
		out_table_fill(&table, version, "version");
		out_table_fill(&table, version, "{created_at}");
		out_table_fill(&table, version,
			status_integer(version, "from") != 0 ? "{cause} (as {from})" : "{cause}");
		out_table_fill(&table, version, "state");
		out_table_add(&table, version_changes(ctx, version, before));
		out_table_add(&table, release_title(ctx, json_object_get(version, "release")));
		table.hides_last = table.hides_last && !status_has(version, "release");
		before = version;
	}
	out_table_print(&table);
	FOREACH_ITEM (version, versions) {
		if (status_has_text(version, "detail")) {
			printf("%s", gap);
			out_fill(version, "version {version}: {detail}\n");
			gap = "";
		}
	}
}

VERB(deploy_history, VERB_CONNECTED)
{
	struct stale stale;
	json_t *versions = json_object_get(KEEP(ctx, read_status(ctx, &stale)), "versions");
	const json_t *releases = releases_read(ctx);
	const json_t *numbers = json_object_get(
		json_object_get(json_object_get(releases, "entries"), ctx->args.words[0]),
		"versions");

	FOREACH_ITEM (version, versions) {
		release_add(ctx, version,
			release_find(releases,
				status_integer(numbers, ctx_fill(ctx, version, "{version}"))));
	}
	return out_show(ctx, json_pack("{s:O}", "versions", versions), print_history);
}
