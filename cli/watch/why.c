/* SPDX-License-Identifier: Apache-2.0 */
/* why: the latest changes of a path or a service, and who made them. */
#include "cli.h"
#include "watch.h"

#define PROGRESS_MS 100

struct search {
	const char *service; /* NULL: a path was given */
	const char *pattern;
	uint64_t count_max;
	uint64_t from; /* revisions */
	uint64_t to;
	json_t *found; /* owned; oldest first */
};

/* The records of its migrations say why a service has moved. */
static bool concerns(const char *service, int kind, const char *name, const json_t *record)
{
	if (kind == BLX_RECORD_MIGRATION || kind == BLX_RECORD_MIGRATED) {
		return strcmp(status_text(record, "service"), service) == 0;
	}
	return kind == BLX_RECORD_SERVICE && strcmp(name, service) == 0;
}

/* Groups report in no certain order, but the changes of one path are in order. */
static size_t place_of(const json_t *found, const json_t *change)
{
	size_t at = json_array_size(found);

	for (; at > 0; at--) {
		const json_t *before = json_array_get(found, at - 1);

		if (strcmp(status_text(before, "time"), status_text(change, "time")) <= 0 ||
			strcmp(status_text(before, "path"), status_text(change, "path")) == 0) {
			break;
		}
	}
	return at;
}

static void add_change(struct search *search, const blx_event *event, bool is_wide)
{
	const char *name = NULL;
	int kind = blx_record_kind_at(event->path, &name);
	json_t *before =
		kind >= 0 ? record_json(kind, event->prev_value, event->prev_value_len) : NULL;
	json_t *after = kind >= 0 ? record_json(kind, event->value, event->value_len) : NULL;

	if (search->service == NULL ||
		concerns(search->service, kind, name, after != NULL ? after : before)) {
		json_t *change = audit_json(event);

		(void)json_object_del(change, "allowed");
		(void)json_object_set_new(change, "created",
			json_boolean(event->kind == BLX_EVENT_PUT && event->version == 1));
		if (after != NULL) {
			(void)json_object_set_new(change, "fields", changes_of(before, after));
		}
		(void)json_array_insert_new(search->found,
			is_wide ? place_of(search->found, change) : json_array_size(search->found),
			change);
	}
	if (json_array_size(search->found) > search->count_max) {
		(void)json_array_remove(search->found, 0);
	}
	json_decref(before);
	json_decref(after);
}

static bool reads_all_groups(blx_watch *watch)
{
	char position[BLX_WATCH_POSITION_SIZE] = "";

	(void)blx_watch_position(watch, position, sizeof position, NULL);
	return watch_is_wide(position);
}

/* A watch of all groups starts only from a time when group 0 had all its keys. */
static int fail_sharded(const struct search *search, blx_error *error)
{
	error->code = BLX_EINVAL;
	(void)snprintf(error->message, sizeof error->message,
		"%.100s reaches sharded keys, and not all changes since they left group 0 are "
		"kept; use \"blixard events --audit\"",
		search->pattern);
	return BLX_EINVAL;
}

static int read_changes(const struct ctx *ctx, struct search *search, blx_error *error)
{
	blx_watch_opts opts = {.size = sizeof opts,
		.from_revision = search->from,
		.flags = BLX_WATCH_AUDIT | BLX_WATCH_PREV_VALUE,
		.progress_ms = PROGRESS_MS};
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	bool is_done = false;
	int rv = blx_watch_open(ctx->client, search->pattern, &opts, &watch, error);

	(void)json_array_clear(search->found);
	while (rv == 0 && !is_done &&
		(rv = blx_watch_next(watch, ctx_left_ms(ctx), &event, error)) == 0) {
		bool is_change = event.kind == BLX_EVENT_PUT || event.kind == BLX_EVENT_DELETE;
		bool is_wide = reads_all_groups(watch);

		if (is_change) {
			add_change(search, &event, is_wide);
		}
		/* Revisions of different groups cannot be compared, and that of a progress is of
		 * group 0. A lower one may be from before the watch spread to the other groups. */
		is_done = is_wide ? event.kind == BLX_EVENT_PROGRESS && event.revision >= search->to
				  : event.kind != BLX_EVENT_COMPACTED &&
					    event.revision >= search->to && !event.more;
	}
	if (rv == BLX_EINVAL && watch != NULL) {
		rv = fail_sharded(search, error);
	}
	blx_watch_free(watch);
	return rv;
}

