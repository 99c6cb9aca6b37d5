/* SPDX-License-Identifier: Apache-2.0 */
/* region diff, replay: the writes that an old primary has and its successor lacks. */
#include "cli.h"

#define FILE_SIZE_MAX ((size_t)1 << 30)

/* The table shows this many bytes of a value. */
#define SHOWN_BYTES 60

/* ---- diff ------------------------------------------------------------------------- */

static const char *fate_of(const json_t *entry)
{
	if (status_flag(entry, "kept")) {
		return "kept";
	}
	if (status_flag(entry, "uncertain")) {
		return "unknown";
	}
	return status_flag(entry, "superseded") ? "superseded" : "lost";
}

static void add_row(struct out_table *table, const json_t *entry)
{
	const json_t *value = json_object_get(entry, "value");
	size_t len = json_string_length(value);

	out_table_add(table, fate_of(entry));
	out_table_fill(table, entry, "path");
	out_table_fill(table, entry, "revision");
	if (value != NULL) {
		out_table_add_bytes(
			table, json_string_value(value), len < SHOWN_BYTES ? len : SHOWN_BYTES);
	} else if (status_flag(entry, "removed")) {
		out_table_add(table, "(removed)");
	} else {
		out_table_add(table, status_flag(entry, "kept") ? "-" : "(binary)");
	}
}

/* Prints the list of a page as JSON, or adds it to the table. */
static void show(const struct ctx *ctx, struct out_table *table, const json_t *list, bool is_kept)
{
	FOREACH_ITEM (entry, list) {
		ctx_set(ctx, entry, "kept", json_boolean(is_kept));
		if (!ctx->json) {
			add_row(table, entry);
		} else if (out_json(ctx, json_incref(entry)) != EXIT_OK) {
			quit(ctx, EXIT_FAILED);
		}
	}
}

/* Frees the page, and returns the next one; after NULL the first. NULL: the error is printed. */
static json_t *turn_page(struct ctx *ctx, json_t *page, int *ret_exit_code)
{
	int code;

	ctx_restart(ctx);
	code = TRY(ctx, blx_region_diff, json_string_value(json_object_get(page, "next")),
		ctx_left_ms(ctx), ctx->answer);
	json_decref(page);
	*ret_exit_code = code == 0 ? EXIT_OK : fail(ctx, ctx->error);
	return code == 0 ? must_answer(ctx, code) : NULL;
}

VERB(region_diff, VERB_CONNECTED)
{
	struct out_table table = {0};
	int rv;
	json_t *page = turn_page(ctx, NULL, &rv);

	if (page == NULL) {
		return rv;
	}
	if (!status_flag(page, "exact")) {
		hint(ctx, "the state at which the clusters parted is not fully known, so this "
			  "lists all that may be lost; check each line");
	}
	if (!ctx->json) {
		table = out_table_of("FATE", "PATH", "REVISION", "VALUE", NULL);
	}
	for (;; page = turn_page(ctx, page, &rv)) {
		show(ctx, &table, json_object_get(page, "lost"), false);
		show(ctx, &table, json_object_get(page, "kept"), true);
		if (!json_is_string(json_object_get(page, "next"))) {
			break;
		}
	}
	json_decref(page);
	out_table_print(&table);
	return rv;
}

/* ---- replay ----------------------------------------------------------------------- */

static int replay_all(struct ctx *ctx, blx_replay *replay)
{
	static const char *const results[] = {"applied", "present", "conflict", "skipped"};
	const char *path = NULL;
	unsigned conflicts = 0;
	int result = 0;
	int rv = EXIT_OK;

	while (rv == EXIT_OK) {
		ctx_restart(ctx);
		CALL(ctx, blx_replay_next, replay, ctx_left_ms(ctx), &path, &result);
		if (path == NULL) {
			break;
		}
		conflicts += result == BLX_REPLAY_CONFLICT;
		rv = out_result(ctx,
			json_pack("{s:s, s:s}", "path", path, "result", results[result]),
			"%-9s%s\n", results[result], path);
	}
	if (rv != EXIT_OK || conflicts == 0) {
		return rv;
	}
	return fail_with(ctx, BLX_ECONFLICT,
		"this cluster has changed %u of the paths, or may have; --force overwrites them",
		conflicts);
}

VERB(region_replay, VERB_MEMBER | VERB_LONG)
{
	struct input input = input_text(ctx, ctx->args.words[0], FILE_SIZE_MAX);
	blx_replay *replay = NULL;
	int code = blx_replay_create(
		input.bytes, input.len, opt_flag(&ctx->args, OPT_FORCE), &replay, ctx->error);

	run_release(ctx); /* the input may be large */
	REFUSE_IF(ctx, code == BLX_EINVAL, "%s", ctx->error->message);
	must(ctx, code);
	return replay_all(ctx, KEEP(ctx, replay));
}
