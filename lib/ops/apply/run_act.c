/* SPDX-License-Identifier: Apache-2.0 */
/* What a run does beside its transactions: it stops what it prunes, and restarts what needs that.
 */
#include "ops/apply/run.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "ops/apply/release_writes.h"
#include "ops/base/json.h"
#include "ops/base/timeout.h"

#include <blixard/blixard.h>

/* A stop may take this long beside the stop timeouts. A silent host is fenced by then, with the
 * default settings. */
#define STOP_MARGIN_MS 60000

/* ---- stops ------------------------------------------------------------------------ */

/* The guard of a host kills after twice the stop timeout. */
static int64_t stop_deadline(const struct run *run)
{
	double longest = 0;

	for (size_t i = 0; i < run->plan.count; i++) {
		const json_t *fields =
			json_object_get(json_array_get(run->plan.changes, i), "fields");
		double ms = blx__field_number(json_object_get(fields, "stop_timeout"), "from");

		longest = run->plan.steps[i].entry == NULL && ms > longest ? ms : longest;
	}
	return blx__timeout_clock_ms() + STOP_MARGIN_MS + 2 * (int64_t)longest;
}

/* The calendar must not start another run before the removal. */
static int job_stop(const struct run *run, const char *name)
{
	int rv = blx_job_suspend(run->client, name, run->opts.timeout_ms, run->error);

	return rv == 0 ? blx_job_stop(run->client, name, run->opts.timeout_ms, run->error) : rv;
}

static int stop_request(const struct run *run, const json_t *item)
{
	const char *name = blx__field_string(item, "name");
	uint32_t timeout_ms = run->opts.timeout_ms;

	if (blx__field_is(item, "kind", "deployment")) {
		return blx_deployment_set(run->client, name, "{\"wanted\":\"Stopped\"}", timeout_ms,
			NULL, NULL, run->error);
	}
	if (blx__field_is(item, "kind", "vm")) {
		return blx_vm_stop(run->client, name,
			&(blx_vm_opts){sizeof(blx_vm_opts), .timeout_ms = timeout_ms}, run->error);
	}
	if (blx__field_is(item, "kind", "job")) {
		return job_stop(run, name);
	}
	return blx_service_stop(run->client, name,
		&(blx_service_opts){sizeof(blx_service_opts), .timeout_ms = timeout_ms},
		run->error);
}

/* A second stop writes nothing, and waits. */
static int stop_await(const struct run *run, const json_t *item, int64_t deadline_ms)
{
	const char *name = blx__field_string(item, "name");
	uint32_t left_ms = blx__timeout_left(deadline_ms);

	if (blx__field_is(item, "kind", "deployment")) {
		return blx_deployment_wait(run->client, name, 0, left_ms, run->error);
	}
	if (blx__field_is(item, "kind", "vm")) {
		return blx_vm_stop(run->client, name,
			&(blx_vm_opts){sizeof(blx_vm_opts), .timeout_ms = left_ms, .wait = 1},
			run->error);
	}
	if (blx__field_is(item, "kind", "job")) {
		int rv = blx_job_wait(run->client, name, 0, left_ms, run->error);

		if (rv != 0 && rv != BLX_EFAILED) {
			return rv;
		}
	}
	return blx_service_stop(run->client, name,
		&(blx_service_opts){sizeof(blx_service_opts),
			.timeout_ms = blx__timeout_left(deadline_ms), .wait = 1},
		run->error);
}

int blx__run_stop_pruned(struct run *run)
{
	const json_t *stops = run->plan.stops;
	int64_t deadline_ms = stop_deadline(run);
	int rv = 0;

	PRE(run->stopped == NULL && !run->opts.dry_run);

	run->stopped = json_array();
	for (size_t i = 0; rv == 0 && i < json_array_size(stops); i++) {
		if (json_array_append(run->stopped, json_array_get(stops, i)) != 0) {
			return blx__error_set(run->error, BLX_ENOMEM, "out of memory");
		}
		rv = stop_request(run, json_array_get(stops, i));
		if (rv != 0 && run->error->outcome == BLX_OUTCOME_NOT_APPLIED) {
			(void)json_array_remove(run->stopped, i);
		}
	}
	for (size_t i = 0; rv == 0 && i < json_array_size(stops); i++) {
		rv = stop_await(run, json_array_get(stops, i), deadline_ms);
	}
	return rv;
}

int blx__run_say_stops(struct run *run, int code)
{
	const json_t *first = json_array_get(run->stopped, 0);
	blx_error why = *run->error;

	for (size_t i = 0; i < json_array_size(run->stopped); i++) {
		const json_t *item = json_array_get(run->stopped, i);

		blx__problems_warn(run->problems, (struct place){0},
			"%s %s was told to stop before the error; apply again, or start it",
			blx__field_string(item, "kind"), blx__field_string(item, "name"));
	}
	return blx__error_set_write(run->error, code,
		run->unknown > 0 ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NONE,
		"after the stop of %s %s%s: %.380s", blx__field_string(first, "kind"),
		blx__field_string(first, "name"),
		json_array_size(run->stopped) > 1 ? " and others" : "", why.message);
}

