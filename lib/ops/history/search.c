/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/status.h"
#include "ops/base/timeout.h"
#include "ops/history/event.h"

#define PROGRESS_MS 100

struct search {
	blx_client *client;
	int64_t deadline_ms;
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
		return strcmp(blx__field_string(record, "service"), service) == 0;
	}
	return kind == BLX_RECORD_SERVICE && strcmp(name, service) == 0;
}

/* Groups report in no certain order, but the changes of one path are in order. */
static size_t place_of(const json_t *found, const json_t *change)
{
	size_t at = json_array_size(found);

	for (; at > 0; at--) {
		const json_t *before = json_array_get(found, at - 1);

		if (strcmp(blx__field_string(before, "time"), blx__field_string(change, "time")) <=
				0 ||
			strcmp(blx__field_string(before, "path"),
				blx__field_string(change, "path")) == 0) {
			break;
		}
	}
	return at;
}

static bool is_deployment_at(const char *name, const char *path)
{
	static const char directory[] = "/:deployments/";

	return strncmp(path, directory, sizeof directory - 1) == 0 &&
	       strcmp(path + sizeof directory - 1, name) == 0;
}

/* NULL: the path is that of no record. */
static json_t *record_at(const char *path, int kind, const void *value, size_t len)
{
	static const char directory[] = "/:deployments/";

	if (strncmp(path, directory, sizeof directory - 1) == 0) {
		return blx__history_deployment(value, len);
	}
	return kind >= 0 ? blx__history_record(kind, value, len) : NULL;
}

static void add_change(struct search *search, const blx_event *event, bool is_wide)
{
	const char *name = NULL;
	int kind = blx_record_kind_at(event->path, &name);
	json_t *before = record_at(event->path, kind, event->prev_value, event->prev_value_len);
	json_t *after = record_at(event->path, kind, event->value, event->value_len);

	if (search->service == NULL || is_deployment_at(search->service, event->path) ||
		concerns(search->service, kind, name, after != NULL ? after : before)) {
		json_t *change = blx__history_audit(event);

		(void)json_object_del(change, "allowed");
		(void)json_object_set_new(change, "created",
			json_boolean(event->kind == BLX_EVENT_PUT && event->version == 1));
		if (after != NULL) {
			(void)json_object_set_new(
				change, "fields", blx__history_fields(before, after));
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
	return position[0] == 'w';
}

/* A watch of all groups starts only from a time when group 0 had all its keys. */
static int fail_sharded(const struct search *search, blx_error *error)
{
	return blx__error_set(error, BLX_EINVAL,
		"%.100s reaches sharded keys, and not all changes since they left group 0 are "
		"kept; use \"blixard events --audit\"",
		search->pattern);
}

static int read_changes(struct search *search, blx_error *error)
{
	blx_watch_opts opts = {.size = sizeof opts,
		.from_revision = search->from,
		.flags = BLX_WATCH_AUDIT | BLX_WATCH_PREV_VALUE,
		.progress_ms = PROGRESS_MS};
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	bool is_done = false;
	int rv = blx_watch_open(search->client, search->pattern, &opts, &watch, error);

	(void)json_array_clear(search->found);
	while (rv == 0 && !is_done &&
		(rv = blx_watch_next(
			 watch, blx__timeout_left(search->deadline_ms), &event, error)) == 0) {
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
static int search_history(struct search *search, blx_error *error)
{
	json_t *status;
	int rv = blx__status_read(
		search->client, blx__timeout_left(search->deadline_ms), &status, error);

	if (rv != 0) {
		return rv;
	}
	search->to = (uint64_t)json_integer_value(json_object_get(status, "revision"));
	json_decref(status);
	search->from = 1;
	while (search->to > 0 && (rv = read_changes(search, error)) == BLX_ECOMPACTED &&
		search->from <= search->to) {
		search->from += (search->to - search->from) / 16 + 1;
	}
	return rv;
}

int blx_history_get(blx_client *client, const char *what, size_t count, uint32_t timeout_ms,
	char **ret_json, blx_error *error)
{
	BLX__JSON_LOCALE;
	struct search search = {.client = client,
		.deadline_ms = blx__timeout_begin(timeout_ms),
		.count_max = count};
	int rv;

	BLX__ENTER(error);
	if (what == NULL || count == 0 || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"read the history: what or ret_json is NULL, or count is 0");
	}
	search.service = what[0] == '/' ? NULL : what;
	search.pattern = what[0] == '/' ? what : "/:*/*";
	search.found = json_array();
	rv = search_history(&search, error);
	if (rv == 0) {
		rv = blx__history_result(json_pack("{s:I, s:O}", "from_revision",
						 (json_int_t)search.from, "changes", search.found),
			ret_json, error);
	}
	json_decref(search.found);
	return rv;
}
