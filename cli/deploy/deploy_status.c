/* SPDX-License-Identifier: Apache-2.0 */
/* deploy ls, status and history. */
#include "cli.h"

/* Reads the status of the first argument, or of all deployments. */
static json_t *read_status(struct ctx *ctx, struct stale *ret_stale)
{
	*ret_stale = stale_report(ctx, "/:deployments");
	return must_answer(ctx, blx_deployment_status(ctx->client, arg_word(ctx, 0, NULL),
					READ_OPTS(ctx), ctx->answer, ctx->error));
}

static void add_copies(struct out_table *table, const json_t *status)
{
	status_add_cell(table, json_object_get(json_object_get(status, "definition"), "copies"));
}

VERB(deploy_ls, VERB_CONNECTED)
{
	static const struct status_column columns[] = {{"NAME", "name"},
		{"COPIES", NULL, add_copies}, {"READY", "ready"}, {"UPDATED", "updated"},
		{"VERSION", "version"}, {"ROLLOUT", "rollout"}, {0}};
	struct stale stale;
	json_t *root = json_pack("{s:o}", "deployments", read_status(ctx, &stale));

	return status_show_rows(ctx, root, "deployments", columns);
}

static void add_ready(struct out_table *table, const json_t *copy)
{
	const char *ready = status_flag(copy, "ready") ? "yes" : "no";

	out_table_add(table, status_flag(copy, "withdrawn") ? "withdrawn" : ready);
}

static void print_status(const struct ctx *ctx, const json_t *status)
{
	static const struct status_column columns[] = {{"COPY", "name"},
		{"NODE", "node", status_add_text}, {"VERSION", "version"}, {"STATE", "state"},
		{"READY", NULL, add_ready}, {"DETAIL", "detail", status_add_text}, {0}};
	const json_t *copies = json_object_get(status, "copies");
	struct out_table table = {.columns = 2};

	out_table_add_field(&table, "rollout", status_text(status, "rollout"));
	out_table_add(&table, "version");
	out_table_add_number(&table, (uint64_t)status_integer(status, "version"));
	out_table_add(&table, "copies");
	add_copies(&table, status);
	out_table_add(&table, "ready");
	out_table_add_number(&table, (uint64_t)status_integer(status, "ready"));
	out_table_add_field(&table, "waiting", status_text(status, "detail"));
	out_table_add_field(&table, "last failure", status_text(status, "failure"));
	out_table_print(&table);
	if (json_array_size(copies) > 0) {
		printf("\n");
		status_print_rows(copies, columns);
	}
}

VERB(deploy_status, VERB_CONNECTED)
{
	struct stale stale;
	json_t *status = read_status(ctx, &stale);
	int rv = out_show(ctx, status, print_status);

	return stale_exit_code(&stale, rv, status_flag(status, "settled"));
}

static void add_cause(struct out_table *table, const json_t *version)
{
	long long from = status_integer(version, "from");

	out_table_addf(
		table, from != 0 ? "%s (as %lld)" : "%s", status_text(version, "cause"), from);
}

VERB(deploy_history, VERB_CONNECTED)
{
	static const struct status_column columns[] = {{"VERSION", "version"},
		{"CREATED", "created_at", status_add_text}, {"CAUSE", NULL, add_cause},
		{"STATE", "state"}, {"SERVICE", "service", status_add_json},
		{"DETAIL", "detail", status_add_text}, {0}};
	struct stale stale;
	json_t *versions = json_object_get(KEEP(ctx, read_status(ctx, &stale)), "versions");

	return status_show_rows(ctx, json_pack("{s:O}", "versions", versions), "versions", columns);
}
