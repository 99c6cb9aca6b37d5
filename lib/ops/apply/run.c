/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/run.h"

#include "ops/apply/run_templates.h"
#include "core/base/error.h"
#include "ops/apply/jobs.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <string.h>

/* Members write the state of a service into its record, which fails a guard but changes no plan. */
#define TRIES_MAX 16

/* Runs that compete for the number of a release all progress, so they may try more often. */
#define OVERTAKEN_MAX 256

static int run_refuse(const struct run *run, int code, const char *why)
{
	return blx__error_set_write(run->error, code, BLX_OUTCOME_NOT_APPLIED, "%s", why);
}

/* ---- planning --------------------------------------------------------------------- */

/* Returns whether a section that the files lack tells more about one that they have: who else uses
 * a file, and how a VM runs. */
static bool run_consults(const struct run *run, size_t index)
{
	json_t *const *entries = run->desired->entries;

	return (entries[SECTION_FILES] != NULL && index >= SECTION_SERVICES &&
		       index != SECTION_VMS) ||
	       (index == SECTION_SERVICES && json_object_size(entries[SECTION_VMS]) > 0);
}

/* Reads the sections that the files have. A part of each job is a service. */
static int run_read(struct run *run)
{
	int rv = 0;

	for (size_t i = 0; rv == 0 && run->client != NULL && i < SECTIONS; i++) {
		bool is_needed =
			run->desired->entries[i] != NULL ||
			(i == SECTION_SERVICES && run->desired->entries[SECTION_JOBS] != NULL);

		if (is_needed || run_consults(run, i)) {
			rv = blx__stored_read(&run->stored, run->client, &blx__apply_sections[i],
				run->opts.timeout_ms, run->error);
		}
		if (!is_needed && (rv == BLX_EPERM || rv == BLX_ECORRUPT)) {
			rv = 0;
		}
	}
	return rv;
}

/* A team sees only its own part of a directory, and prunes only that. */
static int run_find_uncounted(struct run *run)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms};
	int rv = 0;

	for (size_t i = 0; rv != BLX_ECANCELED && i < SECTIONS; i++) {
		blx_value *value = NULL;

		if (run->desired->entries[i] != NULL) {
			rv = blx_get(run->client, blx__apply_sections[i].directory, &opts, &value,
				NULL, run->error);
			run->plan.is_uncounted[i] = rv == BLX_EPERM;
		}
		blx_value_free(value);
	}
	return rv == BLX_ECANCELED ? rv : 0;
}

/* After an error the plan has the guard on children, and a cluster with shards refuses it. */
static int run_locate(struct run *run)
{
	blx_shard_location at = BLX_SHARD_LOCATION_INIT;
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv;

	opts.timeout_ms = run->opts.timeout_ms;
	rv = blx_shard_locate(run->client, "/:services/any", &opts, &at, run->error);
	run->plan.is_sharded = rv == 0 && at.slots > 0;
	return rv == BLX_ECANCELED ? rv : 0;
}

static int run_plan(struct run *run)
{
	int rv;

	blx__plan_finish(&run->plan);
	blx__stored_finish(&run->stored);
	run->plan = (struct plan){.desired = run->desired,
		.stored = &run->stored,
		.prunes = run->opts.prune != 0,
		.jobs_done = (run->opts.flags & BLX_APPLY_JOBS_DONE) != 0,
		.may_stop = (run->opts.flags & BLX_APPLY_STOP) != 0 && run->stopped == NULL};
	rv = run_read(run);
	if (rv == 0 && run->client != NULL) {
		rv = run_locate(run);
	}
	if (rv == 0 && run->client != NULL && run->opts.prune) {
		rv = run_find_uncounted(run);
	}
	if (rv != 0 || blx__plan_make(&run->plan, run->problems) == 0) {
		return rv != 0 ? rv : blx__run_check_templates(run);
	}
	if (run->problems->first.code != BLX_ENOMEM && run->client == NULL) {
		run->has_result = true;
		(void)blx__run_check(run, run->error); /* finds the errors of the other entries */
	}
	return blx__problems_error(run->problems, run->error);
}

static size_t run_count_batches(const struct run *run)
{
	struct batch batch = {0};
	size_t count = 0;

	for (; batch.first < run->plan.count; batch.first = batch.end) {
		batch.end = run->plan.count;
		blx__plan_fit(&run->plan, &batch);
		count++;
	}
	return count;
}

static void run_warn_of_split_files(struct run *run)
{
	struct batch batch = {0};

	for (; batch.first < run->plan.count; batch.first = batch.end) {
		const struct step *step = &run->plan.steps[batch.first];

		if (step->is_tied) {
			blx__problems_warn(run->problems, blx__entry_place(step->entry),
				"%s %s: changed files and their users have more than 64 KiB "
				"together, so the files are written a moment earlier",
				step->section->kind, step->name);
		}
		batch.end = run->plan.count;
		blx__plan_fit(&run->plan, &batch);
	}
}

