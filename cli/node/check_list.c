/* SPDX-License-Identifier: Apache-2.0 */
/* node check-list: checks a host's list of allowed units before it is installed. */
#include "cli.h"

#include <string.h>

#define INSTALLED_LIST "/etc/blixard.units"

/* The verb works without a member, so it does not wait long for one. */
#define CONNECT_MS 2000

/* Returns the name of the member; NULL: it does not answer. The run owns the result. */
static const char *member_name(struct ctx *ctx)
{
	char *text = NULL;

	if (ctx->client == NULL || blx_status(ctx->client, ctx_left_ms(ctx), &text, NULL) != 0) {
		return NULL;
	}
	return json_string_value(
		json_object_get(KEEP(ctx, json_loads(KEEP(ctx, text), 0, NULL)), "name"));
}

/* Returns the records of the services that the node has, by name; NULL: they cannot be read. */
static json_t *services_of(struct ctx *ctx, const char *node)
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = ctx_left_ms(ctx)};
	json_t *services = KEEP(ctx, json_object());
	blx_list *list = NULL;

	if (blx_list_children(ctx->client, "/:services", &opts, &list, NULL) != 0) {
		return NULL;
	}
	FOREACH_ENTRY (entry, KEEP(ctx, list)) {
		json_t *record = KEEP(ctx, json_loadb(entry.value, entry.value_len, 0, NULL));

		if (status_is(record, "owner", node)) {
			ctx_set(ctx, services, entry.name, record);
		}
	}
	return services;
}

/* A node that is named must be checked. Otherwise a member is optional. */
static const char *find_node(struct ctx *ctx)
{
	const char *node = opt_text(&ctx->args, OPT_NODE);

	if (node == NULL) {
		ctx_connect_briefly(ctx, ctx_left_or(ctx, CONNECT_MS));
		return member_name(ctx);
	}
	ctx_connect(ctx);
	if (ctx_record(ctx, BLX_RECORD_HOST, node, READ_OPTS(ctx)) == NULL) {
		quit(ctx, fail(ctx, ctx->error));
	}
	return node;
}

static void print_result(const struct ctx *ctx, const json_t *root)
{
	const json_t *problems = json_object_get(root, "problems");
	const json_t *forbidden = json_object_get(root, "forbidden");

	for (size_t i = 0; i < json_array_size(problems); i++) {
		out_fill(json_array_get(problems, i), "{severity}: {message}\n");
	}
	FOREACH_ITEM (note, json_object_get(root, "notes")) {
		out_fill(note, "note: {message}\n");
	}
	for (size_t i = 0; i < json_array_size(forbidden); i++) {
		out_fill(json_array_get(forbidden, i), "warning: the service {service} needs a "
						       "line that the list lacks: {line}\n");
	}
	if (!json_is_true(json_object_get(root, "valid"))) {
		out_fill(root, "{file} is not valid\n");
	} else if (json_is_null(json_object_get(root, "node"))) {
		out_fill(root, "{file} is valid; no member has told which services run\n");
	} else if (json_array_size(forbidden) == 0) {
		out_fill(root, "{file} is valid, and allows all services on {node}\n");
	} else {
		out_fill(root, "{file} is valid, but does not allow all services on {node}\n");
	}
}

VERB(node_check_list, VERB_MEMBER)
{
	const char *file = arg_word(ctx, 0, INSTALLED_LIST);
	const char *node = find_node(ctx);
	const json_t *services = node != NULL ? services_of(ctx, node) : NULL;
	json_t *root = must_answer(
		ctx, blx_allow_list_check(file, services != NULL ? ctx_dump(ctx, services) : NULL,
			     ctx->answer, ctx->error));
	bool has_warnings = json_array_size(json_object_get(root, "problems")) > 0 ||
			    json_array_size(json_object_get(root, "forbidden")) > 0;
	bool is_good = json_is_true(json_object_get(root, "valid")) &&
		       !(has_warnings && opt_flag(&ctx->args, OPT_STRICT));

	(void)json_object_del(root, "rules");
	root = out_json_add(root, "file", out_json_text(input_name(file)));
	root = out_json_add(root, "node", out_json_or_null(services != NULL ? node : NULL));
	return exit_unless(out_show(ctx, root, print_result), is_good);
}
