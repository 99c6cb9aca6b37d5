/* SPDX-License-Identifier: Apache-2.0 */
/* region diff, replay: the writes that an old primary has and its successor lacks. */
#include "cli.h"

#define FILE_SIZE_MAX ((size_t)1 << 30)

/* The table shows this many bytes of a value. */
#define SHOWN_BYTES 60

/* ---- diff ------------------------------------------------------------------------- */

static void add_row(struct out_table *table, const json_t *entry)
{
	const json_t *value = json_object_get(entry, "value");
	size_t len = json_string_length(value);

	out_table_add(table, status_flag(entry, "kept")         ? "kept"
			     : status_flag(entry, "uncertain")  ? "unknown"
			     : status_flag(entry, "superseded") ? "superseded"
								: "lost");
	status_add_cell(table, json_object_get(entry, "path"));
	status_add_cell(table, json_object_get(entry, "revision"));
	if (value != NULL) {
		out_table_add_bytes(
			table, json_string_value(value), len < SHOWN_BYTES ? len : SHOWN_BYTES);
	} else {
		out_table_add(table, status_flag(entry, "removed") ? "(removed)"
				     : status_flag(entry, "kept")  ? "-"
								   : "(binary)");
	}
}

/* Prints the list of a page as JSON, or adds it to the table. Returns 0 or the exit code. */
static int show(const struct ctx *ctx, struct out_table *table, const json_t *list, bool is_kept)
{
	int rv = 0;
	size_t i;

	for (i = 0; rv == 0 && i < json_array_size(list); i++) {
		json_t *entry = json_array_get(list, i);

		if (json_object_set_new(entry, "kept", json_boolean(is_kept)) != 0) {
			rv = fail_with(ctx, BLX_ENOMEM, "out of memory");
		} else if (ctx->json) {
			rv = out_json(ctx, json_incref(entry));
		} else {
			add_row(table, entry);
		}
	}
	return rv;
}

/* Replaces the page by the next one; NULL by the first. Returns 0 or the exit code. */
static int turn_page(struct ctx *ctx, json_t **page)
{
	blx_error error = BLX_ERROR_INIT;
	char *text;
	int rv;

	ctx_restart(ctx);
	if (blx_region_diff(ctx->client, json_string_value(json_object_get(*page, "next")),
		    ctx_left_ms(ctx), &text, &error) != 0) {
		return fail(ctx, &error);
	}
	json_decref(*page);
	*page = NULL;
	rv = status_parse(ctx, text, page);
	blx_free(text);
	return rv;
}

static int region_diff(struct ctx *ctx)
{
	static const char *const heads[] = {"FATE", "PATH", "REVISION", "VALUE"};
	struct out_table table;
	json_t *page = NULL;
	int written;
	int rv = ctx_connect(ctx);

	rv = rv != 0 ? rv : turn_page(ctx, &page);
	if (rv != 0) {
		return rv;
	}
	if (!status_flag(page, "exact")) {
		hint(ctx, "the state at which the clusters parted is not fully known, so this "
			  "lists all that may be lost; check each line");
	}
	if (!ctx->json) {
		out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	}
	while (rv == 0) {
		rv = show(ctx, &table, json_object_get(page, "lost"), false);
		rv = rv != 0 ? rv : show(ctx, &table, json_object_get(page, "kept"), true);
		if (rv != 0 || !json_is_string(json_object_get(page, "next"))) {
			break;
		}
		rv = turn_page(ctx, &page);
	}
	json_decref(page);
	written = ctx->json ? 0 : out_table_finish(ctx, &table);
	return rv != 0 ? rv : written;
}

const struct verb verb_region_diff = {"region", "diff", "", 0, 0, VERB_MEMBER,
	.summary = "list the writes that the new primary lacks",
	.notes = "For a follower in the state \"diverged\". -o json prints whole values, as the "
		 "input\n"
		 "of \"region replay\". Exit 5: the state is another.\n",
	.run = region_diff};

/* ---- replay ----------------------------------------------------------------------- */

static int replay_all(struct ctx *ctx, blx_replay *replay)
{
	static const char *const results[] = {"applied", "present", "conflict", "skipped"};
	blx_error error = BLX_ERROR_INIT;
	const char *path = NULL;
	unsigned conflicts = 0;
	int result = 0;
	int rv;

	ctx_restart(ctx);
	rv = ctx_connect(ctx);
	while (rv == 0) {
		ctx_restart(ctx);
		if (blx_replay_next(
			    ctx->client, replay, ctx_left_ms(ctx), &path, &result, &error) != 0) {
			return fail(ctx, &error);
		}
		if (path == NULL) {
			break;
		}
		conflicts += result == BLX_REPLAY_CONFLICT;
		if (ctx->json) {
			rv = out_json(ctx,
				json_pack("{s:s, s:s}", "path", path, "result", results[result]));
		} else {
			printf("%-9s", results[result]);
			out_text(stdout, path);
			printf("\n");
		}
	}
	return rv != 0 || conflicts == 0 ? rv
					 : fail_with(ctx, BLX_ECONFLICT,
						   "this cluster has changed %u of the paths, or "
						   "may have; --force overwrites them",
						   conflicts);
}

static int region_replay(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	blx_replay *replay = NULL;
	struct input input;
	int rv = input_text(ctx, ctx->args.words[0], FILE_SIZE_MAX, &input);

	if (rv != 0) {
		return rv;
	}
	rv = blx_replay_create(
		input.bytes, input.len, opt_flag(&ctx->args, "force"), &replay, &error);
	input_finish(&input);
	if (rv != 0) {
		return rv == BLX_EINVAL ? fail_usage(ctx, "%s", error.message) : fail(ctx, &error);
	}
	rv = replay_all(ctx, replay);
	blx_replay_free(replay);
	return rv;
}

static const struct opt opts_region_replay[] = {
	{"force", 0, NULL, "also overwrite what this cluster has changed"},
	{0},
};

const struct verb verb_region_replay = {"region", "replay", "FILE|-", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "apply lost writes at the new primary",
	.notes = "FILE is from \"region diff -o json\". Each line is one write. Records below /: "
		 "and\n"
		 "values with conditions are skipped. Exit 5: this cluster has changed some of "
		 "the\n"
		 "paths since its promotion; these keep their values.\n",
	.opts = opts_region_replay, .run = region_replay};