/* Returns the path of the data before or after a step, if the step changes the data; else "". */
static const char *data_path_of(const struct plan *plan, size_t index, const char *side)
{
	const json_t *fields = json_object_get(json_array_get(plan->changes, index), "fields");

	return blx__field_string(json_object_get(json_object_get(fields, "data"), side), "path");
}

/* The stamp in a directory names its service, so a host refuses it to any other. */
static void run_warn_of_passed_data(struct run *run)
{
	const struct plan *plan = &run->plan;
	json_t *formers = json_object(); /* by path: the name of what has had it */

	for (size_t i = 0; i < plan->count; i++) {
		const char *path = data_path_of(plan, i, "from");

		if (path[0] != '\0') {
			(void)json_object_set_new(formers, path, json_string(plan->steps[i].name));
		}
	}
	for (size_t i = 0; i < plan->count; i++) {
		const struct step *step = &plan->steps[i];
		const char *path = data_path_of(plan, i, "to");
		const char *former = blx__field_string(formers, path);

		if (former[0] != '\0' && strcmp(former, step->name) != 0) {
			blx__problems_warn(run->problems, blx__entry_place(step->entry),
				"%s %s: data: if %s has used %s, then %s stays down until you run "
				"\"blixard svc data %s --accept NODE\"",
				step->section->kind, step->name, former, path, step->name,
				step->name);
		}
	}
	json_decref(formers);
}

/* ---- committing ------------------------------------------------------------------- */

/* Commits the next count steps. Returns TRY_AGAIN if a guard fails. */
static int run_commit(struct run *run, const blx_txn *txn, size_t count)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn_result *result = NULL;
	int rv;

	opts.timeout_ms = run->opts.timeout_ms;
	rv = blx_txn_commit(run->client, txn, &opts, &result, run->error);
	if (rv != 0) {
		run->unknown = run->error->outcome == BLX_OUTCOME_UNKNOWN ? count : 0;
	} else if (blx_txn_result_succeeded(result)) {
		run->revision = blx_txn_result_revision(result);
		run->applied += count;
		run->transactions++;
	} else {
		rv = TRY_AGAIN;
	}
	blx_txn_result_free(result);
	return rv;
}

static int run_commit_batch(struct run *run, struct batch *batch)
{
	blx_txn *txn = NULL;
	int rv = blx__plan_txn(&run->plan, batch, &txn, run->error);

	rv = rv != 0 ? rv : run_commit(run, txn, batch->end - batch->first);
	blx_txn_free(txn);
	return rv;
}

/* A member names only the first refused record, and no file. The checks name all, with lines. */
static int run_explain(struct run *run, int code)
{
	blx_error why = BLX_ERROR_INIT;

	if (run->error->outcome != BLX_OUTCOME_UNKNOWN &&
		(code == BLX_EINVAL || code == BLX_ECONFLICT || code == BLX_EPERM) &&
		blx__run_check(run, &why) == code && run->problems->errors > 0) {
		blx__error_copy(run->error, &why);
	} else {
		blx__problems_finish(run->problems);
	}
	return code;
}

/* If the guards of the unchanged entries do not fit, only the changes have guards. */
static int run_commit_one(struct run *run)
{
	struct batch all = {.end = run->plan.count};
	int rv;

	if (blx__plan_end_whole(&run->plan)) {
		rv = run_commit(run, run->plan.whole, all.end);
	} else {
		rv = run->release.place == RELEASE_WITH_PLAN ? BLX_ETOOBIG
							     : run_commit_batch(run, &all);
	}
	if (run->unknown == 0 && blx__run_retries_release(run, rv)) {
		return TRY_AGAIN;
	}
	return rv < 0 ? run_explain(run, rv) : rv;
}

static int run_say_stopped(struct run *run, int code)
{
	blx_error why = *run->error;

	run->has_result = run->applied + run->unknown > 0;
	if (run->applied == 0) {
		return code;
	}
	return blx__error_set_write(run->error, code,
		run->unknown > 0 ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NONE,
		"stopped after %zu of %zu changes, which stay applied: %s", run->applied,
		run->plan.count, why.message);
}

/* A smaller batch is less likely to meet a write of a member, so a busy cluster still progresses.
 */
