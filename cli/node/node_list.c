/* SPDX-License-Identifier: Apache-2.0 */
/* node ls, node show: the records, with each node's free resources and last contact. */
#include "cli.h"

struct more {
	blx_place_model *model; /* owned; NULL: the free resources are not known */
	json_t *members;        /* owned */
};

static int more_begin(struct ctx *ctx, void *data)
{
	struct more *more = data;
	blx_error error = BLX_ERROR_INIT;
	blx_read_opts opts = ctx_read_opts(ctx);
	int rv = blx_place_model_read(ctx->client, &opts, &more->model, &error);
	json_t *root;

	/* The model has all services. It may be too big, and with shards it needs a quorum in each
	 * group. An operator must see the nodes then, too. */
	if (rv == BLX_ENOQUORUM || rv == BLX_ETOOBIG) {
		hint(ctx, "blixard: the free resources are not known: %s", error.message);
	} else if (rv != 0) {
		return fail(ctx, &error);
	}
	if (status_read(ctx->client, ctx_left_ms(ctx), &root, &error) != 0) {
		return fail(ctx, &error);
	}
	more->members = json_incref(json_object_get(root, "members"));
	json_decref(root);
	return 0;
}

static void fill_free(const char *name, json_t *root, const blx_place_model *model)
{
	blx_place_node node = {.size = sizeof node};
	size_t i;

	(void)json_object_set_new(root, "cpu_free", json_null());
	(void)json_object_set_new(root, "memory_free", json_null());
	for (i = 0; model != NULL && blx_place_model_node_at(model, i, &node) == 0; i++) {
		if (strcmp(node.name, name) == 0) {
			(void)json_object_set_new(
				root, "cpu_free", json_integer((json_int_t)node.cpu_free));
			(void)json_object_set_new(
				root, "memory_free", json_integer((json_int_t)node.memory_free));
		}
	}
}

static void fill(const char *name, json_t *root, void *data)
{
	const struct more *more = data;
	json_t *member;
	size_t i;

	fill_free(name, root, more->model);
	json_array_foreach(more->members, i, member)
	{
		const char *is = json_string_value(json_object_get(member, "name"));
		json_t *at = json_object_get(member, "last_heartbeat");
		json_t *written = json_object_get(root, "last_heartbeat");

		if (is != NULL && strcmp(is, name) == 0 &&
			json_integer_value(at) > json_integer_value(written)) {
			(void)json_object_set(root, "last_heartbeat", at);
		}
	}
}

static int list_with(struct ctx *ctx, int (*show)(struct ctx *, int, const struct record_more *))
{
	struct more data = {.model = NULL};
	struct record_more more = {more_begin, fill, &data};
	int rv = show(ctx, BLX_RECORD_HOST, &more);

	blx_place_model_free(data.model);
	json_decref(data.members);
	return rv;
}

static int node_ls(struct ctx *ctx)
{
	return list_with(ctx, record_ls);
}

const struct verb verb_node_ls = {"node", "ls", "", 0, 0, VERB_MEMBER, .summary = "list the nodes",
	.opts = opts_consistent, .run = node_ls};

static int node_show(struct ctx *ctx)
{
	return list_with(ctx, record_show);
}

const struct verb verb_node_show = {"node", "show", "NAME", 1, 1, VERB_MEMBER,
	.summary = "show the record of a node", .opts = opts_consistent, .run = node_show};
