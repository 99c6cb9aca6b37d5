/* SPDX-License-Identifier: Apache-2.0 */
/* events: prints changes to the records of nodes, services and so on, field by field, or for an
 * audit who changed what. */
#include "cli.h"

/* The system's namespace has one directory for each kind of record. The name of a secret may have
 * slashes. */
#define PATTERN "/:*/*/**"

/* Prints a field and a blank, unless the field is empty. */
static void print_word(const json_t *change, const char *key)
{
	if (status_has_text(change, key)) {
		out_printf("%s ", status_text(change, key));
	}
}

static void print_audit(const json_t *change)
{
	print_word(change, "position");
	out_fill(change, "{revision} ");
	print_word(change, "time"); /* members of an older version do not report it */
	out_fill(change, status_has_text(change, "origin") ? "{subject} at {origin}"
							   : "{subject} at an unknown place");
	printf("%s", status_flag(change, "allowed") ? "" : " was refused");
	out_fill(change, " {operation}");
	out_labelled(" ", status_text(change, "path"));
	out_labelled(" because of ", status_text(change, "cause"));
	out_labelled(": ", status_text(change, "reason"));
	printf("\n");
}

static void print_record(const json_t *change, const blx_event *event)
{
	print_word(change, "position");
	out_fill(change, "{revision} {record} {name} {event}");
	if (event->kind == BLX_EVENT_PUT) {
		changes_print(json_object_get(change, "changes"), event->prev_value == NULL);
	}
	out_labelled(" because of ", status_text(change, "cause"));
	printf("\n");
}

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
	blx_free(text);
	if (!ctx->json) { /* the JSON has invalid UTF-8 in another form */
		change = out_add_text(ctx, change, "path", event->path);
		change = out_add_text(ctx, change, "cause", event->cause);
		change = out_add_text(ctx, change, "reason", event->refusal);
	}
	if (ctx->json || change == NULL) {
		return out_json(ctx, change);
	}
	if (is_audit) {
		print_audit(change);
	} else {
		print_record(change, event);
	}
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
