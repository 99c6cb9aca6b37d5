/* SPDX-License-Identifier: Apache-2.0 */
/* Describes jobs, and waits for their runs. */
#include "workload/api/job.h"

#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/record/rule/rule.h"
#include "store/record/service/failed_nodes.h"
#include "store/record/table/defined.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct status {
	blx_client *client;
	const char *name;
	blx_read_opts read;
	struct blx__job job;         /* its extra is freed at once, like that of the next */
	struct blx__service service; /* zeroed unless it was read */
	uint64_t service_revision;
	uint64_t run; /* that is awaited; 0: not known yet */
};

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "describe a job: out of memory");
}

/* The service only adds to the answer, so the right to read it is not needed. */
static int read_service(struct status *status, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__record_load(status->client, BLX_RECORD_SERVICE, status->name, &status->read,
		&status->service, &status->service_revision, &why);

	if (rv == 0) {
		blx__free(status->service.extra);
	} else if (rv == BLX_ENOENT || rv == BLX_EPERM) {
		memset(&status->service, 0, sizeof status->service);
		rv = 0;
	} else {
		blx__error_copy(error, &why);
	}
	return rv;
}

static const char *detail_of(const struct status *status, const struct blx__run *run)
{
	return run->state == BLX__RUN_STARTING && run->ending == 0 && run->retry_at == 0
		       ? status->service.detail
		       : run->detail;
}

/* ---- describing ----------------------------------------------------------------- */

static bool is_superseded(const struct status *status, const struct blx__run *run)
{
	int64_t digest = blx__job_supersedable(&status->job, run);

	return digest != 0 && blx__service_is_job(&status->service) &&
	       digest != blx__job_definition(&status->service);
}

/* Returns NULL if out of memory. */
static json_t *run_json(const struct status *status, const struct blx__run *run)
{
	json_t *json = blx__record_write_whole(&blx__run_record, run, NULL);
	bool has_status = run->state == BLX__RUN_SUCCEEDED || run->exit_status != 0;

	(void)json_object_del(json, "ending");
	(void)json_object_del(json, "retries_left");
	if (json_object_set_new(json, "detail", json_string(detail_of(status, run))) != 0 ||
		(is_superseded(status, run) &&
			json_object_set_new(json, "superseded", json_true()) != 0) ||
		(!has_status && json_object_set_new(json, "exit_status", json_null()) != 0)) {
		json_decref(json);
		return NULL;
	}
	return json;
}

static json_t *job_json(struct status *status)
{
	static const char *const counters[] = {"succeeded_at", "skipped", "skipped_at", NULL};
	struct blx__job *job = &status->job;
	json_t *json = json_pack("{s:s}", "name", status->name);
	char next[BLX__TIME_SIZE];
	int rv = 0;

	job->history = job->history != 0 ? job->history : BLX__JOB_HISTORY;
	if (!job->is_scheduled && job->handled_until < blx__wall_ns()) {
		job->handled_until = blx__wall_ns();
	}
	BLX__DEFINED_FOREACH (field, &blx__job_record) {
		rv |= json_object_set_new(json, field->name, blx__field_write(field, job));
	}
	for (const char *const *name = counters; *name != NULL; name++) {
		rv |= json_object_set_new(json, *name,
			blx__field_write(blx__field_find(&blx__job_record, *name), job));
	}
	blx__time_format(blx__job_next(job), next);
	rv |= json_object_set_new(json, "next_at", json_string(next));
	rv |= json_object_set_new(json, "runs", json_array());
	for (size_t i = 0; i < job->runs_count; i++) {
		rv |= json_array_append_new(
			json_object_get(json, "runs"), run_json(status, &job->runs[i]));
	}
	if (rv != 0) {
		json_decref(json);
		return NULL;
	}
	return json;
}

/* Returns 0, or -1 if out of memory. */
static int add_failed_nodes(const struct blx__service *service, json_t *json)
{
	int rv = json_object_set_new(json, "failed_nodes", json_array());

	for (size_t i = 0; i < service->failed_nodes_count; i++) {
		rv |= json_array_append_new(json_object_get(json, "failed_nodes"),
			blx__failed_node_json(&service->failed_nodes[i]));
	}
	return rv;
}

/* Without the right to read the service, the latest run counts. Returns 0, or -1 if out of memory.
 */
static int add_definition_run(const struct status *status, json_t *json)
{
	const struct blx__job *job = &status->job;
	int64_t number = job->last_run;

	if (job->calendar[0] != '\0') {
		return 0;
	}
	if (blx__service_is_job(&status->service)) {
		const struct blx__run *run = blx__job_definition_run(job, &status->service);

		number = run != NULL ? run->number : 0;
	}
	return json_object_set_new(json, "definition_run", json_integer(number));
}

/* Appends the description of status->job. A list does without a further read for a job that is
 * well. */
static int describe(struct status *status, bool is_listed, json_t *all, blx_error *error)
{
	const struct blx__run *active = blx__job_active(&status->job);
	bool is_starting = active != NULL && active->state == BLX__RUN_STARTING;
	json_t *json;
	int rv = 0;

	if (is_starting || !is_listed || blx__job_is_failing(&status->job)) {
		rv = read_service(status, error);
	} else {
		memset(&status->service, 0, sizeof status->service);
	}
	if (rv != 0) {
		return rv;
	}
	json = job_json(status);
	if (json_array_append_new(all, json) != 0 ||
		(!is_listed && (add_failed_nodes(&status->service, json) != 0 ||
				       add_definition_run(status, json) != 0))) {
		return no_memory(error);
	}
	return 0;
}