/* A member does not say which is the oldest change that it keeps, and under load that moves. So the
 * range shrinks until the member has all of it. */
static int search_history(const struct ctx *ctx, struct search *search, blx_error *error)
{
	json_t *status;
	int rv = status_read(ctx->client, ctx_left_ms(ctx), &status, error);

	if (rv != 0) {
		return rv;
	}
	search->to = (uint64_t)json_integer_value(json_object_get(status, "revision"));
	json_decref(status);
	search->from = 1;
	while (search->to > 0 && (rv = read_changes(ctx, search, error)) == BLX_ECOMPACTED &&
		search->from <= search->to) {
		search->from += (search->to - search->from) / 16 + 1;
	}
	return rv;
}

static void print_field(const char *before, const json_t *change, const char *field)
{
	if (status_text(change, field)[0] != '\0') {
		printf("%s", before);
		out_text(stdout, status_text(change, field));
	}
}

static void print_changes(const struct search *search)
{
	size_t i;

	for (i = 0; i < json_array_size(search->found); i++) {
		const json_t *change = json_array_get(search->found, i);

		printf("revision %.0f", status_number(change, "revision"));
		print_field(", ", change, "time");
		print_field(", by ", change, "subject");
		print_field(" at ", change, "origin");
		print_field(", request ", change, "request");
		print_field("\n  ", change, "operation");
		print_field(" ", change, "path");
		print_field(" because of ", change, "cause");
		changes_print(json_object_get(change, "fields"),
			json_is_true(json_object_get(change, "created")));
		printf("\n");
	}
}

static int print(const struct ctx *ctx, const struct search *search)
{
	if (json_array_size(search->found) == 0) {
		return fail_with(ctx, BLX_ENOENT, "%s has not changed since revision %" PRIu64 "%s",
			ctx->args.words[0], search->from,
			search->from > 1 ? ", and the member keeps no older changes; try \"blixard "
					   "debug timeline\""
					 : "");
	}
	if (ctx->json) {
		return out_json(ctx, json_pack("{s:I, s:O}", "from_revision",
					     (json_int_t)search->from, "changes", search->found));
	}
	print_changes(search);
	if (search->from > 1 && json_array_size(search->found) < search->count_max) {
		hint(ctx, "changes before revision %" PRIu64 " are no longer kept", search->from);
	}
	return EXIT_OK;
}

static int why_show(struct ctx *ctx)
{
	const char *what = ctx->args.words[0];
	struct search search = {.service = what[0] == '/' ? NULL : what,
		.pattern = what[0] == '/' ? what : "/:*/*",
		.count_max = 20};
	blx_error error = BLX_ERROR_INIT;
	int rv;

	if (ctx_number(ctx, "count", 1, 10000, &search.count_max) != 0) {
		return EXIT_USAGE;
	}
	rv = ctx_connect(ctx);
	if (rv != EXIT_OK) {
		return rv;
	}
	search.found = json_array();
	rv = search_history(ctx, &search, &error) == 0 ? print(ctx, &search) : fail(ctx, &error);
	json_decref(search.found);
	return rv;
}

static const struct opt opts_why[] = {
	{"count", 0, "N", "show the last N changes (default 20)"},
	{0},
};

const struct verb verb_why = {"why", NULL, "PATH|SERVICE", 1, 1, VERB_MEMBER,
	.summary = "show who has changed a path or a service, and when",
	.notes = "Reads the changes that the member keeps for watches. Needs the right \"admin\".\n"
		 "Exit 4: it keeps none of this path or service.\n",
	.opts = opts_why, .run = why_show};
