/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/history/event.h"

#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/utc.h"

#include <blixard/record.h>
#include <stdlib.h>
#include <string.h>

static const char *const names[BLX_RECORD_KINDS] = {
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

/* Adds nothing for NULL or "". Takes and returns the object; NULL: out of memory. */
static json_t *add_string(json_t *object, const char *name, const char *string)
{
	if (string != NULL && string[0] != '\0' &&
		json_object_set_new(object, name, blx__json_escaped(string)) != 0) {
		json_decref(object);
		return NULL;
	}
	return object;
}

static const char *operation_of(const blx_event *event)
{
	if (event->kind == BLX_EVENT_REFUSED) {
		return event->operation;
	}
	return event->kind == BLX_EVENT_PUT ? "put" : "delete";
}

json_t *blx__history_audit(const blx_event *event)
{
	json_t *root = json_pack("{s:I, s:o, s:o, s:s, s:b}", "revision",
		(json_int_t)event->revision, "subject", blx__json_escaped(event->subject), "origin",
		blx__json_escaped(event->origin), "operation", operation_of(event), "allowed",
		event->kind != BLX_EVENT_REFUSED);
	char time[UTC_SIZE];

	root = add_string(
		root, "time", event->time_ms != 0 ? blx__utc_text(event->time_ms, time) : NULL);
	root = add_string(root, "request", event->request);
	root = add_string(root, "path", event->path);
	root = add_string(root, "cause", event->cause);
	return add_string(root, "reason", event->refusal);
}

json_t *blx__history_record(int kind, const void *value, size_t len)
{
	json_t *root = value != NULL ? json_loadb(value, len, 0, NULL) : NULL;

	if (value != NULL && !json_is_object(root) && kind == BLX_RECORD_PLACEMENT) {
		json_decref(root);
		return json_pack("{s:s%}", "node", value, len);
	}
	return root;
}

/* Returns whether the field changes with every write, so that its change is not worth showing. */
static bool is_aside(const char *field)
{
	return strcmp(field, "timestamp") == 0 || strcmp(field, "last_heartbeat") == 0;
}

json_t *blx__history_fields(const json_t *before, const json_t *after)
{
	json_t *changes = json_object();
	const char *field;
	json_t *value;

	json_object_foreach((json_t *)(uintptr_t)after, field, value)
	{
		json_t *was = json_object_get(before, field);

		if (!is_aside(field) && !json_equal(was, value)) {
			(void)json_object_set_new(
				changes, field, json_pack("{s:O?, s:O}", "from", was, "to", value));
		}
	}
	json_object_foreach((json_t *)(uintptr_t)before, field, value)
	{
		if (!is_aside(field) && json_object_get(after, field) == NULL) {
			(void)json_object_set_new(
				changes, field, json_pack("{s:O, s:n}", "from", value, "to"));
		}
	}
	return changes;
}

int blx__history_result(json_t *root, char **ret_json, blx_error *error)
{
	*ret_json = blx__json_text_result(root);
	json_decref(root);
	return *ret_json != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "create the JSON output");
}

static int take_event(blx_event *to, const blx_event *from, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);
	if (BLX__OPTS(to, from, BLX_EVENT_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	return from != NULL && ret_json != NULL
		       ? 0
		       : blx__error_set(
				 error, BLX_EINVAL, "describe an event: event or ret_json is NULL");
}

int blx_history_audit(const blx_event *event, char **ret_json, blx_error *error)
{
	blx_event known;

	if (take_event(&known, event, ret_json, error) != 0) {
		return BLX_EINVAL;
	}
	if (known.subject == NULL || known.origin == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"describe an event: it is no change or refusal from BLX_WATCH_AUDIT");
	}
	return blx__history_result(blx__history_audit(&known), ret_json, error);
}

static const char *what_of(const blx_event *event)
{
	if (event->kind == BLX_EVENT_DELETE) {
		return "removed";
	}
	return event->prev_value == NULL ? "added" : "changed";
}

