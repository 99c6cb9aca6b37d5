/* SPDX-License-Identifier: Apache-2.0 */
/* release ls, and the release in the status of other nouns. apply/apply.c has the rollback. */
#include "cli.h"

/* Of the column CHANGED, without the count of what does not fit. */
#define CHANGES_WIDTH 50

const json_t *releases_read(struct ctx *ctx)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = ctx_left_ms(ctx)};
	char *text = NULL;

	ctx_connect(ctx);
	(void)blx_release_list(ctx->client, &opts, &text, NULL);
	return KEEP(ctx, status_take(text));
}

json_t *release_find(const json_t *releases, long long number)
{
	FOREACH_ITEM (release, json_object_get(releases, "releases")) {
		if (status_integer(release, "number") == number) {
			return release;
		}
	}
	return NULL;
}

json_t *release_of(const json_t *releases, const char *name)
{
	const json_t *entry = json_object_get(json_object_get(releases, "entries"), name);

	return release_find(releases, status_integer(entry, "release"));
}

void release_add(const struct ctx *ctx, json_t *status, const json_t *release)
{
	json_t *brief = release != NULL ? KEEP(ctx, json_deep_copy(release)) : NULL;

	if (status != NULL && release != NULL) {
		(void)json_object_del(brief, "changes");
		ctx_set(ctx, status, "release", brief);
	}
}

void release_add_of(struct ctx *ctx, json_t *status, const char *name)
{
	release_add(ctx, status, release_of(releases_read(ctx), name));
}

const char *release_template(const json_t *release)
{
	bool has_label = status_has_text(release, "label");

	if (status_has(release, "rollback_to")) {
		return has_label ? "{number} (as {rollback_to}) {label}"
				 : "{number} (as {rollback_to})";
	}
	return has_label ? "{number} {label}" : "{number}";
}

const char *release_title(const struct ctx *ctx, const json_t *release)
{
	return ctx_fill(ctx, release, release_template(release));
}

const char *release_line(const struct ctx *ctx, const json_t *status)
{
	const json_t *release = json_object_get(status, "release");

	return release != NULL ? ctx_format(ctx, "%s%s%s", release_title(ctx, release),
					 status_flag(release, "incomplete") ? " (incomplete)" : "",
					 ctx_fill(ctx, release, ", by {author} at {created_at}"))
			       : "";
}

/* As in "+cache, app (program, env), -old". */
static const char *changes_of(const struct ctx *ctx, const json_t *release)
{
	const json_t *changes = json_object_get(release, "changes");
	const char *text = "";

	for (size_t i = 0; i < json_array_size(changes); i++) {
		const json_t *change = json_array_get(changes, i);
		bool has_fields = status_count(change, "fields") > 0 &&
				  !is_among(status_text(change, "kind"), "file setting");
		const char *one = ctx_fill(ctx, change,
			status_is(change, "action", "add")      ? "+{name}"
			: status_is(change, "action", "remove") ? "-{name}"
			: has_fields                            ? "{name} ({fields:list})"
								: "{name}");

		if (i > 0 && strlen(text) + strlen(one) > CHANGES_WIDTH) {
			return ctx_format(
				ctx, "%s and %zu more", text, json_array_size(changes) - i);
		}
		text = ctx_format(ctx, "%s%s%s", text, i > 0 ? ", " : "", one);
	}
	return text;
}

static void print_releases(const struct ctx *ctx, const json_t *root)
{
	struct out_table table =
		out_table_of("RELEASE", "LABEL", "CREATED", "AUTHOR", "CHANGED", NULL);

	FOREACH_ITEM (release, json_object_get(root, "releases")) {
		out_table_fill(&table, release,
			status_flag(release, "incomplete")   ? "{number} (incomplete)"
			: status_has(release, "rollback_to") ? "{number} (as {rollback_to})"
			: status_flag(release, "failed")     ? "{number} (failed)"
							     : "{number}");
		out_table_add(&table,
			status_has_text(release, "label") ? status_text(release, "label") : "-");
		out_table_fill(&table, release, "{created_at}");
		out_table_fill(&table, release, "{author}");
		out_table_add(&table, changes_of(ctx, release));
	}
	out_table_print(&table);
}

VERB(release_ls, VERB_CONNECTED)
{
	(void)stale_report(ctx, NULL);
	return out_show(ctx, CALL_JSON(ctx, blx_release_list, READ_OPTS(ctx)), print_releases);
}