static int run_commit_many(struct run *run)
{
	size_t most = run->plan.count;
	int tries = 0;
	int rv = 0;

	while (rv == 0 && run->applied < run->plan.count) {
		size_t left = run->plan.count - run->applied;
		struct batch batch = {
			run->applied, run->applied + (most < left ? most : left), false};

		while (batch.end < run->plan.count && run->plan.steps[batch.end].is_tied) {
			batch.end++;
		}
		rv = run_commit_batch(run, &batch);
		if (rv != TRY_AGAIN) {
			most = 2 * (batch.end - batch.first);
			tries = 0;
		} else if (++tries == TRIES_MAX) {
			rv = run_refuse(run, BLX_EBUSY, "the records keep changing");
		} else {
			most = (batch.end - batch.first + 1) / 2;
			rv = run_read(run);
		}
	}
	if (rv == BLX_ECONFLICT && tries > 0 && run->applied == 0) {
		return TRY_AGAIN; /* which finds the new difference */
	}
	return rv == 0 ? 0 : run_say_stopped(run, rv);
}

/* ---- a run ------------------------------------------------------------------------ */

static int run_attempt(struct run *run)
{
	int rv = run_plan(run);
	size_t batches = rv == 0 ? run_count_batches(run) : 0;
	bool has_stops = json_array_size(run->plan.stops) > 0;

	if (rv != 0) {
		return rv;
	}
	if (run->id[0] != '\0' && strcmp(run->id, run->plan.id) != 0) {
		run->has_result = true;
		return run_refuse(run, BLX_ECONFLICT,
			"the cluster or the file has changed since the plan; check the new diff");
	}
	if (batches > 1 && run->opts.atomic) {
		return blx__error_set_write(run->error, BLX_ETOOBIG, BLX_OUTCOME_NOT_APPLIED,
			"the %zu changes need %zu transactions, so they cannot be atomic; one has "
			"at "
			"most %d guards and writes, and %d bytes of records",
			run->plan.count, batches, BLX_TXN_OPS_MAX, BLX_TXN_RECORDS_MAX);
	}
	rv = run->opts.dry_run ? 0 : blx__run_refuse_repeated_jobs(run);
	if (rv != 0) {
		return rv;
	}
	/* Nothing is stopped for a plan that the members would refuse. */
	if (batches > 1 || (batches == 1 && (run->opts.dry_run || has_stops))) {
		rv = blx__run_check(run, run->error);
		/* Who may only read can still see the difference, and pass its id on. */
		run->has_result = run->client == NULL ||
				  (run->opts.dry_run && (rv == BLX_EPERM || rv == BLX_EREADONLY));
	}
	rv = rv != 0 ? rv : blx__run_send_programs(run);
	if (rv != 0 || batches == 0 || run->opts.dry_run) {
		return rv;
	}
	if (has_stops) {
		rv = blx__run_stop_pruned(run);
		return rv == 0 ? TRY_AGAIN : rv; /* the next plan has the records as they are now */
	}
	memcpy(run->id, run->plan.id, PLAN_ID_SIZE);
	rv = blx__run_prepare_release(run);
	if (rv != 0) {
		return rv;
	}
	return batches == 1 ? run_commit_one(run) : run_commit_many(run);
}

/* What follows a plan that is applied, or that a dry run shows. code is that of the run so far. */
static int run_follow_up(struct run *run, int code)
{
	int rv = blx__effects_find(&run->effects, &run->plan, run->client, run->opts.timeout_ms);

	if (code == 0 && rv != 0) {
		return blx__error_set_write(run->error, rv, BLX_OUTCOME_NONE,
			"find what needs a restart: %s", blx_strerror(rv));
	}
	if (run->client == NULL) {
		blx__run_warn_of_misspelt_names(run);
	}
	if (code == 0) {
		run_warn_of_split_files(run);
		run_warn_of_passed_data(run);
	}
	rv = rv != 0 || code != 0 ? rv : blx__run_await_programs(run);
	rv = rv != 0 ? rv : blx__run_find_obstacles(run);
	if (rv == 0 && run->opts.dry_run) {
		blx__run_note_repeated_jobs(run);
	}
	/* Before the restarts, which a failed job would make the hosts refuse. */
	rv = rv != 0 || code != 0 ? rv : blx__run_retry_jobs(run);
	if (rv == 0 && (run->opts.flags & BLX_APPLY_RESTART) != 0) {
		blx_error first = *run->error;

		rv = blx__run_restart_pending(run);
		*run->error = code != 0 ? first : *run->error;
	}
	return code != 0 ? code : rv;
}

