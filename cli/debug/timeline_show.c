/* SPDX-License-Identifier: Apache-2.0 */
/* debug timeline. */
#include "ctx.h"
#include "out.h"
#include "recorder.h"
#include "survey.h"
#include "timeline.h"
#include "timeline_draw.h"
#include "utc.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static int add_dir(const struct ctx *ctx, json_t *timeline, const char *dir, int64_t since_us)
{
	int errnum;
	struct blackbox *box = blackbox_read(dir, &errnum);
	char *lines = errnum == 0 ? blackbox_lines(box, BLACKBOX_SLOTS) : NULL;

	blackbox_free(box);
	if (lines == NULL) {
		return fail_with(ctx, errnum == ENOENT ? BLX_ENOENT : BLX_EIO,
			"read %s/" BLACKBOX_FILE
			": %s; --from takes the data directory of a member that has run",
			dir, strerror(errnum != 0 ? errnum : ENOMEM));
	}
	timeline_add(timeline, dir, lines, since_us);
	free(lines);
	return EXIT_OK;
}

static int add_dirs(const struct ctx *ctx, json_t *timeline, const char *from, int64_t since_us)
{
	json_t *dirs = opt_parse_names(from);
	int rv = dirs != NULL ? EXIT_OK : fail_usage(ctx, "--from: must be like DIR,DIR");
	size_t i;

	for (i = 0; rv == EXIT_OK && i < json_array_size(dirs); i++) {
		rv = add_dir(ctx, timeline, json_string_value(json_array_get(dirs, i)), since_us);
	}
	json_decref(dirs);
	return rv;
}

static int add_members(struct ctx *ctx, json_t *timeline, int64_t since_us)
{
	blx_error error = BLX_ERROR_INIT;
	int rv = ctx_connect(ctx);

	if (rv == EXIT_OK && timeline_ask_all(timeline, ctx->client, RECORDER_EVENTS_MAX, since_us,
				     ctx_left_ms(ctx), &error) != 0) {
		return fail(ctx, &error);
	}
	return rv;
}

static int print_table(const struct ctx *ctx, const json_t *events)
{
	static const char *const heads[] = {"TIME", "MEMBER", "LEVEL", "EVENT"};
	struct out_table table;
	char time[UTC_SIZE];
	size_t i;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (i = 0; i < json_array_size(events); i++) {
		const json_t *event = json_array_get(events, i);

		out_table_add(&table, utc_text(timeline_time_us(event) / 1000, time));
		out_table_add(&table, survey_text(event, "member"));
		out_table_add(&table, survey_text(event, "level"));
		out_table_add(&table, survey_text(event, "text"));
	}
	return out_table_finish(ctx, &table);
}

static int print(const struct ctx *ctx, json_t *timeline)
{
	const char *output = opt_text(&ctx->args, "output");
	json_t *missing = json_object_get(timeline, "missing");
	void *at;

	for (at = json_object_iter(missing); at != NULL; at = json_object_iter_next(missing, at)) {
		hint(ctx, "the events of %s are missing: %s; --from reads them from its directory",
			json_object_iter_key(at), json_string_value(json_object_iter_value(at)));
	}
	if (ctx->json) {
		return out_json(ctx, json_incref(timeline));
	}
	timeline_drop_echoes(timeline);
	if (output == NULL || strcmp(output, "table") == 0) {
		return print_table(ctx, json_object_get(timeline, "events"));
	}
	if (strcmp(output, "svg") == 0) {
		timeline_draw_svg(stdout, timeline);
	} else {
		timeline_draw_html(stdout, timeline);
	}
	return EXIT_OK;
}

static int debug_timeline(struct ctx *ctx)
{
	const char *since = opt_text(&ctx->args, "since");
	const char *from = opt_text(&ctx->args, "from");
	uint32_t ago_ms = 0;
	int64_t since_us;
	json_t *timeline;
	int rv;

	if (since != NULL && !opt_parse_duration(since, &ago_ms)) {
		return fail_usage(
			ctx, "--since \"%s\": must be like 90s or 10m, at most a day", since);
	}
	since_us = since != NULL ? (utc_now_ms() - ago_ms) * 1000 : 0;
	timeline = timeline_create();
	if (timeline == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "create a timeline");
	}
	rv = from != NULL ? add_dirs(ctx, timeline, from, since_us)
			  : add_members(ctx, timeline, since_us);
	if (rv == EXIT_OK) {
		rv = print(ctx, timeline);
	}
	json_decref(timeline);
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
