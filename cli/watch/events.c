/* SPDX-License-Identifier: Apache-2.0 */
/* events: prints changes to the records of nodes, services and so on, field by field, or for an
 * audit who changed what. */
#include "cli.h"

/* The system's namespace has one directory for each kind of record. The name of a secret may have
 * slashes. */
#define PATTERN "/:*/*/**"

/* Members of an older version do not report the time. */
static const char audit[] =
	"[{position} ]{revision} [{time} ]{subject} at [{origin}|an unknown place]"
	"[{!allowed} was refused] {operation}[ {path}][ because of {cause}][: {reason}]\n";

/* Prints the event if it is of interest, and then counts it. */
static int show(const struct ctx *ctx, blx_watch *watch, const blx_event *event, uint64_t *seen)
{
	bool is_audit = opt_flag(&ctx->args, OPT_AUDIT);
	char *text = NULL;
	json_t *change;
	int rv = (is_audit ? blx_history_audit : blx_history_record)(event, &text, ctx->error);

	if (rv != 0) {
		return rv == BLX_ENOENT ? EXIT_OK : fail(ctx, ctx->error);
	}
	++*seen;
	change = watch_json_place(ctx, json_loads(text, 0, NULL), watch, event);
	blx_history_free(text);
	if (!ctx->json) { /* the JSON has invalid UTF-8 in another form */
		change = out_add_text(ctx, change, "path", event->path);
		change = out_add_text(ctx, change, "cause", event->cause);
		change = out_add_text(ctx, change, "reason", event->refusal);
	}
	if (ctx->json || is_audit || change == NULL) {
		return out_say(ctx, change, audit);
	}
	out_fill(change, "[{position} ]{revision} {record} {name} {event}");
	if (event->kind == BLX_EVENT_PUT) {
		changes_print(json_object_get(change, "changes"), event->prev_value == NULL);
	}
	out_fill(change, "[ because of {cause}]\n");
	json_decref(change);
	return EXIT_OK;
}

/* ---- all of them ---------------------------------------------------------------- */

/* Reads the next event. Discarded changes are an error, because "events" has no line for them. */
static void next(const struct ctx *ctx, blx_watch *watch, blx_event *event)
{
	watch_next(ctx, watch, event);
	if (event->kind == BLX_EVENT_COMPACTED && event->group != 0) {
		watch_next(ctx, watch, event); /* its error names the group */
	} else if (event->kind == BLX_EVENT_COMPACTED) {
		quit(ctx, fail_with(ctx, BLX_ECOMPACTED,
				  "%s: up to revision %" PRIu64
				  "; read the current records (\"blixard node ls\" and so on), "
				  "then resume with --from %" PRIu64,
				  blx_strerror(BLX_ECOMPACTED), event->revision,
				  event->revision + 1));
	}
}

VERB(events, VERB_MEMBER | VERB_LONG)
{
	uint64_t count = arg_number(ctx, OPT_COUNT, 1, UINT64_MAX, 0);
	blx_watch *watch = opt_flag(&ctx->args, OPT_AUDIT)
				   ? watch_open(ctx, "/**", BLX_WATCH_AUDIT | BLX_WATCH_NO_VALUES)
				   : watch_open(ctx, PATTERN, BLX_WATCH_PREV_VALUE);
	blx_event event = BLX_EVENT_INIT;
	uint64_t seen = 0;
	int rv = EXIT_OK;

	while (rv == EXIT_OK && (count == 0 || seen < count)) {
		next(ctx, watch, &event);
		rv = show(ctx, watch, &event, &seen);
	}
	return rv;
}
