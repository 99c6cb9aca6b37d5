/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_job.h"

#include "ops/base/json.h"
#include "ops/doctor/findings_recovery.h"

#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

/* A run that was stopped, replaced or superseded proves nothing either way. */
const json_t *blx__job_failed_run(const json_t *job)
{
	const json_t *runs = json_object_get(job, "runs");

	for (size_t i = json_array_size(runs); i-- > 0;) {
		const json_t *run = json_array_get(runs, i);

		if (blx__field_is(run, "state", "Succeeded")) {
			break;
		}
		if (json_is_true(json_object_get(run, "superseded"))) {
			continue;
		}
		if (blx__field_is(run, "state", "Failed") ||
			blx__field_is(run, "state", "TimedOut") ||
			blx__field_is(run, "state", "Lost")) {
			return run;
		}
	}
	return NULL;
}

/* A run without a node has no log. */
static json_t *remedy_of(const char *name, const json_t *run)
{
	char buffer[EXAM_WORD_SIZE];
	const char *word = blx__exam_word(name, buffer);

	if (json_array_size(json_object_get(run, "args")) > 0) {
		return json_sprintf(
			"See \"blixard job status %s\" for its cause and its arguments. To "
			"repeat it, run \"blixard job run %s --wait -- ARGUMENT...\".",
			word, word);
	}
	if (blx__field_is(run, "node", "") && blx__field_is(run, "state", "Lost")) {
		return json_sprintf(
			"It may have done its work. If not, run \"blixard job run %s --wait\".",
			word);
	}
	if (blx__field_is(run, "node", "")) {
		return json_sprintf(
			"No host has started it; see \"blixard job status %s\". Remove the "
			"cause, and run \"blixard job run %s --wait\".",
			word, word);
	}
	return json_sprintf(
		"See \"blixard job logs %s --run %.0f\". %s \"blixard job run %s --wait\".", word,
		blx__field_number(run, "number"),
		blx__field_is(run, "state", "Lost") ? "It may have done its work. If not, run"
		: blx__field_is(run, "state", "TimedOut")
			? "Remove the cause or raise the job's timeout, and run"
			: "Remove the cause, and run",
		word);
}

static void check_job(struct exam *exam, const json_t *job)
{
	const json_t *run = blx__job_failed_run(job);
	const char *name = blx__field_string(job, "name");
	const char *node = blx__field_string(run, "node");
	const char *detail = blx__field_string(run, "detail");

	if (run == NULL) {
		return;
	}
	blx__exam_add(exam, WARNING, JOB, "run %.0f of the job %s is %s%s%s%s%s",
		blx__field_number(run, "number"), name, blx__field_string(run, "state"),
		node[0] != '\0' ? " on " : "", node, detail[0] != '\0' ? ": " : "", detail);
	blx__exam_set_remedy(exam, remedy_of(name, run));
	/* The tokens of the former cluster are below the revision of the recovery. */
	if (blx__field_is(run, "state", "Lost") &&
		blx__field_number(run, "token") < blx__survey_recovery_revision(exam->survey)) {
		char word[EXAM_WORD_SIZE];

		blx__exam_await(exam, "job", name,
			json_sprintf("blixard job run %s --wait%s", blx__exam_word(name, word),
				json_array_size(json_object_get(run, "args")) > 0
					? " -- ARGUMENT..."
					: ""));
	}
}

void blx__findings_check_jobs(struct exam *exam)
{
	const json_t *jobs = json_object_get(exam->survey, "jobs");

	for (size_t i = 0; i < json_array_size(jobs); i++) {
		check_job(exam, json_array_get(jobs, i));
	}
}
