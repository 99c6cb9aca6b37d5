/* SPDX-License-Identifier: Apache-2.0 */
/* events: prints changes to the records of nodes, services and so on, field by field, or for an
 * audit who changed what. */
#include "cli.h"
#include "watch.h"

/* The system's namespace has one directory for each kind of record. */
#define PATTERN "/:*/*"

static const char *const kinds[BLX_RECORD_KINDS] = {
	[BLX_RECORD_SERVICE] = "service",
	[BLX_RECORD_HOST] = "node",
	[BLX_RECORD_PLACEMENT] = "placement",
	[BLX_RECORD_RESERVATION] = "reservation",
	[BLX_RECORD_VM] = "vm",
	[BLX_RECORD_MIGRATION] = "migration",
	[BLX_RECORD_MIGRATED] = "migrated",
	[BLX_RECORD_TOKEN] = "token",
	[BLX_RECORD_CLIENT] = "client",
	[BLX_RECORD_POOL] = "pool",
};

/* ---- one event ------------------------------------------------------------------ */

static const char *what_of(const blx_event *event)
{
	if (event->kind == BLX_EVENT_DELETE) {
		return "removed";
	}
	return event->prev_value == NULL ? "added" : "changed";
}

static json_t *json_of(const blx_event *event, int kind, const char *name, json_t *changes)
{
	json_t *root = json_pack("{s:I, s:s, s:o, s:s, s:O}", "revision",
		(json_int_t)event->revision, "record", kinds[kind], "name", out_json_text(name),
		"event", what_of(event), "changes", changes);

	return out_json_add_text(root, "cause", event->cause);
}

static void print_line(const blx_event *event, int kind, const char *name, const json_t *changes)
{
	out_printf("%s %s %s", kinds[kind], name, what_of(event));
	if (event->kind == BLX_EVENT_PUT) {
		changes_print(changes, event->prev_value == NULL);
	}
	if (event->cause != NULL) {
		printf(" because of ");
		out_printable(stdout, event->cause, strlen(event->cause));
	}
	printf("\n");
}

/* Prints the event if it changes a record. *ret_shown says whether it was printed. */
static int show_record(
	const struct ctx *ctx, const blx_event *event, const char *position, bool *ret_shown)
{
	const char *name = NULL;
	int kind = event->path != NULL ? blx_record_kind_at(event->path, &name) : -1;
	json_t *before;
	json_t *after;
	json_t *changes;
	int rv = EXIT_OK;

	*ret_shown = false;
	if (kind < 0) {
		return EXIT_OK;
	}
	before = record_json(kind, event->prev_value, event->prev_value_len);
	after = record_json(kind, event->value, event->value_len);
	changes = changes_of(before, after);
	*ret_shown = json_object_size(changes) > 0 || before == NULL || after == NULL;
	if (*ret_shown && ctx->json) {
		rv = out_json(ctx,
			watch_json_place(json_of(event, kind, name, changes), event, position));
	} else if (*ret_shown) {
		watch_print_place(event, position);
		print_line(event, kind, name, changes);
	}
	json_decref(before);
	json_decref(after);
	json_decref(changes);
	return rv;
}

static int show(const struct ctx *ctx, blx_watch *watch, const blx_event *event, bool *ret_shown)
{
	char text[BLX_WATCH_POSITION_SIZE];

	if (!opt_flag(&ctx->args, "audit")) {
		return show_record(ctx, event, watch_position(ctx, watch, text), ret_shown);
	}
	*ret_shown = true;
	return audit_show(ctx, event, watch_position(ctx, watch, text));
}

/* ---- all of them ---------------------------------------------------------------- */

/* Reads the next event. Discarded changes are an error, because "events" has no line for them. */
static int next(const struct ctx *ctx, blx_watch *watch, blx_event *event)
{
	int rv = watch_next(ctx, watch, event);

	if (rv == EXIT_OK && event->kind == BLX_EVENT_COMPACTED && event->group != 0) {
		return watch_next(ctx, watch, event); /* its error names the group */
	}
	if (rv == EXIT_OK && event->kind == BLX_EVENT_COMPACTED) {
		return fail_with(ctx, BLX_ECOMPACTED,
			"%s: up to revision %" PRIu64 "; read the current records (\"blixard node "
			"ls\" and so on), then resume with --from %" PRIu64,
			blx_strerror(BLX_ECOMPACTED), event->revision, event->revision + 1);
	}
	return rv;
}

static int show_all(const struct ctx *ctx, blx_watch *watch, uint64_t count)
{
	blx_event event = BLX_EVENT_INIT;
	uint64_t seen = 0;
	bool shown = false;
	int rv = EXIT_OK;

	while (rv == EXIT_OK && (count == 0 || seen < count)) {
		rv = next(ctx, watch, &event);
		if (rv == EXIT_OK) {
			rv = show(ctx, watch, &event, &shown);
			seen += shown;
		}
	}
	return rv;
}

static int events(struct ctx *ctx)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	bool is_audit = opt_flag(&ctx->args, "audit");
	uint64_t count = 0;
	blx_watch *watch;
	int rv;

	if (ctx_number(ctx, "count", 1, UINT64_MAX, &count) != 0) {
		return EXIT_USAGE;
	}
	rv = watch_from(ctx, &opts);
	rv = rv != 0 ? rv : ctx_connect(ctx);
	if (rv != 0) {
		return rv;
	}
	opts.timeout_ms = ctx_left_ms(ctx);
	opts.flags = is_audit ? BLX_WATCH_AUDIT | BLX_WATCH_NO_VALUES : BLX_WATCH_PREV_VALUE;
	if (blx_watch_open(ctx->client, is_audit ? "/**" : PATTERN, &opts, &watch, &error) != 0) {
		return fail(ctx, &error);
	}
	rv = show_all(ctx, watch, count);
	blx_watch_free(watch);
	return rv;
}

static const struct opt opts_events[] = {
	OPT_FROM,
	{"count", 0, "N", "end after N changes"},
	{"audit", 0, NULL, "print who changed what, of all paths, and refused requests"},
	{"position", 0, NULL, "add the position after each event, for --from"},
	{0},
};

const struct verb verb_events = {"events", NULL, "", 0, 0, VERB_MEMBER | VERB_LONG,
	.summary = "print changes to the records of nodes, services and so on",
	.notes = "Prints them field by field, until it is stopped. Exit 1: changes that it needs\n"
		 "were discarded. --audit takes the right \"admin\" to everything, and also "
		 "prints\n"
		 "the latest requests that this member refused.\n",
	.opts = opts_events, .run = events};
