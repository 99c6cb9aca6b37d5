/* SPDX-License-Identifier: Apache-2.0 */
/* debug trace put: a write with BLX_WRITE_TRACE, and its events from the black boxes. */
#include "ctx.h"
#include "input.h"
#include "out.h"
#include "status.h"
#include "utc.h"

#include <blixard/blackbox.h>
#include <string.h>
#include <unistd.h>

/* Of each member. A write has about three events for each member of the cluster. */
#define EVENTS_MAX 256

/* Followers apply a write after its answer. They get this long, and are asked this often. */
#define APPLY_MS  1000
#define ASK_US    20000

#define STATUS_MS 2000

/* Writes what the path has, so that a trace loses no data, not even that of another writer. */
static int put_again(
	blx_client *client, const char *path, const blx_write_opts *opts, blx_error *error)
{
	blx_read_opts how = {.size = sizeof how,
		.timeout_ms = opts->timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
	blx_value *value;
	int rv = blx_get(client, path, &how, &value, NULL, error);

	if (rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		return blx_put_if_absent(client, path, "", 0, opts, NULL, error);
	}
	if (rv == 0) {
		rv = blx_cas_revision(client, path, blx_value_revision(value),
			blx_value_data(value), blx_value_len(value), opts, NULL, error);
		blx_value_free(value);
	}
	return rv;
}

/* The times count from the first step. */
static json_t *steps_of(const json_t *events, const char *id)
{
	json_t *steps = json_array();
	int64_t first_us = 0;
	size_t i;

	for (i = 0; i < json_array_size(events); i++) {
		const json_t *event = json_array_get(events, i);
		int64_t time_us = json_integer_value(json_object_get(event, "time_us"));
		const char *text = strstr(status_text(event, "text"), ": "); /* after the id */

		if (strcmp(status_text(event, "request"), id) != 0 ||
			strcmp(status_text(event, "event"), "trace") != 0 || text == NULL) {
			continue;
		}
		first_us = first_us != 0 ? first_us : time_us;
		(void)json_array_append_new(
			steps, json_pack("{s:I, s:s, s:s, s:s}", "after_us",
				       (json_int_t)(time_us - first_us), "member",
				       status_text(event, "member"), "step",
				       status_text(event, "step"), "text", text + 2));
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
			is_known =
				strcmp(status_text(json_array_get(steps, k), "member"), name) ==
					0 &&
				strcmp(status_text(json_array_get(steps, k), "step"), "apply") == 0;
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
	int64_t until_ms = utc_now_ms() + APPLY_MS;

	for (;;) {
		json_t *timeline = NULL;
		int rv = events_get(client, &timeline, error);
		json_t *steps = steps_of(json_object_get(timeline, "events"), id);
		json_t *missing = json_object_get(timeline, "missing");
		bool is_last = !add_late(json_object_get(timeline, "members"), steps, missing) ||
			       utc_now_ms() >= until_ms;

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

static int print(const struct ctx *ctx, const json_t *trace)
{
	static const char *const heads[] = {"AFTER", "MEMBER", "STEP", "WHAT"};
	const json_t *steps = json_object_get(trace, "steps");
	json_t *missing = json_object_get(trace, "missing");
	struct out_table table;
	char after[32];
	void *at;
	size_t i;

	for (at = json_object_iter(missing); at != NULL; at = json_object_iter_next(missing, at)) {
		hint(ctx, "steps of %s are missing: %s", json_object_iter_key(at),
			json_string_value(json_object_iter_value(at)));
	}
	printf("request %s\n", status_text(trace, "request"));
	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (i = 0; i < json_array_size(steps); i++) {
		const json_t *step = json_array_get(steps, i);

		(void)snprintf(
			after, sizeof after, "%.3f ms", status_number(step, "after_us") / 1000);
		out_table_add(&table, after);
		out_table_add(&table, status_text(step, "member"));
		out_table_add(&table, status_text(step, "step"));
		out_table_add(&table, status_text(step, "text"));
	}
	return out_table_finish(ctx, &table);
}

static int show(const struct ctx *ctx, const char *id)
{
	blx_error error = BLX_ERROR_INIT;
	json_t *trace = NULL;
	int rv;

	if (collect(ctx->client, id, &trace, &error) != 0) {
		return fail(ctx, &error);
	}
	if (trace == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "collect the steps of the write %s", id);
	}
	if (ctx->json) {
		return out_json(ctx, trace);
	}
	rv = print(ctx, trace);
	json_decref(trace);
	return rv;
}

/* value NULL: the present one. The steps of a write that got stuck show where it did. */
static int trace_put(const struct ctx *ctx, const char *path, const struct input *value)
{
	char id[BLX_REQUEST_SIZE] = "";
	blx_write_opts opts = {.size = sizeof opts,
		.timeout_ms = ctx_left_ms(ctx),
		.flags = BLX_WRITE_TRACE,
		.ret_request = id};
	blx_error error = BLX_ERROR_INIT;
	int rv = value != NULL
			 ? blx_put(ctx->client, path, value->bytes, value->len, &opts, NULL, &error)
			 : put_again(ctx->client, path, &opts, &error);

	if (rv == 0) {
		return show(ctx, id);
	}
	if (error.outcome == BLX_OUTCOME_UNKNOWN && !ctx->json) {
		(void)show(ctx, id); /* the failure of the write decides the exit code */
	}
	return fail(ctx, &error);
}

static int debug_trace(struct ctx *ctx)
{
	bool has_value = ctx->args.words_count > 2;
	struct input value = {0};
	int rv;

	if (strcmp(ctx->args.words[0], "put") != 0) {
		return fail_usage(ctx, "\"%.40s\": only \"put\" can be traced", ctx->args.words[0]);
	}
	rv = has_value ? input_value(ctx, ctx->args.words[2], &value) : EXIT_OK;
	if (rv != EXIT_OK) {
		return rv;
	}
	ctx_restart(ctx);
	rv = ctx_connect(ctx);
	if (rv == EXIT_OK) {
		rv = trace_put(ctx, ctx->args.words[1], has_value ? &value : NULL);
	}
	input_finish(&value);
	return rv;
}

const struct verb verb_debug_trace = {"debug", "trace", "put PATH [VALUE|-]", 2, 3, VERB_MEMBER,
	.summary = "write a value, and show each step of the write with its time",
	.notes = "Without VALUE, it writes the present value again, or an empty one.\n",
	.run = debug_trace};
