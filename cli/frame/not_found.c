/* SPDX-License-Identifier: Apache-2.0 */
/* One file defines services, VMs, deployments and jobs, but each kind has its own verbs. */
#include "command.h"

#include "cli.h"

#include "../../lib/ops/base/members.h"

/* NULL: the noun is of no such kind. */
static const struct kind *kind_of(const char *noun)
{
	for (size_t i = 0; i < KINDS; i++) {
		if (strcmp(name_kinds[i].noun, noun) == 0) {
			return &name_kinds[i];
		}
	}
	return NULL;
}

static int probe(const struct ctx *ctx, const char *directory, const char *name)
{
	blx_read_opts opts = {
		.size = sizeof opts, .consistency = BLX_READ_LOCAL, .timeout_ms = ctx->timeout_ms};
	char path[BLX_PATH_LEN_MAX + 1];

	return snprintf(path, sizeof path, "%s/%s", directory, name) < (int)sizeof path
		       ? ctx_probe(ctx, path, &opts)
		       : BLX_EINVAL;
}

static bool exists(const struct ctx *ctx, const struct kind *kind, const char *name)
{
	return probe(ctx, kind->directory, name) == 0;
}

static void hint_member(const struct ctx *ctx, const char *name)
{
	if (ctx->client != NULL && probe(ctx, "/:nodes", name) == BLX_ENOENT &&
		blx__is_member(ctx->client, name, ctx->timeout_ms)) {
		hint(ctx, "blixard: the member %s runs no services", name);
	}
}

/* A mere voter is in the list of members, so its name looks like that of a node. */
static void hint_members(const struct ctx *ctx)
{
	if (is_among(ctx->verb->noun, "node place") && ctx->args.words_count > 0) {
		hint_member(ctx, ctx->args.words[0]);
	}
	for (size_t i = 0; is_among(ctx->verb->noun, "svc vm start") && i < ctx->args.given_count;
		i++) {
		const struct opt_given *given = &ctx->args.given[i];

		if (is_among(given->opt->name, "node to") && given->value != NULL) {
			hint_member(ctx, given->value);
		}
	}
}

static void hint_kind(const struct ctx *ctx, const struct kind *kind, const char *name)
{
	if (strcmp(kind->noun, "deploy") == 0 && is_among(ctx->verb->noun, "svc vm")) {
		hint(ctx,
			"blixard: %s is a deployment; see \"blixard deploy status %s\", or name a "
			"copy such as %s.1",
			name, name, name);
	} else {
		hint(ctx, "blixard: %s is a %s; see \"blixard %s status %s\"", name, kind->title,
			kind->noun, name);
	}
}

/* Names the verb of the right noun that does what was asked. hint_kind() has named "status". */
static void hint_verb(const struct ctx *ctx, const struct kind *kind, const char *name)
{
	const struct verb *meant = strcmp(ctx->verb->name, "logs") == 0
					   ? verb_find("logs", NULL)
					   : kind_verb(kind, ctx->verb->name);

	if (meant != NULL && meant->words_min <= 1 && strcmp(ctx->verb->name, "status") != 0) {
		hint(ctx, "blixard: did you mean \"blixard %s %s\"?", VERB_TITLE(meant), name);
	}
}

/* systemctl takes the name of the unit. */
static void hint_unit(const struct ctx *ctx, const char *name)
{
	const char *suffix = strrchr(name, '.');

	if (strcmp(ctx->verb->noun, "svc") == 0 && strcmp(ctx->verb->words, "NAME") == 0 &&
		suffix != NULL && strcmp(suffix, ".service") == 0) {
		hint(ctx, "blixard: %s names a unit; did you mean the service \"%.*s\"?", name,
			(int)(suffix - name), name);
	}
}

void not_found_hint(const struct ctx *ctx)
{
	const struct kind *asked = kind_of(ctx->verb->noun);
	const char *name = ctx->args.words[0];

	hint_members(ctx);
	if (asked == NULL || strncmp(ctx->verb->words, "NAME", strlen("NAME")) != 0) {
		return;
	}
	hint_unit(ctx, name);
	if (ctx->client == NULL || exists(ctx, asked, name)) {
		return; /* something else was not found, such as a node or a run */
	}
	for (size_t i = 0; i < KINDS; i++) {
		if (&name_kinds[i] != asked && exists(ctx, &name_kinds[i], name)) {
			hint_kind(ctx, &name_kinds[i], name);
			hint_verb(ctx, &name_kinds[i], name);
			return;
		}
	}
}
