/* SPDX-License-Identifier: Apache-2.0 */
/* debug timeline. */
#include "cli.h"

/* Only commas separate them, because the name of a directory may have blanks. */
static void add_dirs(const struct ctx *ctx, blx_timeline *timeline, const char *from)
{
	for (char *rest = ctx_format(ctx, "%s", from); rest != NULL && *rest != '\0';) {
		const char *dir = strsep(&rest, ",");

		REFUSE_IF(ctx, dir[0] == '\0' || strlen(dir) >= PATH_MAX,
			"--from: must be like DIR,DIR");
		if (blx_timeline_add_dir(timeline, dir, ctx->error) != 0) {
			quit(ctx, fail_with(ctx, ctx->error->code,
					  "%s; --from takes the data directory of a member that "
					  "has run",
					  ctx->error->message));
		}
	}
}

static void add_time(struct out_table *table, const json_t *event)
{
	out_table_add(
		table, blx__utc_text(status_integer(event, "time_us") / 1000, (char[UTC_SIZE]){0}));
}

static const struct status_column columns[] = {{"TIME", .add = add_time}, {"MEMBER", "member"},
	{"LEVEL", "level"}, {"EVENT", "text"}, {0}};

static void print(const struct ctx *ctx, blx_timeline *timeline)
{
	int format = ctx->json ? BLX_TIMELINE_JSON : BLX_TIMELINE_JSON_BRIEF;
	const char *output = opt_text(&ctx->args, OPT_OUTPUT);
	const char *text = NULL;
	const json_t *root;

	must(ctx, blx_timeline_render(timeline, format, &text, ctx->error));
	root = status_parse(ctx, text);
	FOREACH_FIELD (member, why, json_object_get(root, "missing")) {
		hint(ctx, "the events of %s are missing: %s; --from reads them from its directory",
			member, json_string_value(why));
	}
	if (ctx->json) {
		puts(text);
	} else if (output == NULL || strcmp(output, "table") == 0) {
		status_print_rows(json_object_get(root, "events"), columns);
	} else {
		format = strcmp(output, "svg") == 0 ? BLX_TIMELINE_SVG : BLX_TIMELINE_HTML;
		must(ctx, blx_timeline_render(timeline, format, &text, ctx->error));
		fputs(text, stdout);
	}
}

VERB(debug_timeline, VERB_MEMBER | VERB_DRAWS)
{
	uint64_t ago_ms = arg_quantity(
		ctx, OPT_SINCE, BLX_QUANTITY_DURATION, 1, UINT64_C(365) * CTX_DAY_MS, 0);
	const char *from = opt_text(&ctx->args, OPT_FROM);
	blx_timeline_opts opts = BLX_TIMELINE_OPTS_INIT;
	blx_timeline *timeline = NULL;

	opts.since_us = ago_ms != 0 ? (blx__utc_now_ms() - (int64_t)ago_ms) * 1000 : 0;
	if (from == NULL) {
		opts.timeout_ms = ctx_connect_left_ms(ctx);
	}
	must(ctx, blx_timeline_create(&opts, &timeline, ctx->error));
	KEEP(ctx, timeline);
	if (from == NULL) {
		must(ctx, blx_timeline_add_cluster(timeline, ctx->client, ctx->error));
	} else {
		add_dirs(ctx, timeline, from);
	}
	print(ctx, timeline);
	return EXIT_OK;
}