/* Replaces the versions by the state of the last one. */
static void summarize_deployment(json_t *root)
{
	json_t *versions = json_object_get(root, "versions");
	size_t count = json_array_size(versions);
	json_t *last = json_array_get(versions, count - 1);
	bool is_revert = strcmp(blx__field_string(last, "cause"), "Revert") == 0;
	json_t *failed = is_revert ? json_array_get(versions, count - 2) : last;

	if (last != NULL) {
		(void)json_object_set(root, "version", json_object_get(last, "version"));
		(void)json_object_set(root, "state", json_object_get(last, "state"));
		(void)json_object_set(root, "cause", json_object_get(last, "cause"));
		(void)json_object_set(root, "promoted", json_object_get(last, "promoted"));
		(void)json_object_set(root, "failure", json_object_get(failed, "detail"));
		(void)json_object_del(root, "versions");
	}
}

json_t *blx__history_deployment(const void *value, size_t len)
{
	json_t *root = blx__history_record(-1, value, len);
	json_t *versions = json_object_get(root, "versions");
	json_t *last = json_array_get(versions, json_array_size(versions) - 1);

	(void)json_object_update_missing(root, json_object_get(last, "template"));
	summarize_deployment(root);
	return root;
}

/* Replaces the runs by the state of the last one that is not queued. */
static void summarize_job(json_t *root)
{
	json_t *runs = json_object_get(root, "runs");
	size_t count = json_array_size(runs);
	json_t *last = json_array_get(runs, count - 1);

	if (count > 1 && blx__field_is(last, "state", "Queued")) {
		last = json_array_get(runs, count - 2);
	}
	if (last != NULL) {
		(void)json_object_set(root, "run", json_object_get(last, "number"));
		(void)json_object_set(root, "state", json_object_get(last, "state"));
		(void)json_object_set(root, "detail", json_object_get(last, "detail"));
	}
	(void)json_object_del(root, "runs");
}

static void summarize_secret(json_t *root)
{
	(void)json_object_del(root, "sealed");
}

struct subject {
	const char *name;
	const char *dir;                 /* NULL: it is a blx_record */
	void (*summarize)(json_t *root); /* NULL: all fields are shown */
};

/* These are no blx_record. */
static const struct subject others[] = {{"deployment", "/:deployments/", summarize_deployment},
	{"job", "/:jobs/", summarize_job}, {"secret", "/:secrets/", summarize_secret}};

static json_t *summary_of(const struct subject *subject, int kind, const void *value, size_t len)
{
	json_t *root = blx__history_record(kind, value, len);

	if (subject->summarize != NULL) {
		subject->summarize(root);
	}
	return root;
}

static int describe_record(const blx_event *event, const struct subject *subject, int kind,
	const char *name, char **ret_json, blx_error *error)
{
	json_t *before = summary_of(subject, kind, event->prev_value, event->prev_value_len);
	json_t *after = summary_of(subject, kind, event->value, event->value_len);
	json_t *changes = blx__history_fields(before, after);
	bool is_same = before != NULL && after != NULL && changes != NULL &&
		       json_object_size(changes) == 0;

	json_decref(before);
	json_decref(after);
	if (is_same) {
		json_decref(changes);
		return blx__error_set(error, BLX_ENOENT, "%s: no field has changed", event->path);
	}
	return blx__history_result(
		add_string(json_pack("{s:I, s:s, s:o, s:s, s:o}", "revision",
				   (json_int_t)event->revision, "record", subject->name, "name",
				   blx__json_escaped(name), "event", what_of(event), "changes",
				   changes),
			"cause", event->cause),
		ret_json, error);
}

int blx_history_record(const blx_event *event, char **ret_json, blx_error *error)
{
	BLX__JSON_LOCALE;
	const char *name = NULL;
	blx_event known;
	int kind;

	if (take_event(&known, event, ret_json, error) != 0) {
		return BLX_EINVAL;
	}
	kind = known.path != NULL ? blx_record_kind_at(known.path, &name) : -1;
	for (size_t i = 0; known.path != NULL && i < sizeof others / sizeof others[0]; i++) {
		size_t len = strlen(others[i].dir);

		if (strncmp(known.path, others[i].dir, len) == 0) {
			return describe_record(
				&known, &others[i], -1, known.path + len, ret_json, error);
		}
	}
	return kind >= 0 && kind < BLX_RECORD_KINDS
		       ? describe_record(&known, &(struct subject){.name = names[kind]}, kind, name,
				 ret_json, error)
		       : blx__error_set(error, BLX_ENOENT, "the event is not about a record");
}
