/* SPDX-License-Identifier: Apache-2.0 */
/* deploy ls, status and history. */
#include "cli.h"

static int64_t number_of(const json_t *object, const char *field)
{
	return json_integer_value(json_object_get(object, field));
}

/* Reads the status of the first argument, or of all deployments. */
static json_t *read_status(struct ctx *ctx, struct stale *ret_stale)
{
	*ret_stale = stale_report(ctx, "/:deployments");
	return must_answer(ctx, blx_deployment_status(ctx->client, arg_word(ctx, 0, NULL),
					READ_OPTS(ctx), ctx->answer, ctx->error));
}

static void add_copies(struct out_table *table, const json_t *status)
{
	const json_t *copies = json_object_get(json_object_get(status, "definition"), "copies");

	if (json_is_string(copies)) {
		out_table_add(table, json_string_value(copies));
	} else {
		out_table_add_number(table, (uint64_t)json_integer_value(copies));
	}
}

static int deploy_ls(struct ctx *ctx)
{
	static const struct status_column columns[] = {{"NAME", "name"},
		{"COPIES", NULL, add_copies}, {"READY", "ready"}, {"UPDATED", "updated"},
		{"VERSION", "version"}, {"ROLLOUT", "rollout"}, {0}};
	struct stale stale;
	json_t *root = json_pack("{s:o}", "deployments", read_status(ctx, &stale));

	return status_show_rows(ctx, root, "deployments", columns);
}

const struct verb verb_deploy_ls = {"deploy", "ls", "", 0, 0, VERB_CONNECTED,
	.summary = "list the deployments", .opts = opts_consistent, .run = deploy_ls};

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
	struct out_table table;

	out_table_init(&table, 2);
	out_table_add_field(&table, "rollout", status_text(status, "rollout"));
	out_table_add(&table, "version");
	out_table_add_number(&table, (uint64_t)number_of(status, "version"));
	out_table_add(&table, "copies");
	add_copies(&table, status);
	out_table_add(&table, "ready");
	out_table_add_number(&table, (uint64_t)number_of(status, "ready"));
	out_table_add_field(&table, "waiting", status_text(status, "detail"));
	out_table_add_field(&table, "last failure", status_text(status, "failure"));
	out_table_print(&table);
	if (json_array_size(copies) > 0) {
		printf("\n");
		status_print_rows(copies, columns);
	}
}

static int deploy_status(struct ctx *ctx)
{
	struct stale stale;
	json_t *status = read_status(ctx, &stale);
	int rv = out_show(ctx, status, print_status);

	return stale_exit_code(&stale, rv, status_flag(status, "settled"));
}

const struct verb verb_deploy_status = {"deploy", "status", "NAME", 1, 1, VERB_CONNECTED,
	.summary = "show the rollout and the copies of a deployment",
	.notes = "Exit 1: not all copies are ready and of the current version. Exit 3: the member\n"
		 "has no leader, so the state is stale.\n",
	.opts = opts_consistent, .run = deploy_status};

static void print_history(const struct ctx *ctx, const json_t *root)
{
	struct out_table table =
		out_table_of("VERSION", "CREATED", "CAUSE", "STATE", "SERVICE", "DETAIL", NULL);

	FOREACH_ITEM (version, json_object_get(root, "versions")) {
		char *service = json_dumps(json_object_get(version, "service"), JSON_COMPACT);

		out_table_add_number(&table, (uint64_t)number_of(version, "version"));
		out_table_add(&table, status_text(version, "created_at"));
		if (number_of(version, "from") != 0) {
			out_table_addf(&table, "%s (as %" PRId64 ")", status_text(version, "cause"),
				number_of(version, "from"));
		} else {
			out_table_add(&table, status_text(version, "cause"));
		}
		out_table_add(&table, status_text(version, "state"));
		out_table_add(&table, service != NULL ? service : "");
		out_table_add(&table, status_text(version, "detail"));
		free(service);
	}
	out_table_print(&table);
}

static int deploy_history(struct ctx *ctx)
{
	struct stale stale;
	json_t *versions = json_object_get(KEEP(ctx, read_status(ctx, &stale)), "versions");

	return out_show(ctx, json_pack("{s:O}", "versions", versions), print_history);
}

const struct verb verb_deploy_history = {"deploy", "history", "NAME", 1, 1, VERB_CONNECTED,
	.summary = "list the last versions of a deployment", .opts = opts_consistent,
	.run = deploy_history};
