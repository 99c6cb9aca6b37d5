/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/blackbox/timeline.h"

#include "ops/blackbox/recorder.h"
#include "ops/base/status.h"
#include "ops/doctor/survey.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define ASK_MS 2000

/* Members apply a change within this time, unless they lag or their clocks differ. */
#define ECHO_US 2000000

/* The end of the year 9999. */
#define TIME_MAX_US INT64_C(253402300800000000)

json_t *blx__timeline_create(void)
{
	return json_pack("{s:[], s:{}, s:[]}", "members", "missing", "events");
}

static json_t *events_of(const char *lines)
{
	json_t *events = json_array();
	const char *end;

	for (; (end = strchr(lines, '\n')) != NULL; lines = end + 1) {
		json_t *event = json_loadb(lines, (size_t)(end - lines), 0, NULL);

		if (timeline_time_us(event) > 0 && timeline_time_us(event) < TIME_MAX_US) {
			(void)json_array_append(events, event);
		}
		json_decref(event);
	}
	return events;
}

static json_t *name_of(const json_t *events, const char *otherwise)
{
	size_t i;

	for (i = json_array_size(events); i > 0; i--) {
		const char *name = blx__field_string(json_array_get(events, i - 1), "member");

		if (name[0] != '\0') {
			return json_string(name);
		}
	}
	return json_string(otherwise);
}

/* Most texts begin with "NAME: ". The name has a field of its own. */
static void set_member(json_t *event, json_t *name)
{
	const char *text = blx__field_string(event, "text");
	size_t len = json_string_length(name);

	if (len > 0 && strncmp(text, json_string_value(name), len) == 0 &&
		strncmp(text + len, ": ", 2) == 0) {
		(void)json_object_set_new(event, "text", json_string(text + len + 2));
	}
	(void)json_object_set(event, "member", name);
}

void blx__timeline_add(json_t *timeline, const char *name, const char *lines, int64_t since_us)
{
	json_t *all = json_object_get(timeline, "events");
	json_t *events = events_of(lines);
	json_t *member = name_of(events, name);
	size_t at = 0;
	size_t i;

	for (i = 0; i < json_array_size(events); i++) {
		json_t *event = json_array_get(events, i);

		while (at < json_array_size(all) &&
			timeline_time_us(json_array_get(all, at)) <= timeline_time_us(event)) {
			at++;
		}
		set_member(event, member);
		if (timeline_time_us(event) >= since_us && json_array_insert(all, at, event) == 0) {
			at++;
		}
	}
	(void)json_array_append_new(json_object_get(timeline, "members"), member);
	json_decref(events);
}

int blx__timeline_ask(json_t *timeline, blx_client *client, const char *member, unsigned count,
	int64_t since_us, blx_error *error)
{
	blx_call_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	void *lines = NULL;
	char text[16];
	size_t len = (size_t)snprintf(text, sizeof text, "%u", count);
	int rv = blx_call(client, member, RECORDER_FUNCTION, text, len, &opts, &lines, &len, error);

	blx__timeline_add(timeline, member, rv == 0 ? lines : "", since_us);
	blx_free(lines);
	if (rv != 0) {
		(void)json_object_set_new(json_object_get(timeline, "missing"), member,
			json_string(rv == BLX_ENOSYS ? "it has no black box" : blx_strerror(rv)));
	}
	return rv;
}

int blx__timeline_ask_all(json_t *timeline, blx_client *client, unsigned count, int64_t since_us,
	uint32_t timeout_ms, blx_error *error)
{
	const json_t *members;
	size_t answered = 0;
	json_t *status;
	size_t i;
	int rv = blx__status_read(client, timeout_ms, &status, error);

	if (rv != 0) {
		return rv;
	}
	members = json_object_get(status, "members");
	for (i = 0; i < json_array_size(members); i++) {
		rv = blx__timeline_ask(timeline, client,
			blx__field_string(json_array_get(members, i), "name"), count, since_us,
			error);
		answered += rv == 0;
	}
	json_decref(status);
	return answered > 0 ? 0 : rv;
}

static bool is_of_cluster(const json_t *event)
{
	const char *kind = blx__field_string(event, "event");

	return strcmp(kind, "node") == 0 || strcmp(kind, "service") == 0;
}

void blx__timeline_drop_echoes(json_t *timeline)
{
	const json_t *events = json_object_get(timeline, "events");
	json_t *latest = json_object(); /* of the kept events, by text */
	json_t *kept = json_array();
	size_t i;

	for (i = 0; i < json_array_size(events); i++) {
		json_t *event = json_array_get(events, i);
		const json_t *same = json_object_get(latest, blx__field_string(event, "text"));

		if (same != NULL && is_of_cluster(event) &&
			timeline_time_us(event) - timeline_time_us(same) < ECHO_US &&
			strcmp(blx__field_string(event, "member"),
				blx__field_string(same, "member")) != 0) {
			continue;
		}
		(void)json_object_set(latest, blx__field_string(event, "text"), event);
		(void)json_array_append(kept, event);
	}
	(void)json_object_set_new(timeline, "events", kept);
	json_decref(latest);
}
