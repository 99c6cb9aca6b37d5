/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A job without a calendar runs once for each definition. A backup lacks the definitions that came
 * after it, so the files bring them as new ones, although the former cluster may have run them.
 * Only the operator knows, and the release that has the answer ends the doubt. Another release does
 * not, because it may come from files that lack those jobs.
 */
#include "ops/apply/run.h"

#include "core/base/error.h"
#include "ops/apply/jobs.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <stdio.h>

#define NAMES_SIZE 224

#define CHOICE     "add --retry to run them, or --jobs-done if their work is done"

/* The note of a recovery has no version. Each release after 0.4 writes this list, also an empty one
 * (store/record/cluster/ancestors.h). */
static bool is_note_of_old_release(const json_t *note)
{
	return json_object_get(note, "earlier_clusters") == NULL;
}

/* *ret_revision 0: the cluster is not recovered, or the client may not know. Or an old release has
 * recovered it, and its operator has applied the files before the upgrade. */
static int read_recovery(
	const struct run *run, const blx_read_opts *opts, uint64_t *ret_revision, blx_error *error)
{
	blx_value *value = NULL;
	int rv = blx_get(run->client, "/:config/recovered", opts, &value, NULL, error);
	json_t *note =
		rv == 0 ? json_loadb(blx_value_data(value), blx_value_len(value), 0, NULL) : NULL;

	*ret_revision =
		note == NULL || is_note_of_old_release(note) ? 0 : blx_value_revision(value);
	json_decref(note);
	blx_value_free(value);
	return rv == BLX_ENOENT || rv == BLX_EPERM ? 0 : rv;
}

/* If all kept releases are later than the recovery, the one with the answer may be deleted. */
static bool is_answered(const struct releases *releases, uint64_t recovered)
{
	size_t later = 0;

	for (; later < releases->kept; later++) {
		const json_t *any = blx__releases_describe(releases, releases->numbers[later]);

		if (blx__field_number(any, "revision") < (double)recovered) {
			break;
		}
		if (json_object_get(any, "answers_jobs") != NULL) {
			return true;
		}
	}
	return later == BLX_RELEASES_KEPT;
}

static bool gets_run(const struct run *run, const struct step *step)
{
	json_t *definition = blx__section_has_jobs(step->section) && step->entry != NULL
				     ? json_loads(blx__field_string(step->entry, "value"), 0, NULL)
				     : NULL;
	bool gets = blx__job_runs_once(definition) &&
		    !json_is_true(json_object_get(definition, "suspended")) &&
		    blx__run_redefines_job(run, step->name);

	json_decref(definition);
	return gets;
}

static bool has_due_jobs(const struct run *run)
{
	for (size_t i = 0; i < run->plan.count; i++) {
		if (gets_run(run, &run->plan.steps[i])) {
			return true;
		}
	}
	return false;
}

static bool has_answer(const struct run *run)
{
	return (run->opts.flags & (BLX_APPLY_RETRY | BLX_APPLY_JOBS_DONE)) != 0;
}

static void list_due_jobs(const struct run *run, char ret_names[NAMES_SIZE])
{
	size_t more = 0;
	size_t len = 0;

	ret_names[0] = '\0';
	for (size_t i = 0; i < run->plan.count; i++) {
		const struct step *step = &run->plan.steps[i];

		if (!gets_run(run, step)) {
			continue;
		}
		if (len + strlen(step->name) + sizeof ",  and 4294967295 more" > NAMES_SIZE) {
			more++;
		} else {
			len += (size_t)snprintf(ret_names + len, NAMES_SIZE - len, "%s%s",
				len > 0 ? ", " : "", step->name);
		}
	}
	if (more > 0) {
		(void)snprintf(ret_names + len, NAMES_SIZE - len, " and %zu more", more);
	}
}

/* Writes the names of the jobs in doubt; empty: none. */
static int find_repeated_jobs(const struct run *run, char ret_names[NAMES_SIZE], blx_error *error)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
	struct releases releases = {0};
	uint64_t recovered = 0;
	int rv = 0;

	ret_names[0] = '\0';
	if (run->client != NULL && !has_answer(run) && has_due_jobs(run)) {
		rv = read_recovery(run, &opts, &recovered, error);
	}
	if (rv == 0 && recovered != 0) {
		rv = blx__releases_read(&releases, run->client, &opts, 0, error);
	}
	if (recovered != 0 && !is_answered(&releases, recovered)) {
		list_due_jobs(run, ret_names);
	}
	blx__releases_finish(&releases);
	return rv == BLX_EPERM ? 0 : rv;
}

bool blx__run_answers_for_jobs(const struct run *run)
{
	return has_answer(run) && has_due_jobs(run);
}

int blx__run_refuse_repeated_jobs(struct run *run)
{
	blx_error why = BLX_ERROR_INIT;
	char names[NAMES_SIZE];
	int rv = find_repeated_jobs(run, names, &why);

	if (rv != 0) {
		return blx__error_set_write(
			run->error, rv, BLX_OUTCOME_NOT_APPLIED, "%s", why.message);
	}
	if (names[0] == '\0') {
		return 0;
	}
	run->has_result = true;
	return blx__error_set_write(run->error, BLX_ECONFLICT, BLX_OUTCOME_NOT_APPLIED,
		"the cluster was recovered, and the old one may have run these jobs as the files "
		"define them: %s; " CHOICE,
		names);
}

void blx__run_note_repeated_jobs(struct run *run)
{
	char names[NAMES_SIZE];

	if (find_repeated_jobs(run, names, NULL) == 0 && names[0] != '\0') {
		(void)json_array_append_new(run->notes,
			json_sprintf(
				"the cluster was recovered, and the old one may have run these "
				"jobs: %s; " CHOICE,
				names));
	}
}
