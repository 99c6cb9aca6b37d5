/* SPDX-License-Identifier: Apache-2.0 */
/* debug timeline. */
#include "cli.h"

#include <limits.h>

/* Only commas separate them, because the name of a directory may have blanks. */
static int add_dirs(const struct ctx *ctx, blx_timeline *timeline, const char *from)
{
	blx_error error = BLX_ERROR_INIT;
	char dir[PATH_MAX];

	for (size_t len; *from != '\0'; from += len + (from[len] == ',')) {
		len = strcspn(from, ",");
		if (len == 0 || len >= sizeof dir) {
			return fail_usage(ctx, "--from: must be like DIR,DIR");
		}
		(void)snprintf(dir, sizeof dir, "%.*s", (int)len, from);
		if (blx_timeline_add_dir(timeline, dir, &error) != 0) {
			return fail_with(ctx, error.code,
				"%s; --from takes the data directory of a member that has run",
				error.message);
		}
	}
	return EXIT_OK;
}

static void add_time(struct out_table *table, const json_t *time_us)
{
	char time[UTC_SIZE];

	out_table_add(table, blx__utc_text(json_integer_value(time_us) / 1000, time));
}

static const struct status_column columns[] = {{"TIME", "time_us", add_time}, {"MEMBER", "member"},
	{"LEVEL", "level"}, {"EVENT", "text"}, {0}};

static int print(const struct ctx *ctx, blx_timeline *timeline)
{
	const char *output = opt_text(&ctx->args, "output");
	blx_error error = BLX_ERROR_INIT;
	const char *text = NULL;
	json_t *root = NULL;
	const char *member;
	json_t *why;
	int rv =
		blx_timeline_render(timeline,
			ctx->json ? BLX_TIMELINE_JSON : BLX_TIMELINE_JSON_BRIEF, &text, &error) == 0
			? status_parse(ctx, text, &root)
			: fail(ctx, &error);

	if (rv != EXIT_OK) {
		return rv;
	}
	json_object_foreach(json_object_get(root, "missing"), member, why)
	{
		hint(ctx, "the events of %s are missing: %s; --from reads them from its directory",
			member, json_string_value(why));
	}
	if (ctx->json) {
		puts(text);
	} else if (output == NULL || strcmp(output, "table") == 0) {
		rv = status_print_rows(ctx, json_object_get(root, "events"), columns);
	} else if (blx_timeline_render(timeline,
			   strcmp(output, "svg") == 0 ? BLX_TIMELINE_SVG : BLX_TIMELINE_HTML, &text,
			   &error) == 0) {
		fputs(text, stdout);
	} else {
		rv = fail(ctx, &error);
	}
	json_decref(root);
	return rv;
}

static int debug_timeline(struct ctx *ctx)
{
	const char *since = opt_text(&ctx->args, "since");
	const char *from = opt_text(&ctx->args, "from");
	blx_timeline_opts opts = BLX_TIMELINE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_timeline *timeline = NULL;
	uint64_t ago_ms = 0;
	int rv;

	if (ctx_quantity(ctx, "since", BLX_QUANTITY_DURATION, 1, UINT64_C(365) * CTX_DAY_MS,
		    &ago_ms) != 0) {
		return EXIT_USAGE;
	}
	opts.since_us = since != NULL ? (blx__utc_now_ms() - (int64_t)ago_ms) * 1000 : 0;
	rv = from == NULL ? ctx_connect(ctx) : EXIT_OK;
	if (rv != EXIT_OK) {
		return rv;
	}
	opts.timeout_ms = from == NULL ? ctx_left_ms(ctx) : 0;
	if (blx_timeline_create(&opts, &timeline, &error) != 0 ||
		(from == NULL && blx_timeline_add_cluster(timeline, ctx->client, &error) != 0)) {
		rv = fail(ctx, &error);
	} else if (from != NULL) {
		rv = add_dirs(ctx, timeline, from);
	}
	rv = rv != EXIT_OK ? rv : print(ctx, timeline);
	blx_timeline_free(timeline);
	return rv;
}

static const struct opt opts_timeline[] = {
	{"from", 0, "DIR,...", "read these data directories, and ask no member"},
	{"since", 0, "DURATION", "only events that are at most this old"},
	{0},
};

const struct verb verb_debug_timeline = {"debug", "timeline", "", 0, 0, VERB_MEMBER | VERB_DRAWS,
	.summary = "show what happened on all members, in order",
	.notes = "Merges the black boxes of the members, by their clocks. Needs no quorum.\n"
		 "-o svg and -o html draw who led, voted, and lost a connection.\n",
	.opts = opts_timeline, .run = debug_timeline};
