/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/timeout.h"
#include "ops/history/event.h"

#include <blixard/blackbox.h>
#include <unistd.h>

/* Of each member. A write has about three events for each member of the cluster. */
#define EVENTS_MAX 256

/* Followers apply a write after its answer. They get this long, and are asked this often. */
#define APPLY_MS  1000
#define ASK_US    20000

#define STATUS_MS 2000

/* The times count from the first step. */
static json_t *steps_of(const json_t *events, const char *id)
{
	json_t *steps = json_array();
	int64_t first_us = 0;
	size_t i;

	for (i = 0; i < json_array_size(events); i++) {
		const json_t *event = json_array_get(events, i);
		int64_t time_us = json_integer_value(json_object_get(event, "time_us"));
		const char *text =
			strstr(blx__field_string(event, "text"), ": "); /* after the id */

		if (strcmp(blx__field_string(event, "request"), id) != 0 ||
			strcmp(blx__field_string(event, "event"), "trace") != 0 || text == NULL) {
			continue;
		}
		first_us = first_us != 0 ? first_us : time_us;
		(void)json_array_append_new(
			steps, json_pack("{s:I, s:s, s:s, s:s}", "after_us",
				       (json_int_t)(time_us - first_us), "member",
				       blx__field_string(event, "member"), "step",
				       blx__field_string(event, "step"), "text", text + 2));
	}
	return steps;
}

/* Adds the members that answer, but have not applied the write. Returns whether there are any. */
static bool add_late(const json_t *members, const json_t *steps, json_t *missing)
{
	size_t silent = json_object_size(missing);
	size_t i;
	size_t k;

	for (i = 0; i < json_array_size(members); i++) {
		const char *name = json_string_value(json_array_get(members, i));
		bool is_known = name == NULL || json_object_get(missing, name) != NULL;

		for (k = 0; k < json_array_size(steps) && !is_known; k++) {
			is_known = strcmp(blx__field_string(json_array_get(steps, k), "member"),
					   name) == 0 &&
				   strcmp(blx__field_string(json_array_get(steps, k), "step"),
					   "apply") == 0;
		}
		if (!is_known) {
			(void)json_object_set_new(
				missing, name, json_string("it has not logged an apply"));
		}
	}
	return json_object_size(missing) > silent;
}

static int events_get(blx_client *client, json_t **ret_events, blx_error *error)
{
	blx_timeline_opts opts = {
		.size = sizeof opts, .events_max = EVENTS_MAX, .timeout_ms = STATUS_MS};
	blx_timeline *timeline = NULL;
	const char *json = NULL;
	int rv = blx_timeline_create(&opts, &timeline, error);

	rv = rv != 0 ? rv : blx_timeline_add_cluster(timeline, client, error);
	rv = rv != 0 ? rv : blx_timeline_render(timeline, BLX_TIMELINE_JSON, &json, error);
	*ret_events = rv == 0 ? json_loads(json, 0, NULL) : NULL;
	blx_timeline_free(timeline);
	return rv;
}

/* Sets *ret_trace to the output: docs/schema/debug-trace.json. */
static int collect(blx_client *client, const char *id, json_t **ret_trace, blx_error *error)
{
	int64_t until_ms = blx__timeout_clock_ms() + APPLY_MS;

	for (;;) {
		json_t *timeline = NULL;
		int rv = events_get(client, &timeline, error);
		json_t *steps = steps_of(json_object_get(timeline, "events"), id);
		json_t *missing = json_object_get(timeline, "missing");
		bool is_last = !add_late(json_object_get(timeline, "members"), steps, missing) ||
			       blx__timeout_clock_ms() >= until_ms;

		if (rv == 0 && is_last) {
			*ret_trace = json_pack("{s:s, s:O, s:O}", "request", id, "steps", steps,
				"missing", missing);
		}
		json_decref(steps);
		json_decref(timeline);
		if (rv != 0 || is_last) {
			return rv;
		}
		(void)usleep(ASK_US);
	}
}

int blx_history_trace(blx_client *client, const char *request, char **ret_json, blx_error *error)
{
	json_t *trace = NULL;
	int rv;

	BLX__ENTER(error);
	if (request == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "collect a trace: request or ret_json is NULL");
	}
	rv = collect(client, request, &trace, error);
	return rv != 0 ? rv : blx__history_result(trace, ret_json, error);
}
