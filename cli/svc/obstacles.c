/* SPDX-License-Identifier: Apache-2.0 */
#include "svc/obstacles.h"

#include "cli.h"
#include "definition.h"

#include <poll.h>

/* A host may need a moment to read a new key file. */
#define KEYS_AGAIN_MS 1000

/* Takes the question. The run owns the result. NULL: there is no answer. */
static const json_t *ask(const struct ctx *ctx, json_t *question)
{
	char *text = NULL;

	if (question != NULL) {
		(void)blx_service_obstacles(ctx->client, ctx_dump(ctx, KEEP(ctx, question)),
			ctx_left_ms(ctx), &text, NULL);
	}
	return text != NULL ? json_object_get(KEEP(ctx, status_take(text)), "obstacles") : NULL;
}

static const json_t *ask_all(const struct ctx *ctx)
{
	return ctx->json ? NULL : ask(ctx, json_pack("{s:s}", "kept", "all"));
}

static const json_t *service_read(const struct ctx *ctx)
{
	blx_record *record = NULL;

	return blx_record_get(ctx->client, BLX_RECORD_SERVICE, ctx->args.words[0], READ_LATEST(ctx),
		       &record, NULL) == 0
		       ? KEEP(ctx, record_whole(KEEP(ctx, record)))
		       : NULL;
}

/* ---- definitions ---------------------------------------------------------------- */

/* A name that this command has not given is only a note. */
static void print_name(const struct ctx *ctx, const json_t *obstacle)
{
	const char *kind = status_text(obstacle, "constraint");
	const char *option = strcmp(kind, "node") == 0       ? "on"
			     : strcmp(kind, "not-node") == 0 ? "not-on"
							     : kind;
	bool is_given = false;

	for (size_t i = 0; i < ctx->args.given_count; i++) {
		is_given = is_given || strcmp(ctx->args.given[i].opt->name, option) == 0;
	}
	hint(ctx, "blixard: %s: --%s: %s",
		is_given && !opt_flag(&ctx->args, IF_DECLARED(OPT_REMOVE)) ? "warning" : "note",
		option, status_text(obstacle, "text"));
}

/* A stopped service is often defined before its hosts are prepared. */
static bool is_warning(const struct ctx *ctx, const json_t *obstacle)
{
	const json_t *service;

	if (!status_flag(obstacle, "blocks") ||
		!(status_is(obstacle, "kind", "host") || status_is(obstacle, "kind", "list"))) {
		return status_flag(obstacle, "blocks");
	}
	service = service_read(ctx);
	return service == NULL || status_is(service, "wanted", "Running") ||
	       strcmp(ctx->verb->noun, "job") == 0;
}

void obstacles_warn(const struct ctx *ctx)
{
	const json_t *all =
		ctx->json ? NULL
			  : ask(ctx, json_pack("{s:{s:b}}", "services", ctx->args.words[0], 1));

	FOREACH_ITEM (obstacle, all) {
		if (status_is(obstacle, "kind", "name")) {
			print_name(ctx, obstacle);
		} else {
			hint(ctx, "blixard: %s: %s", is_warning(ctx, obstacle) ? "warning" : "note",
				status_text(obstacle, "message"));
		}
	}
}

void obstacles_warn_of_move(const struct ctx *ctx, const char *node, bool replaces)
{
	const json_t *service = ctx->json ? NULL : service_read(ctx);
	const json_t *data = json_object_get(service, "data");
	const char *source =
		json_string_value(json_array_get(json_object_get(service, "data_nodes"), 0));
	const json_t *all;

	if (source == NULL || strcmp(source, node) == 0 || status_flag(data, "shared") ||
		status_flag(data, "replicated") || status_has_text(data, "drbd")) {
		return;
	}
	all = ask(ctx, json_pack("{s:{s:s}}", "moves", ctx->args.words[0], node));
	FOREACH_ITEM (obstacle, all) {
		if (!replaces || !status_is(obstacle, "kind", "files")) {
			hint_fill(ctx, obstacle, "blixard: warning: {message}");
		}
	}
}

static bool has_node(const json_t *obstacle, const char *node)
{
	FOREACH_ITEM (one, json_object_get(obstacle, "nodes")) {
		if (strcmp(json_string_value(one), node) == 0) {
			return true;
		}
	}
	return status_count(obstacle, "nodes") == 0;
}

/* The member names only the first thing that its list forbids, and no variable or credential. */
const char *obstacles_on_node(const struct ctx *ctx, const char *node, const char *known)
{
	const json_t *all = ask(ctx, json_pack("{s:{s:b}}", "kept", ctx->args.words[0], 1));
	const char *fault = "";
	const char *lines = "";
	bool is_unlisted = false;

	FOREACH_ITEM (obstacle, all) {
		const char *text = status_text(obstacle, "text");

		if (!has_node(obstacle, node) || status_is(obstacle, "kind", "host") ||
			status_is(obstacle, "kind", "place") || out_says(known, text)) {
			continue;
		}
		if (!status_has_text(obstacle, "name")) {
			fault = ctx_format(ctx, "%s\n", text);
		} else if (status_has(obstacle, "line")) {
			lines = ctx_format(ctx, "%sits list of allowed units lacks the line: %s\n",
				lines, status_text(obstacle, "line"));
			is_unlisted = true;
		} else {
			lines = ctx_format(ctx, "%s%s\n", lines, text);
		}
	}
	return ctx_format(ctx, "%s%s", is_unlisted ? fault : "", lines);
}

/* ---- nodes and secrets ---------------------------------------------------------- */

void obstacles_warn_of_node(const struct ctx *ctx, const char *field, const char *value)
{
	const json_t *all = ctx->json || value == NULL
				    ? NULL
				    : ask(ctx, json_pack("{s:{s:{s:s}}}", "nodes",
						       ctx->args.words[0], field, value));

	FOREACH_ITEM (obstacle, all) {
		hint_fill(ctx, obstacle, "blixard: warning: {message}");
	}
}

/* Returns a service that needs a key, by the name of each node that lacks one. */
static json_t *nodes_without_key(const struct ctx *ctx)
{
	const json_t *all = ask_all(ctx);
	json_t *nodes = KEEP(ctx, json_object());

	FOREACH_ITEM (obstacle, all) {
		const json_t *own = json_object_get(obstacle, "nodes");

		for (size_t i = 0; status_is(obstacle, "kind", "key") && i < json_array_size(own);
			i++) {
			ctx_set(ctx, nodes, json_string_value(json_array_get(own, i)),
				json_object_get(obstacle, "name"));
		}
	}
	return nodes;
}

void obstacles_warn_of_keys(const struct ctx *ctx)
{
	json_t *nodes = nodes_without_key(ctx);

	if (json_object_size(nodes) > 0) {
		(void)poll(NULL, 0, KEYS_AGAIN_MS);
		nodes = nodes_without_key(ctx);
	}
	FOREACH_FIELD (node, service, nodes) {
		hint(ctx,
			"blixard: warning: %s does not have this key, so services such as %s "
			"cannot "
			"start there; copy the file to its " BLX_SECRET_KEY_FILE,
			node, json_string_value(service));
	}
}

void obstacles_warn_of_secret(const struct ctx *ctx, const char *secret)
{
	const json_t *all = ask_all(ctx);

	FOREACH_ITEM (obstacle, all) {
		if (status_is(obstacle, "secret", secret)) {
			hint_fill(ctx, obstacle,
				status_has_text(obstacle, "name")
					? "blixard: warning: {name}: {message}"
					: "blixard: warning: {message}");
		}
	}
}
