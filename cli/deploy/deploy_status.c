/* SPDX-License-Identifier: Apache-2.0 */
/* deploy ls, status and history. */
#include "cli.h"

/* A version stays Complete when copies fail later. */
#define ROLLOUT                                                                                    \
	"[{?stale}{rollout}|"                                                                      \
	"{rollout=Complete}{?cause}Degraded|{rollout=Reverted}{?cause}Reverted, "                  \
	"degraded|{rollout}]"

/* Reads the status of the first argument, or of all deployments. */
static json_t *read_status(struct ctx *ctx, struct stale *ret_stale)
{
	*ret_stale = stale_report(ctx, "/:deployments");
	return CALL_JSON(ctx, blx_deployment_status, arg_word(ctx, 0, NULL), READ_OPTS(ctx));
}

VERB(deploy_ls, VERB_CONNECTED)
{
	static const struct status_column columns[] = {{"NAME", "name"},
		{"COPIES", "[{+definition.copies}|-]"}, {"READY", "ready"}, {"UPDATED", "updated"},
		{"VERSION", "version"}, {"ROLLOUT", ROLLOUT}, {0}};
	struct stale stale;
	json_t *root = json_pack("{s:o}", "deployments", read_status(ctx, &stale));

	FOREACH_ITEM (status, json_object_get(root, "deployments")) {
		(void)stale_add(ctx, &stale, status);
	}
	return status_show_rows(ctx, root, "deployments", columns);
}

static void print_status(const struct ctx *ctx, const json_t *status)
{
	static const struct status_column fields[] = {{"rollout", ROLLOUT},
		{"version", "{#version}"}, {"copies", "[{+definition.copies}|-]"},
		{"ready", "{#ready}"}, {"verdict", "{verdict}"}, {"cause", "{cause}"},
		{"waiting", "{detail}"}, {"last failure", "{failure}"}, {0}};
	static const struct status_column columns[] = {{"COPY", "name"}, {"NODE", "{node}"},
		{"VERSION", "version"}, {"STATE", "state"},
		{"READY", "[{?withdrawn}withdrawn|{ready}|no]"}, {"DETAIL", "[{cause}|{detail}]"},
		{0}};
	struct out_table table = {.columns = 2};

	out_table_add_fields(&table, status, fields);
	out_table_print(&table);
	status_print_more(json_object_get(status, "copies"), columns);
}

VERB(deploy_status, VERB_CONNECTED)
{
	struct stale stale;
	json_t *status = read_status(ctx, &stale);
	int rv = out_show(ctx, stale_add(ctx, &stale, status), print_status);

	return stale_exit_code(&stale, rv, status_flag(status, "settled"));
}

VERB(deploy_history, VERB_CONNECTED)
{
	static const struct status_column columns[] = {{"VERSION", "version"},
		{"CREATED", "{created_at}"}, {"CAUSE", "{cause}[ (as {from})]"}, {"STATE", "state"},
		{"SERVICE", "{service:json}"}, {"DETAIL", "{detail}"}, {0}};
	struct stale stale;
	json_t *versions = json_object_get(KEEP(ctx, read_status(ctx, &stale)), "versions");

	return status_show_rows(ctx, json_pack("{s:O}", "versions", versions), "versions", columns);
}
