/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether a name is that of a deployment, a job, a VM or a service. */
#include "cli.h"
#include "near.h"

/* More suggestions help nobody. */
#define NEAR_NAMES_MAX 3

const struct kind name_kinds[KINDS] = {
	[KIND_DEPLOYMENT] = {"deploy", "/:deployments", "deployment"},
	[KIND_JOB] = {"job", "/:jobs", "job"},
	[KIND_VM] = {"vm", "/:vms", "VM"},
	[KIND_SERVICE] = {"svc", "/:services", "service"},
};

const struct verb *kind_verb(const struct kind *kind, const char *name)
{
	if (is_among(name, "start run")) {
		name = kind == &name_kinds[KIND_JOB] ? "run" : "start";
	}
	return verb_find(kind->noun, name);
}

/* NULL: there is none. A client may have rights for some kinds only, so a refusal counts only if
 * no other kind has the name. */
static const struct kind *find_kind(const struct ctx *ctx, int consistency)
{
	blx_error refusal = BLX_ERROR_INIT;

	for (size_t i = 0; i < KINDS; i++) {
		const char *path =
			arg_path(ctx, name_kinds[i].directory, "must be a name, without \"/\"");
		blx_value *value = NULL;
		int code = blx_get(
			ctx->client, path, READ_AS(ctx, consistency), &value, NULL, ctx->error);

		blx_value_free(value);
		if (code == 0) {
			return &name_kinds[i];
		}
		if (code == BLX_EPERM) {
			refusal = *ctx->error;
		} else if (code != BLX_ENOENT && code != BLX_ENOVALUE) {
			must(ctx, code);
		}
	}
	if (refusal.code != 0) {
		quit(ctx, fail(ctx, &refusal));
	}
	return NULL;
}

/* Adds the names in a directory that are nearest to the word to the keys of found. *slips is the
 * number of typing errors of those keys. */
static void add_near_names(const struct ctx *ctx, const char *directory, const char *word,
	json_t *found, size_t *slips)
{
	blx_list_opts opts = {
		sizeof opts, .flags = BLX_LIST_NO_VALUES, .timeout_ms = ctx_left_ms(ctx)};
	blx_list *list = NULL;

	(void)blx_list_children(ctx->client, directory, &opts, &list, NULL);
	FOREACH_ENTRY (entry, KEEP(ctx, list)) {
		struct near near;

		near_begin(&near, word, strlen(word));
		near_try(&near, entry.name);
		if (!entry.has_value || near_best(&near) == NULL || near.slips > *slips) {
			continue;
		}
		if (near.slips < *slips) {
			(void)json_object_clear(found);
			*slips = near.slips;
		}
		if (json_object_size(found) < NEAR_NAMES_MAX) {
			(void)json_object_set_nocheck(found, entry.name, json_true());
		}
	}
}

/* Returns what follows the message about an unknown name. */
static const char *advice_for(const struct ctx *ctx, const char *name)
{
	char *word = ctx_format(ctx, "%s", name);
	char *suffix = strrchr(word, '.');
	json_t *found = KEEP(ctx, json_object());
	const char *names = "";
	size_t slips = SIZE_MAX;

	if (ctx_probe(ctx, ctx_format(ctx, "/:nodes/%s", name), READ_AS(ctx, BLX_READ_LOCAL)) ==
		0) {
		return ctx_format(ctx, "%s is a node, see \"blixard node show %s\"", name, name);
	}
	if (suffix != NULL && strcmp(suffix, ".service") == 0) {
		*suffix = '\0'; /* systemctl takes the name of the unit */
	}
	for (size_t i = 0; i < KINDS; i++) {
		add_near_names(ctx, name_kinds[i].directory, word, found, &slips);
	}
	FOREACH_FIELD (near, value, found) {
		names = ctx_format(ctx, "%s%s\"%s\"", names, names[0] != '\0' ? " or " : "", near);
	}
	return names[0] != '\0' ? ctx_format(ctx, "did you mean %s?", names)
				: "\"blixard ls\" lists them";
}

/* A local read needs no quorum. Only a majority can tell that a name does not exist: it may have
 * been defined through another member a moment ago. */
const struct kind *kind_of_argument(struct ctx *ctx)
{
	const struct kind *kind;

	ctx_connect(ctx);
	kind = find_kind(ctx, ctx_consistency(ctx));
	if (kind == NULL && ctx_consistency(ctx) == BLX_READ_LOCAL) {
		kind = find_kind(ctx, BLX_READ_LINEARIZABLE);
	}
	if (kind == NULL) {
		quit(ctx, fail_with(ctx, BLX_ENOENT,
				  "no service, deployment, job or VM has this name; %s",
				  advice_for(ctx, ctx->args.words[0])));
	}
	return kind;
}
