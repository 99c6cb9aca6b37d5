/* SPDX-License-Identifier: Apache-2.0 */
/* node ls, node show: the records, with each node's free resources and last contact. */
#include "cli.h"

struct more {
	blx_place_model *model; /* of the run; NULL: the free resources are not known */
	json_t *members;        /* of the run */
};

static const void *more_begin(struct ctx *ctx)
{
	struct more *more = ctx_alloc(ctx, sizeof *more);
	int rv = TRY(ctx, blx_place_model_read, READ_OPTS(ctx), &more->model);

	/* The model has all services. It may be too big, and with shards it needs an answer of each
	 * group. An operator must see the nodes then, too. */
	if (rv == BLX_ENOQUORUM || rv == BLX_ETIMEOUT || rv == BLX_ETOOBIG) {
		hint(ctx, "blixard: the free resources are not known: %s", ctx->error->message);
	} else {
		must(ctx, rv);
	}
	KEEP(ctx, more->model);
	more->members = json_object_get(status_get(ctx), "members");
	return more;
}

static void fill_free(const char *name, json_t *root, const blx_place_model *model)
{
	blx_place_node node = {.size = sizeof node};
	bool is_known = false;

	for (size_t i = 0;
		!is_known && model != NULL && blx_place_model_node_at(model, i, &node) == 0; i++) {
		is_known = strcmp(node.name, name) == 0;
	}
	(void)json_object_set_new(
		root, "cpu_free", is_known ? json_integer(node.cpu_free) : json_null());
	(void)json_object_set_new(
		root, "memory_free", is_known ? json_integer(node.memory_free) : json_null());
}

static void fill(const struct ctx *ctx, const char *name, json_t *root, const void *data)
{
	const struct more *more = data;

	fill_free(name, root, more->model);
	FOREACH_ITEM (member, more->members) {
		json_t *at = json_object_get(member, "last_heartbeat");
		json_t *written = json_object_get(root, "last_heartbeat");

		if (status_is(member, "name", name) &&
			json_integer_value(at) > json_integer_value(written)) {
			(void)json_object_set(root, "last_heartbeat", at);
		}
	}
}

static const struct record_more computed = {more_begin, fill};

VERB_BY(node_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_HOST, .data = &computed);
VERB_BY(node_show, record_verb_show, VERB_MEMBER, .record = BLX_RECORD_HOST, .data = &computed);
