/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot save, verify, inspect. */
#include "cli.h"
#include "svc/program.h"

/* Tells the user if the file may lack writes that the primary had acknowledged. */
static void warn_if_not_current(const struct ctx *ctx, const char *path)
{
	char *text = NULL;
	json_t *info = blx_snapshot_inspect(path, &text, NULL) == 0 ? status_take(text) : NULL;

	if (status_is(info, "consistency", "stale")) {
		hint(ctx, "warning: this backup is stale: no majority has confirmed it");
	} else if (status_is(info, "consistency", "not_primary")) {
		hint(ctx, "warning: this backup is of a cluster that is not the primary, and may "
			  "lack the primary's latest writes");
	}
	json_decref(info);
}

VERB(snapshot_save, VERB_CONNECTED | VERB_LONG)
{
	const char *path = ctx->args.words[0];
	bool is_stale = opt_flag(&ctx->args, OPT_STALE);
	int rv;

	progress_begin(ctx);
	rv = (is_stale ? blx_snapshot_save_stale : blx_snapshot_save)(
		ctx->client, path, ctx_left_ms(ctx), ctx->error);
	if (rv != 0) {
		int status = fail(ctx, ctx->error);

		if (!is_stale && (rv == BLX_ENOQUORUM || rv == BLX_EREMOVED)) {
			hint(ctx, "--stale saves what this member has, however old it is");
		}
		return status;
	}
	progress_end();
	warn_if_not_current(ctx, path);
	program_hint_of_backup(ctx);
	return out_result(
		ctx, json_pack("{s:o}", "saved", out_json_text(path)), "saved %s\n", path);
}

VERB(snapshot_verify, 0)
{
	const char *path = ctx->args.words[0];

	progress_begin(ctx);
	must(ctx, blx_snapshot_verify(path, ctx->error));
	progress_end();
	warn_if_not_current(ctx, path);
	return out_result(ctx, json_pack("{s:o, s:b}", "file", out_json_text(path), "ok", true),
		"%s: ok\n", path);
}

static void print_info(const struct ctx *ctx, const json_t *info)
{
	status_print_fields(info, NULL);
	if (json_array_size(json_object_get(info, "members")) > 0) {
		printf("\n");
		status_print_members(ctx, info);
	}
}

VERB(snapshot_inspect, 0)
{
	json_t *info =
		must_answer(ctx, blx_snapshot_inspect(ctx->args.words[0], ctx->answer, ctx->error));

	return out_show(ctx, info, print_info);
}