/* ---- rollouts --------------------------------------------------------------------- */

/* The longest wait for the leader to see the files of a rollback. */
#define ACCEPT_MS 3000

/* If a request fails, the rollout goes on as any other, and a wait says what holds it up. */
void blx__run_hasten_rollouts(const struct run *run)
{
	for (size_t i = 0; i < run->applied; i++) {
		const struct step *step = &run->plan.steps[i];

		if (blx__section_has_copies(step->section) && step->entry != NULL) {
			(void)blx_rollout_promote(
				run->client, step->name, run->opts.timeout_ms, NULL);
			(void)blx_rollout_resume(
				run->client, step->name, run->opts.timeout_ms, NULL);
		}
	}
}

/* Returns the version of a revert that is complete; 0: none. With needs_contents, it must have
 * those of the store. */
static uint64_t find_revert(const struct run *run, const char *name, bool needs_contents)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
	char *text = NULL;
	json_t *status = blx_deployment_status(run->client, name, &opts, &text, NULL) == 0
				 ? json_loads(text, 0, NULL)
				 : NULL;
	bool is = blx__field_is(status, "rollout", "Reverted") &&
		  json_is_true(json_object_get(status, "settled")) &&
		  (!needs_contents ||
			  json_array_size(json_object_get(status, "outdated_inputs")) == 0);
	uint64_t version = is ? (uint64_t)blx__field_number(status, "version") : 0;

	json_decref(status);
	blx_free(text);
	return version;
}

/* The wait lets the leader see the files of the run, which may need a version of their own. If a
 * request fails, the status merely keeps telling of the failure. */
void blx__run_accept_reverts(const struct run *run)
{
	const char *name;
	json_t *stored;

	json_object_foreach(run->stored.values[SECTION_DEPLOYMENTS], name, stored)
	{
		uint64_t version =
			strstr(blx__field_string(stored, "value"), "\"Revert\"") != NULL &&
					blx__plan_concerns(&run->plan, SECTION_DEPLOYMENTS, name)
				? find_revert(run, name, false)
				: 0;

		if (version != 0 &&
			blx_deployment_wait(run->client, name, version, ACCEPT_MS, NULL) == 0 &&
			find_revert(run, name, true) == version) {
			(void)blx_rollout_rollback(
				run->client, name, version, run->opts.timeout_ms, NULL);
		}
	}
}

/* ---- restarts --------------------------------------------------------------------- */

static int restart_request(const struct run *run, const json_t *item, blx_error *error)
{
	const char *name = blx__field_string(item, "name");
	uint32_t timeout_ms = run->opts.timeout_ms;

	if (json_object_get(item, "obstacle") != NULL) {
		return blx__error_set(
			error, BLX_ECONFLICT, "%s", blx__field_string(item, "obstacle"));
	}
	if (run->opts.dry_run) {
		return 0;
	}
	if (blx__field_is(item, "kind", "vm")) {
		return blx_vm_restart(run->client, name,
			&(blx_vm_opts){sizeof(blx_vm_opts), .timeout_ms = timeout_ms}, error);
	}
	return blx_service_restart(run->client, name,
		&(blx_service_opts){sizeof(blx_service_opts), .timeout_ms = timeout_ms}, error);
}

/* A refusal concerns one service. Any other error would repeat itself. */
int blx__run_restart_pending(struct run *run)
{
	json_t *pending = run->effects.restart_pending;
	bool goes_on = true;
	size_t at = 0;

	run->restarted = json_array();
	while (goes_on && at < json_array_size(pending)) {
		json_t *item = json_array_get(pending, at);
		blx_error why = BLX_ERROR_INIT;
		int rv = restart_request(run, item, &why);

		if (rv != 0) {
			(void)blx__problems_add(run->problems, (struct place){0}, rv,
				"%s %s is not restarted: %s", blx__field_string(item, "kind"),
				blx__field_string(item, "name"), why.message);
			goes_on = rv == BLX_ECONFLICT || rv == BLX_EPERM || rv == BLX_ENOENT;
			at++;
		} else if (json_array_append(run->restarted, item) != 0) {
			(void)blx__problems_no_memory(run->problems);
			goes_on = false;
		} else {
			(void)json_object_del(item, "before");
			(void)json_object_set_new(item, "restarted", json_true());
			(void)json_array_remove(pending, at);
		}
	}
	if (run->problems->errors == 0) {
		return 0;
	}
	return blx__error_set_write(run->error, run->problems->first.code, BLX_OUTCOME_NONE, "%s",
		run->problems->first.message);
}
