/* SPDX-License-Identifier: Apache-2.0 */
/* The readiness of a job, by the stored state of its last run. */
#include "ops/apply/readiness.h"

#include "core/base/assert.h"
#include "ops/apply/jobs.h"
#include "ops/base/json.h"

static const json_t *latest_run(const json_t *status)
{
	const json_t *runs = json_object_get(status, "runs");
	const json_t *latest = NULL;

	for (size_t i = 0; i < json_array_size(runs); i++) {
		const json_t *run = json_array_get(runs, i);

		if (blx__field_number(run, "number") > blx__field_number(latest, "number")) {
			latest = run;
		}
	}
	return latest;
}

/* The service tells why a run does not start. The job tells how it has ended. */
static struct readiness run_judge(struct readiness_pass *pass, const char *name)
{
	struct readiness readiness = blx__unready(PATIENCE_ALL, "its run has not ended");
	blx_error why = BLX_ERROR_INIT;
	blx_record *service = NULL;

	if (blx_record_get(pass->verdicts.client, BLX_RECORD_SERVICE, name, &pass->verdicts.opts,
		    &service, &why) != 0) {
		return blx__readiness_unreadable(pass, &why);
	}
	if (blx_record_integer(service, "wanted") == BLX_SERVICE_RUNNING &&
		!blx__has_failed(service)) {
		struct readiness start = blx__readiness_of_record(pass, name, service);

		readiness = start.is_ready ? readiness : start;
	}
	blx_record_free(service);
	return readiness;
}

/* A return to an earlier definition repeats no run, and the history may have dropped its own. */
static const json_t *deciding_run(const json_t *status, bool is_prerequisite)
{
	const json_t *run = blx__job_run_of_definition(status);
	bool has_calendar = !blx__field_is(status, "calendar", "");

	return run == NULL && (has_calendar || !is_prerequisite) ? latest_run(status) : run;
}

/* A job is ready as "after" has it (docs/operate/checks.md). One that is suspended is left
 * alone. */
static struct readiness job_judge(
	struct readiness_pass *pass, const char *name, bool is_prerequisite)
{
	blx_error why = BLX_ERROR_INIT;
	json_t *status = blx__readiness_status(pass, blx_job_status, name, &why);
	const json_t *run = deciding_run(status, is_prerequisite);
	const char *detail = blx__field_string(run, "detail");
	struct readiness readiness;

	if (status == NULL) {
		return blx__readiness_unreadable(pass, &why);
	}
	if (blx__field_is(run, "state", "Succeeded") ||
		(!blx__field_is(status, "calendar", "") &&
			!blx__field_is(status, "succeeded_at", "")) ||
		(!is_prerequisite && json_is_true(json_object_get(status, "suspended")))) {
		readiness = READY;
	} else if (run == NULL) {
		readiness = blx__unready(PATIENCE_NONE, "it has no run");
	} else if (blx__job_run_is_open(run)) {
		readiness = run_judge(pass, name);
	} else {
		readiness = blx__unready(PATIENCE_NONE,
			"its run %.0f has ended as %s%s%.200s; to try again, apply with --retry",
			blx__field_number(run, "number"), blx__field_string(run, "state"),
			detail[0] != '\0' ? ": " : "", detail);
	}
	json_decref(status);
	return readiness;
}

/* A job that a rollback has returned gets no run, so only one that has begun is awaited. */
static struct readiness returned_judge(struct readiness_pass *pass, const char *name)
{
	blx_error why = BLX_ERROR_INIT;
	json_t *status = blx__readiness_status(pass, blx_job_status, name, &why);
	const json_t *runs = json_object_get(status, "runs");
	struct readiness readiness = status != NULL ? READY : blx__readiness_unreadable(pass, &why);

	for (size_t i = 0; i < json_array_size(runs); i++) {
		const json_t *run = json_array_get(runs, i);

		if (blx__field_is(run, "state", "Running")) {
			readiness = blx__unready(PATIENCE_ALL,
				"its run %.0f from before the rollback has not ended; to end it: "
				"blixard job stop %s",
				blx__field_number(run, "number"), name);
		}
	}
	json_decref(status);
	return readiness;
}

struct readiness blx__readiness_of_job(struct readiness_pass *pass, const json_t *awaited)
{
	const char *name = blx__field_string(awaited, "name");

	return json_object_get(awaited, "returned") != NULL ? returned_judge(pass, name)
							    : job_judge(pass, name, false);
}

enum patience blx__readiness_with_job(
	struct prerequisites *all, const char *name, const blx_record *service)
{
	return job_judge(blx__container_of(all, struct readiness_pass, prerequisites), name, true)
		.patience;
}
