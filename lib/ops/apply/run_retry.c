/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the jobs that only another run can make succeed. A job may have done a part of its work, so
 * only the operator decides to run it again. */
#include "ops/apply/run.h"

#include "core/base/error.h"
#include "ops/apply/jobs.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <string.h>

/* Returns NULL if it cannot be read. The wait for the job reports that. */
static json_t *read_status(const struct run *run, const char *name, blx_error *error)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
	char *text = NULL;
	json_t *status = blx_job_status(run->client, name, &opts, &text, error) == 0
				 ? json_loads(text, 0, NULL)
				 : NULL;

	blx_free(text);
	return status;
}

static void note_remedy(const struct run *run, const char *name, const json_t *last)
{
	char state[BLX_NAME_SIZE] = "its present definition has not run";

	if (last != NULL) {
		(void)snprintf(state, sizeof state, "its run %.0f has ended as %s",
			blx__field_number(last, "number"), blx__field_string(last, "state"));
	}
	(void)json_array_append_new(run->notes,
		json_sprintf("job %s: %s; apply with --retry, or use \"blixard job run %s\"", name,
			state, name));
}

static int retry(struct run *run, const char *name, blx_error *error)
{
	int rv = run->opts.dry_run
			 ? 0
			 : blx_job_run(run->client, name, run->opts.timeout_ms, NULL, error);

	if (rv == 0 && json_array_append_new(run->retried,
			       json_pack("{s:s, s:s}", "kind", "job", "name", name)) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	return rv;
}

/* A change of these starts no run. */
static bool is_field_of_job(const char *field)
{
	static const char *const fields[] = {"calendar", "zone_rule", "timeout", "overlap",
		"missed", "history", "retries", "suspended", NULL};
	const char *const *name = fields;

	while (*name != NULL && strcmp(*name, field) != 0) {
		name++;
	}
	return *name != NULL;
}

/* A change that queues a run is that try already, however soon the run fails. */
bool blx__run_redefines_job(const struct run *run, const char *name)
{
	const struct plan *plan = &run->plan;
	const json_t *change =
		json_array_get(plan->changes, blx__plan_find(plan, SECTION_JOBS, name));
	json_t *fields = json_object_get(change, "fields");
	const char *field;
	json_t *value;

	json_object_foreach(fields, field, value)
	{
		if (!is_field_of_job(field)) {
			return true;
		}
	}
	return blx__field_is(change, "action", "add");
}

static int follow_job(struct run *run, const char *name, blx_error *error)
{
	bool retries = (run->opts.flags & BLX_APPLY_RETRY) != 0;
	json_t *status = read_status(run, name, error);
	const json_t *last = blx__job_run_of_definition(status);
	int rv = 0;

	if (status == NULL) {
		return retries || error->code == BLX_ECANCELED ? error->code : 0;
	}
	if (!blx__field_is(last, "state", "Succeeded") && !blx__job_run_is_open(last)) {
		bool is_suspended = json_is_true(json_object_get(status, "suspended"));

		if (!is_suspended && retries) {
			rv = retry(run, name, error);
		} else if (!is_suspended) {
			note_remedy(run, name, last);
		}
	}
	json_decref(status);
	return rv;
}

int blx__run_retry_jobs(struct run *run)
{
	const json_t *awaited = run->effects.awaited;

	run->retried = json_array();
	for (size_t i = 0; run->client != NULL && i < json_array_size(awaited); i++) {
		const json_t *item = json_array_get(awaited, i);
		const char *name = blx__field_string(item, "name");
		blx_error why = BLX_ERROR_INIT;

		if (blx__field_is(item, "kind", "job") && !blx__run_redefines_job(run, name) &&
			follow_job(run, name, &why) != 0) {
			return blx__error_set_write(run->error, why.code, BLX_OUTCOME_NONE,
				"job %s is not retried: %.400s", name, why.message);
		}
	}
	return 0;
}