static int describe_one(struct status *status, json_t *all, blx_error *error)
{
	uint64_t revision;
	int rv = blx__job_load(
		status->client, status->name, &status->read, &status->job, &revision, error);

	blx__free(status->job.extra);
	return rv != 0 ? rv : describe(status, false, all, error);
}

/* Leaves out what is no job. A client of an earlier version may have stored that. */
static int describe_all(struct status *status, json_t *all, blx_error *error)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list *list = NULL;
	int rv;

	opts.timeout_ms = status->read.timeout_ms;
	opts.consistency = status->read.consistency;
	opts.min_revision = status->read.min_revision;
	opts.max_age_ms = status->read.max_age_ms;
	rv = blx_list_children(status->client, "/" BLX__JOBS_DIR, &opts, &list, error);
	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		int code = blx__job_decode(entry.name, entry.has_value ? entry.value : "",
			entry.value_len, &status->job, NULL);

		blx__free(status->job.extra);
		status->name = entry.name;
		rv = code == 0            ? describe(status, true, all, error)
		     : code == BLX_ENOMEM ? no_memory(error)
					  : 0;
	}
	blx_list_free(list);
	return rv;
}

int blx_job_status(blx_client *client, const char *name, const blx_read_opts *opts, char **ret_json,
	blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct status *status = blx__calloc(1, sizeof *status);
	json_t *all;
	char *text;
	int rv;

	if (client == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "describe a job: client and ret_json must not be NULL");
	}
	if (status == NULL) {
		return no_memory(error);
	}
	if (BLX__OPTS(&status->read, opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	status->client = client;
	status->name = name;
	all = json_array();
	rv = name != NULL ? describe_one(status, all, error) : describe_all(status, all, error);
	text = rv == 0 ? blx__json_text(name != NULL ? json_array_get(all, 0) : all, JSON_COMPACT)
		       : NULL;
	json_decref(all);
	if (text == NULL) {
		return rv != 0 ? rv : no_memory(error);
	}
	*ret_json = text;
	return 0;
}

/* ---- waiting -------------------------------------------------------------------- */

static int judge(const struct status *status, const struct blx__run *run, blx_error *error)
{
	const char *detail = detail_of(status, run);
	char attempt[40] = "";

	if (run->state == BLX__RUN_SUCCEEDED) {
		return 0;
	}
	if (run->retried > 0 && blx__run_has_ended(run)) {
		(void)snprintf(attempt, sizeof attempt, " in attempt %" PRId64, run->retried + 1);
	}
	(void)blx__error_set(error, blx__run_has_ended(run) ? BLX_EFAILED : BLX_ETIMEOUT,
		"job %s: run %" PRId64 " is %s%s%s%s%s%s", status->name, run->number,
		blx__run_states[run->state], attempt, run->node[0] != '\0' ? " on " : "", run->node,
		detail[0] != '\0' ? ": " : "", detail);
	return blx__run_has_ended(run) ? BLX_EFAILED : BLX__AWAIT_PENDING;
}

/* A host reports the outcome before it confirms the stop. Until then, the job cannot be removed. */
static bool is_stopping(const struct status *status)
{
	const struct blx__service *service = &status->service;

	return service->wanted == BLX_SERVICE_STOPPED && !blx__service_is_at_rest(service);
}

static int check(struct blx__await *await, blx_error *error)
{
	struct status *status = await->data;
	const struct blx__job *job = &status->job;
	const struct blx__run *run = job->runs;
	const struct blx__run *active;
	int rv;

	status->read.timeout_ms = blx__left_ms(await->until_ns);
	rv = blx__job_load(
		status->client, status->name, &status->read, &status->job, &await->revision, error);
	blx__free(job->extra);
	rv = rv != 0 ? rv : read_service(status, error);
	if (rv != 0) {
		return rv;
	}
	status->run = status->run != 0 ? status->run : (uint64_t)job->last_run;
	while (run < job->runs + job->runs_count && (uint64_t)run->number != status->run) {
		run++;
	}
	if (run == job->runs + job->runs_count) {
		return status->run == 0 ? blx__error_set(error, BLX_ENOENT,
						  "job %s has not run yet", status->name)
					: blx__error_set(error, BLX_ENOENT,
						  "job %s has no run %" PRIu64 " in its history",
						  status->name, status->run);
	}
	if (blx__run_has_ended(run) && run->number == job->last_run && is_stopping(status)) {
		blx__await_record(
			await, BLX_RECORD_SERVICE, status->name, status->service_revision);
		(void)blx__error_set(error, BLX_ETIMEOUT,
			"job %s: run %" PRId64 " is %s, but %s has not confirmed its stop",
			status->name, run->number, blx__run_states[run->state],
			status->service.seen_node);
		return BLX__AWAIT_PENDING;
	}
	(void)blx__kind_path(BLX__KIND_JOB, status->name, await->path, NULL);
	active = blx__job_active(&status->job);
	/* A stop ends a queued run at once, and the active one later. */
	if (active != NULL && active->ending != 0 && active < run) {
		run = active;
	}
	return judge(status, run, error);
}

int blx_job_wait(
	blx_client *client, const char *name, uint64_t run, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct status *status = blx__calloc(1, sizeof *status);
	struct blx__await await = {.client = client,
		.until_ns = blx__until_ns(timeout_ms),
		.poll_ms = BLX__AWAIT_POLL_MS,
		.check = check,
		.data = status};

	if (client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "wait for a job: client must not be NULL");
	}
	if (status == NULL) {
		return no_memory(error);
	}
	status->client = client;
	status->name = name;
	status->run = run;
	status->read = (blx_read_opts)BLX_READ_OPTS_INIT;
	status->read.consistency = BLX_READ_LINEARIZABLE;
	return blx__await(&await, error);
}