int blx__run(struct run *run)
{
	int rv = TRY_AGAIN;

	(void)snprintf(run->id, sizeof run->id, "%s", run->opts.plan != NULL ? run->opts.plan : "");
	for (int tries = 0; rv == TRY_AGAIN && tries < TRIES_MAX + run->release.overtaken &&
			    run->release.overtaken < OVERTAKEN_MAX;
		tries++) {
		rv = run_attempt(run);
	}
	blx__run_conclude_release(run);
	if (run->applied > 0 && run->desired->rollback != NULL) {
		blx__run_hasten_rollouts(run);
	}
	if (rv == 0 && !run->opts.dry_run && run->desired->rollback != NULL) {
		blx__run_accept_reverts(run);
	}
	if (rv == TRY_AGAIN) {
		rv = run_refuse(run, BLX_EBUSY,
			"the records keep changing, or access rules hide some of them; try again");
	}
	run->has_result = run->has_result || rv == 0;
	if (rv == 0 || (run->client != NULL && run->has_result && run->opts.dry_run)) {
		return run_follow_up(run, rv);
	}
	return json_array_size(run->stopped) > 0 ? blx__run_say_stops(run, rv) : rv;
}

int blx__run_confirm(blx_client *client, const struct desired *desired, blx_error *error)
{
	struct problems problems = {0};
	blx_error why = BLX_ERROR_INIT;
	struct run run = {.client = client,
		.desired = desired,
		.opts = BLX_APPLY_OPTS_INIT,
		.problems = &problems,
		.error = &why};
	int rv = run_plan(&run);

	if (rv == 0 && run.plan.count > 0) {
		rv = blx__error_set(error, BLX_ECONFLICT,
			"the files were applied, but another writer has changed %s %.200s%s since",
			run.plan.steps[0].section->kind, run.plan.steps[0].name,
			run.plan.count > 1 ? " and others" : "");
	} else if (rv != 0 && rv != BLX_ENOMEM && problems.errors > 0) {
		rv = blx__error_set(error, BLX_ECONFLICT,
			"the files were applied, but another writer has changed that since: %.380s",
			why.message);
	} else if (rv != 0) {
		blx__error_copy(error, &why);
	}
	blx__run_finish(&run);
	blx__problems_finish(&problems);
	return rv;
}

/* list may be NULL. NULL: out of memory. */
static json_t *names_of(const json_t *list)
{
	json_t *names = json_array();

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);

		if (json_array_append_new(
			    names, json_pack("{s:O, s:O}", "kind", json_object_get(item, "kind"),
					   "name", json_object_get(item, "name"))) != 0) {
			json_decref(names);
			return NULL;
		}
	}
	return names;
}

/* NULL: the run is no rollback. */
static json_t *rollback_of(const json_t *rollback)
{
	return json_pack("{s:O, s:O, s:O}", "to", json_object_get(rollback, "to"), "label",
		json_object_get(rollback, "label"), "undone", json_object_get(rollback, "undone"));
}

json_t *blx__run_result(const struct run *run)
{
	bool has_begun = run->applied + run->unknown > 0;

	return json_pack("{s:s, s:b, s:o, s:I, s:I, s:I, s:[], s:o, s:o, s:o, s:o, s:O*, s:O*, "
			 "s:O*, s:O*, s:O*, s:o*, s:o*, s:O}",
		"plan", run->plan.id, "applied",
		run->applied > 0 && run->applied == run->plan.count, "revision",
		run->applied > 0 ? json_integer((json_int_t)run->revision) : json_null(),
		"transactions",
		(json_int_t)(has_begun ? run->transactions : run_count_batches(run)),
		"changes_applied", (json_int_t)run->applied, "changes_unknown",
		(json_int_t)run->unknown, "problems", "stopped",
		names_of(run->opts.dry_run ? run->plan.stops : run->stopped), "restarted",
		names_of(run->restarted), "left_stopped", names_of(run->effects.left_stopped),
		"restart_pending", names_of(run->effects.restart_pending), "unlisted",
		json_array_size(run->unlisted) > 0 ? run->unlisted : NULL, "unasked",
		json_array_size(run->unasked) > 0 ? run->unasked : NULL, "notes",
		json_array_size(run->notes) > 0 ? run->notes : NULL, "programs",
		json_array_size(run->programs) > 0 ? run->programs : NULL, "retried",
		json_array_size(run->retried) > 0 ? run->retried : NULL, "release",
		run->release.number != 0 ? json_integer(run->release.number) : NULL, "rollback",
		rollback_of(run->desired->rollback), "changes", run->plan.changes);
}

void blx__run_finish(struct run *run)
{
	blx__effects_finish(&run->effects);
	blx__releases_finish(&run->release.earlier);
	json_decref(run->release.writes);
	json_decref(run->stopped);
	json_decref(run->restarted);
	json_decref(run->retried);
	json_decref(run->unlisted);
	json_decref(run->unasked);
	json_decref(run->notes);
	json_decref(run->programs);
	blx__plan_finish(&run->plan);
	blx__stored_finish(&run->stored);
}
