/* SPDX-License-Identifier: Apache-2.0 */
/* deploy ls, status and history. */
#include "cli.h"
#include "stale.h"

static int64_t number_of(const json_t *object, const char *field)
{
	return json_integer_value(json_object_get(object, field));
}

/* Reads the status of the first argument, or of all deployments. */
static int read_status(struct ctx *ctx, json_t **ret_root, struct stale *ret_stale)
{
	blx_error error = BLX_ERROR_INIT;
	blx_read_opts opts;
	char *text = NULL;

	stale_check(ctx, "/:deployments", ret_stale);
	stale_warn(ctx, ret_stale);
	opts = ctx_read_opts(ctx);
	if (blx_deployment_status(ctx->client,
		    ctx->args.words_count > 0 ? ctx->args.words[0] : NULL, &opts, &text,
		    &error) != 0) {
		return fail(ctx, &error);
	}
	*ret_root = json_loads(text, 0, NULL);
	blx_free(text);
	return EXIT_OK;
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

static int print_list(const struct ctx *ctx, const json_t *root)
{
	static const char *const heads[] = {
		"NAME", "COPIES", "READY", "UPDATED", "VERSION", "ROLLOUT"};
	const json_t *list = json_object_get(root, "deployments");
	struct out_table table;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *status = json_array_get(list, i);

		out_table_add(&table, status_text(status, "name"));
		add_copies(&table, status);
		out_table_add_number(&table, (uint64_t)number_of(status, "ready"));
		out_table_add_number(&table, (uint64_t)number_of(status, "updated"));
		out_table_add_number(&table, (uint64_t)number_of(status, "version"));
		out_table_add(&table, status_text(status, "rollout"));
	}
	return out_table_finish(ctx, &table);
}

static int deploy_ls(struct ctx *ctx)
{
	json_t *list = NULL;
	struct stale stale;
	int rv = read_status(ctx, &list, &stale);

	return rv != EXIT_OK ? rv
			     : out_show(ctx, json_pack("{s:o}", "deployments", list), print_list);
}

const struct verb verb_deploy_ls = {"deploy", "ls", "", 0, 0, VERB_CONNECTED,
	.summary = "list the deployments", .opts = opts_consistent, .run = deploy_ls};

static int print_copies(const struct ctx *ctx, const json_t *list)
{
	static const char *const heads[] = {"COPY", "NODE", "VERSION", "STATE", "READY", "DETAIL"};
	struct out_table table;

	out_printf("\n");
	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *copy = json_array_get(list, i);
		const char *ready = json_is_true(json_object_get(copy, "ready")) ? "yes" : "no";

		out_table_add(&table, status_text(copy, "name"));
		out_table_add(&table, status_text(copy, "node"));
		out_table_add_number(&table, (uint64_t)number_of(copy, "version"));
		out_table_add(&table, status_text(copy, "state"));
		out_table_add(&table,
			json_is_true(json_object_get(copy, "withdrawn")) ? "withdrawn" : ready);
		out_table_add(&table, status_text(copy, "detail"));
	}
	return out_table_finish(ctx, &table);
}

static int print_status(const struct ctx *ctx, const json_t *status)
{
	const json_t *copies = json_object_get(status, "copies");
	struct out_table table;
	int rv;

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
	rv = out_table_finish(ctx, &table);
	return rv == EXIT_OK && json_array_size(copies) > 0 ? print_copies(ctx, copies) : rv;
}

static int deploy_status(struct ctx *ctx)
{
	json_t *status = NULL;
	struct stale stale;
	int rv = read_status(ctx, &status, &stale);
	bool is_settled = json_is_true(json_object_get(status, "settled"));

	rv = rv != EXIT_OK ? rv : out_show(ctx, status, print_status);
	if (rv == EXIT_OK && stale.state.is_stale) {
		return EXIT_NOQUORUM;
	}
	return rv == EXIT_OK && !is_settled ? EXIT_FAILED : rv;
}

const struct verb verb_deploy_status = {"deploy", "status", "NAME", 1, 1, VERB_CONNECTED,
	.summary = "show the rollout and the copies of a deployment",
	.notes = "Exit 1: not all copies are ready and of the current version. Exit 3: the member\n"
		 "has no leader, so the state is stale.\n",
	.opts = opts_consistent, .run = deploy_status};

static int print_history(const struct ctx *ctx, const json_t *root)
{
	static const char *const heads[] = {
		"VERSION", "CREATED", "CAUSE", "STATE", "SERVICE", "DETAIL"};
	const json_t *list = json_object_get(root, "versions");
	struct out_table table;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *version = json_array_get(list, i);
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
	return out_table_finish(ctx, &table);
}

static int deploy_history(struct ctx *ctx)
{
	json_t *status = NULL;
	struct stale stale;
	int rv = read_status(ctx, &status, &stale);

	if (rv == EXIT_OK) {
		rv = out_show(ctx,
			json_pack("{s:O}", "versions", json_object_get(status, "versions")),
			print_history);
	}
	json_decref(status);
	return rv;
}

const struct verb verb_deploy_history = {"deploy", "history", "NAME", 1, 1, VERB_CONNECTED,
	.summary = "list the last versions of a deployment", .opts = opts_consistent,
	.run = deploy_history};
