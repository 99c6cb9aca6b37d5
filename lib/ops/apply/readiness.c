/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/readiness.h"

#include "core/base/assert.h"
#include "core/base/clock.h"
#include "core/base/time.h"
#include "ops/apply/effects.h"
#include "ops/apply/misplaced.h"
#include "ops/base/json.h"
#include "ops/base/timeout.h"

#include <stdarg.h>

/* The least time for the wait for a rollout to read its records. */
#define CONFIRM_MIN_MS 1000

/* The default of update.deadline, which a status leaves out. */
#define DEADLINE_MS 300000

#define UNCONFIRMED " may still run on a host that has not confirmed its stop"

static const struct readiness ready = {.is_ready = true, .patience = PATIENCE_ALL};

__attribute__((format(printf, 2, 3))) static struct readiness unready(
	enum patience patience, const char *format, ...)
{
	struct readiness readiness = {.patience = patience};
	va_list args;

	va_start(args, format);
	(void)vsnprintf(readiness.cause, sizeof readiness.cause, format, args);
	va_end(args);
	return readiness;
}

/* ---- reading ---------------------------------------------------------------------- */

/* An error that concerns only this record is its cause. Any other one ends the pass. */
static struct readiness unreadable(struct readiness_pass *pass, const blx_error *why)
{
	if (why->code != BLX_ENOENT && why->code != BLX_EPERM && why->code != BLX_EINVAL &&
		pass->error.code == 0) {
		pass->error = *why;
	}
	return unready(why->code == BLX_EPERM ? PATIENCE_LONG : PATIENCE_NONE, "%s", why->message);
}

typedef int status_fn(blx_client *client, const char *name, const blx_read_opts *opts,
	char **ret_json, blx_error *error);

/* Returns NULL after an error. */
static json_t *status_read(
	struct readiness_pass *pass, status_fn *read, const char *name, blx_error *error)
{
	char *text = NULL;
	json_t *status;

	if (read(pass->verdicts.client, name, &pass->verdicts.opts, &text, error) != 0) {
		return NULL;
	}
	status = json_loads(text, 0, NULL);
	blx_free(text);
	if (status == NULL) {
		error->code = BLX_ENOMEM;
		(void)snprintf(error->message, sizeof error->message, "out of memory");
	}
	return status;
}

static enum patience patience_with(struct readiness_pass *pass, const char *name);

/* A start cannot come sooner than all that it is after. */
static enum patience patience_with_all(struct readiness_pass *pass, const json_t *names)
{
	enum patience least = PATIENCE_ALL;

	for (size_t i = 0; i < json_array_size(names) && pass->error.code == 0; i++) {
		const char *name = json_string_value(json_array_get(names, i));
		enum patience one = name != NULL ? patience_with(pass, name) : PATIENCE_ALL;

		least = one < least ? one : least;
	}
	return least;
}

/* ---- services and VMs ------------------------------------------------------------- */

static enum patience patience_with_after(struct readiness_pass *pass, const blx_record *record)
{
	char *text = NULL;
	json_t *after = blx_record_json(record, "after", &text, NULL) == 0
				? json_loads(text, 0, NULL)
				: NULL;
	enum patience patience = patience_with_all(pass, after);

	json_decref(after);
	blx_free(text);
	return patience;
}

static struct readiness record_judge(
	struct readiness_pass *pass, const char *name, const blx_record *record)
{
	struct verdict verdict;

	blx__verdicts_ask(&pass->verdicts, name, record, &verdict);
	if (pass->verdicts.error.code != 0) {
		(void)unreadable(pass, &pass->verdicts.error);
		pass->verdicts.error.code = 0;
	}
	if (blx_record_integer(record, "wanted") != BLX_SERVICE_RUNNING) {
		return unready(PATIENCE_NONE, "%s", verdict.cause);
	}
	if (verdict.verdict == BLX_VERDICT_READY) {
		/* The service of a VM learns of a restart later than the VM. */
		return blx_record_integer(record, "restart") >
				       blx_record_integer(record, "restarted")
			       ? unready(PATIENCE_ALL, "it is about to be restarted")
			       : ready;
	}
	if (verdict.verdict != BLX_VERDICT_PENDING &&
		blx_record_integer(record, "reason") == BLX_REASON_DEPENDENCY_PENDING) {
		return unready(patience_with_after(pass, record), "%s", verdict.cause);
	}
	return unready(blx__patience_with_record(record, verdict.verdict), "%s", verdict.cause);
}

static struct readiness stop_judge(
	struct readiness_pass *pass, const char *name, const blx_record *record)
{
	struct verdict verdict;

	blx__verdicts_ask(&pass->verdicts, name, record, &verdict);
	if (verdict.verdict == BLX_VERDICT_IDLE &&
		blx_record_kind_of(record) == BLX_RECORD_SERVICE &&
		blx_record_count(record, "left") > 0) {
		return unready(PATIENCE_SHORT, "it" UNCONFIRMED);
	}
	if (verdict.verdict == BLX_VERDICT_IDLE || blx__has_failed(record)) {
		return ready;
	}
	if (blx_record_integer(record, "wanted") == BLX_SERVICE_RUNNING) {
		return unready(PATIENCE_NONE, "it was started again");
	}
	return unready(PATIENCE_ALL, "%s", verdict.cause);
}

/* Returns whether it has failed under the token from before the run, at most `more` times since.
 * The other marks of a start do not tell, because a retry changes them before its outcome. */
static bool is_old_failure(const json_t *awaited, const blx_record *record, int more)
{
	const json_t *before = json_object_get(awaited, "before");

	return before != NULL && blx__has_failed(record) &&
	       blx_record_integer(record, "epoch") ==
		       json_integer_value(json_object_get(before, "epoch")) &&
	       blx_record_integer(record, "failures") <=
		       json_integer_value(json_object_get(before, "failures")) + more;
}

/* Of a service or VM that is ready. Who may not read the nodes gets no answer about them. */
static struct readiness place_judge(
	struct readiness_pass *pass, const char *name, const blx_record *record)
{
	blx_error why = BLX_ERROR_INIT;
	struct misplaced misplaced;

	if (blx_record_count(record, "constraints") == 0 || pass->lacks_model) {
		return ready;
	}
	if (pass->model == NULL && blx_place_model_read(pass->verdicts.client, &pass->verdicts.opts,
					   &pass->model, &why) != 0) {
		pass->lacks_model = true;
		return why.code == BLX_EPERM || why.code == BLX_ETOOBIG ? ready
									: unreadable(pass, &why);
	}
	if (!blx__is_misplaced(pass->model, name, record, &misplaced)) {
		return ready;
	}
	if (misplaced.has_other_node) {
		return unready(PATIENCE_LONG, "it has yet to be moved; %s: %s", misplaced.node,
			misplaced.reason);
	}
	return unready(PATIENCE_SHORT, "it runs on %s, and no other node fits; %s: %s",
		misplaced.node, misplaced.node, misplaced.reason);
}

/* Replaces the readiness if the last restart has failed. After a refused one the old process runs
 * on, and only the stored outcome tells why. */
static void restart_judge(const blx_record *record, struct readiness *readiness)
{
	char *text = NULL;
	json_t *all = blx_record_json(record, "outcomes", &text, NULL) == 0
			      ? json_loads(text, 0, NULL)
			      : NULL;
	const json_t *last = json_array_get(all, json_array_size(all) - 1);

	if (blx__field_is(last, "result", "Failed") &&
		json_integer_value(json_object_get(last, "last")) ==
			blx_record_integer(record, "start_request")) {
		*readiness = unready(PATIENCE_NONE, "its restart has failed: %s",
			blx__field_string(last, "cause"));
	}
	json_decref(all);
	blx_free(text);
}

/* The host reports a changed file a moment after the commit, and a finished restart likewise. */
static struct readiness start_judge(
	struct readiness_pass *pass, const json_t *awaited, const blx_record *record)
{
	struct readiness readiness = record_judge(pass, blx__field_string(awaited, "name"), record);
	bool is_same = blx__effects_is_same_start(awaited, record);
	bool is_outdated = is_same && json_object_get(awaited, "outdated") != NULL;
	int is_pending = 0;

	if (!readiness.is_ready) {
		/* The failure may be that of the previous definition. So may one more, by a start
		 * that was in flight at the commit. Refused data counts as no failure, so only
		 * time tells that the host has refused it again. */
		if (json_object_get(awaited, "changed") != NULL &&
			is_old_failure(awaited, record, 1)) {
			readiness.patience =
				blx_record_integer(record, "reason") == BLX_REASON_NO_DATA
					? PATIENCE_LONG
					: PATIENCE_ALL;
		} else if (is_old_failure(awaited, record, 0) &&
			   readiness.patience < PATIENCE_SHORT) {
			/* The failure is older than the run, and its cause may just have gone. */
			readiness.patience = PATIENCE_SHORT;
		}
		return readiness;
	}
	if (blx_record_kind_of(record) == BLX_RECORD_SERVICE) {
		(void)blx_service_is_restart_pending(record, &is_pending, NULL);
	}
	if (is_outdated || is_pending) {
		bool is_certain = is_outdated ||
				  (is_same && blx_record_integer(record, "inputs_changed") != 1);

		readiness = unready(is_certain ? PATIENCE_NONE : PATIENCE_SHORT,
			"it runs with an older definition or input; apply with --restart");
		if (json_object_get(awaited, "restarted") != NULL) {
			restart_judge(record, &readiness);
		}
		readiness.needs_restart = true;
		return readiness;
	}
	readiness = place_judge(pass, blx__field_string(awaited, "name"), record);
	if (blx_record_kind_of(record) == BLX_RECORD_SERVICE) {
		readiness.is_new_run = !is_same || (blx__read_clock_ns(CLOCK_REALTIME) -
							   blx_record_integer(record, "seen_at")) /
								   BLX__NS_PER_MS <
							   STABLE_MS;
		readiness.failed_at = blx_record_integer(record, "failed_at");
	}
	return readiness;
}

static struct readiness instance_judge(struct readiness_pass *pass, const json_t *awaited, int kind)
{
	const char *name = blx__field_string(awaited, "name");
	blx_error why = BLX_ERROR_INIT;
	struct readiness readiness;
	blx_record *record = NULL;

	if (blx_record_get(
		    pass->verdicts.client, kind, name, &pass->verdicts.opts, &record, &why) != 0) {
		return unreadable(pass, &why);
	}
	readiness = json_object_get(awaited, "stops") != NULL ? stop_judge(pass, name, record)
							      : start_judge(pass, awaited, record);
	blx_record_free(record);
	return readiness;
}

/* ---- deployments ------------------------------------------------------------------ */

/* Of a deployment that is not settled. */
static struct readiness rollout_judge(struct readiness_pass *pass, const json_t *status)
{
	const char *name = blx__field_string(status, "name");
	const char *cause = blx__field_string(status, "cause");
	const char *detail = blx__field_string(status, "detail");
	enum patience patience = blx__patience_with_rollout(status);

	if (blx__field_is(status, "rollout", "AwaitingPromotion")) {
		return unready(
			patience, "its canaries wait for \"blixard deploy promote %s\"", name);
	}
	if (blx__field_is(status, "rollout", "Paused")) {
		return unready(
			patience, "its rollout is paused until \"blixard deploy resume %s\"", name);
	}
	if (blx__field_is(status, "rollout", "Reverting")) {
		return unready(patience, "its version has failed, and is being reverted: %s",
			blx__field_string(status, "failure"));
	}
	if (blx__field_is(status, "rollout", "AwaitingCapacity")) {
		return unready(patience, "it waits for a node: %s", detail);
	}
	if (blx__may_await_after(status)) {
		enum patience others = patience_with_all(
			pass, json_object_get(json_object_get(status, "definition"), "after"));

		patience = others < patience ? others : patience;
	}
	if (cause[0] == '\0' && detail[0] == '\0') {
		return unready(patience, "its copies are being replaced");
	}
	return unready(patience, "%s", cause[0] != '\0' ? cause : detail);
}

static bool is_settled(const json_t *status)
{
	return json_is_true(json_object_get(status, "settled"));
}

/* After a revert or a rollback, the store has contents that the copies lack. */
static struct readiness settled_judge(const json_t *status)
{
	const char *outdated =
		json_string_value(json_array_get(json_object_get(status, "outdated_inputs"), 0));
	const char *failure = blx__field_string(status, "failure");

	if (outdated == NULL || blx__field_is(status, "rollout", "Stopped")) {
		return ready;
	}
	return unready(PATIENCE_SHORT, "its copies have an older content of %s%s%s", outdated,
		failure[0] != '\0' ? ", because a later version has failed: " : "", failure);
}

/* Where a rollout seems to have ended, the wait of the library has the last word: it knows whether
 * that is the version with the current inputs, and whether it is a revert. */
static struct readiness ended_judge(
	struct readiness_pass *pass, const json_t *awaited, const json_t *seen)
{
	const char *name = blx__field_string(awaited, "name");
	/* The files have the version from before the run, even if that is the revert of another. */
	bool is_unchanged =
		json_equal(json_object_get(awaited, "version"), json_object_get(seen, "version"));
	uint32_t ms = blx__timeout_left(pass->deadline_ms);
	blx_error why = BLX_ERROR_INIT;
	struct readiness readiness;
	json_t *status;
	int rv;

	ms = ms < CONFIRM_MIN_MS ? CONFIRM_MIN_MS : ms;
	rv = blx_deployment_wait(pass->verdicts.client, name,
		is_unchanged ? (uint64_t)blx__field_number(seen, "version") : 0,
		ms < BLX_TIMEOUT_DEFAULT_MS ? ms : BLX_TIMEOUT_DEFAULT_MS, &why);
	if (rv != 0 && rv != BLX_EFAILED && rv != BLX_ETIMEOUT && rv != BLX_ECONFLICT) {
		return unreadable(pass, &why);
	}
	status = status_read(pass, blx_deployment_status, name, &why);
	if (status == NULL) {
		return unreadable(pass, &why);
	}
	if (rv == BLX_EFAILED && !blx__field_is(status, "rollout", "Reverting")) {
		readiness = unready(PATIENCE_NONE, "its new version has failed%s: %s",
			blx__field_is(status, "rollout", "Reverted") ? ", and is reverted" : "",
			blx__field_string(status, "failure"));
	} else if (rv == 0 && is_settled(status)) {
		readiness = settled_judge(status);
	} else {
		readiness = rollout_judge(pass, status);
	}
	json_decref(status);
	return readiness;
}

static struct readiness copy_judge(struct readiness_pass *pass, const char *name)
{
	blx_error why = BLX_ERROR_INIT;
	struct readiness readiness;
	blx_record *record = NULL;
	int rv = blx_record_get(pass->verdicts.client, BLX_RECORD_SERVICE, name,
		&pass->verdicts.opts, &record, &why);

	if (rv != 0) {
		return rv == BLX_ENOENT ? ready : unreadable(pass, &why); /* it was replaced */
	}
	readiness = record_judge(pass, name, record);
	blx_record_free(record);
	return unready(readiness.patience, "%s: %s", name, readiness.cause);
}

/* Notes the version that had failed when the wait first saw the deployment, or 0. */
static bool has_failed_before(struct readiness_pass *pass, const json_t *status)
{
	const char *name = blx__field_string(status, "name");
	json_t *version = json_object_get(status, "version");

	if (json_object_get(pass->failed_before, name) == NULL) {
		(void)json_object_set_new(pass->failed_before, name,
			json_integer(blx__is_retried(status) ? json_integer_value(version) : 0));
	}
	return json_equal(json_object_get(pass->failed_before, name), version);
}

/* A failure from before the wait says nothing about copies that keep trying: an operator may have
 * mended its cause, even so lately that the hosts have yet to notice. */
static struct readiness retry_judge(struct readiness_pass *pass, const json_t *status)
{
	const json_t *copies = json_object_get(status, "copies");
	const json_t *deadline = json_object_get(
		json_object_get(json_object_get(status, "definition"), "update"), "deadline");
	int64_t late_ms = blx__timeout_clock_ms() - pass->begun_ms - PATIENCE_SHORT;
	const char *cause = blx__field_string(status, "cause");
	struct readiness worst = unready(PATIENCE_ALL, "%s",
		cause[0] != '\0' ? cause : "its copies have yet to get healthy");

	if (blx__field_is(status, "waits_for", "Capacity")) {
		worst = unready(PATIENCE_NONE, "%s", blx__field_string(status, "detail"));
	}
	for (size_t i = 0; i < json_array_size(copies) && worst.patience > PATIENCE_NONE; i++) {
		const json_t *copy = json_array_get(copies, i);

		if (blx__field_is(copy, "verdict", "Down") &&
			!json_is_true(json_object_get(copy, "withdrawn"))) {
			struct readiness one = copy_judge(pass, blx__field_string(copy, "name"));

			worst = one.patience < worst.patience ? one : worst;
		}
	}
	if (late_ms >= (deadline != NULL ? json_integer_value(deadline) : DEADLINE_MS)) {
		worst.patience = PATIENCE_NONE;
	}
	return unready(late_ms < 0 ? PATIENCE_ALL : worst.patience, "%s: %s",
		worst.patience == PATIENCE_ALL ? "its failed version is being tried again"
					       : "its version has failed",
		worst.cause);
}

static struct readiness deployment_judge(struct readiness_pass *pass, const json_t *awaited)
{
	const char *name = blx__field_string(awaited, "name");
	blx_error why = BLX_ERROR_INIT;
	json_t *status = status_read(pass, blx_deployment_status, name, &why);
	bool is_stopped = blx__field_is(json_object_get(status, "definition"), "wanted", "Stopped");
	struct readiness readiness;
	bool is_old_failure;

	if (status == NULL) {
		return unreadable(pass, &why);
	}
	is_old_failure = has_failed_before(pass, status);
	if (is_stopped != (json_object_get(awaited, "stops") != NULL)) {
		readiness = unready(
			PATIENCE_NONE, "it was %s meanwhile", is_stopped ? "stopped" : "started");
	} else if (is_stopped && is_settled(status) && blx__copy_unconfirmed(status) != NULL) {
		readiness = unready(PATIENCE_SHORT, "%s" UNCONFIRMED,
			blx__field_string(blx__copy_unconfirmed(status), "name"));
	} else if (blx__is_retried(status)) {
		/* The leader may be about to make a version for a file that the run has put. */
		readiness = is_old_failure
				    ? retry_judge(pass, status)
				    : unready(PATIENCE_SHORT, "its new version has failed: %s",
					      blx__field_string(status, "failure"));
	} else if (is_settled(status) || blx__field_is(status, "rollout", "Failed") ||
		   blx__field_is(status, "rollout", "Reverted")) {
		readiness = ended_judge(pass, awaited, status);
	} else {
		readiness = rollout_judge(pass, status);
	}
	json_decref(status);
	return readiness;
}

/* ---- jobs ------------------------------------------------------------------------- */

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
	struct readiness readiness = unready(PATIENCE_ALL, "its run has not ended");
	blx_error why = BLX_ERROR_INIT;
	blx_record *service = NULL;

	if (blx_record_get(pass->verdicts.client, BLX_RECORD_SERVICE, name, &pass->verdicts.opts,
		    &service, &why) != 0) {
		return unreadable(pass, &why);
	}
	if (blx_record_integer(service, "wanted") == BLX_SERVICE_RUNNING &&
		!blx__has_failed(service)) {
		struct readiness start = record_judge(pass, name, service);

		readiness = start.is_ready ? readiness : start;
	}
	blx_record_free(service);
	return readiness;
}

/* A job is ready as "after" has it (docs/operate/checks.md). One that is suspended is left
 * alone. */
static struct readiness job_judge(
	struct readiness_pass *pass, const char *name, bool is_prerequisite)
{
	blx_error why = BLX_ERROR_INIT;
	json_t *status = status_read(pass, blx_job_status, name, &why);
	const json_t *run = latest_run(status);
	const char *detail = blx__field_string(run, "detail");
	struct readiness readiness;

	if (status == NULL) {
		return unreadable(pass, &why);
	}
	if (blx__field_is(run, "state", "Succeeded") ||
		(!blx__field_is(status, "calendar", "") &&
			!blx__field_is(status, "succeeded_at", "")) ||
		(!is_prerequisite && json_is_true(json_object_get(status, "suspended")))) {
		readiness = ready;
	} else if (run == NULL) {
		readiness = unready(PATIENCE_NONE, "it has no run");
	} else if (blx__field_is(run, "state", "Queued") ||
		   blx__field_is(run, "state", "Starting") ||
		   blx__field_is(run, "state", "Running")) {
		readiness = run_judge(pass, name);
	} else {
		readiness = unready(PATIENCE_NONE, "its run %.0f has ended as %s%s%s",
			blx__field_number(run, "number"), blx__field_string(run, "state"),
			detail[0] != '\0' ? ": " : "", detail);
	}
	json_decref(status);
	return readiness;
}

/* ---- prerequisites ---------------------------------------------------------------- */

static enum patience patience_with_deployment(struct readiness_pass *pass, const char *name)
{
	blx_error why = BLX_ERROR_INIT;
	json_t *status = status_read(pass, blx_deployment_status, name, &why);
	enum patience patience;

	if (status == NULL) {
		return unreadable(pass, &why).patience;
	}
	if (blx__has_copy_ready(status)) {
		patience = PATIENCE_ALL;
	} else if (blx__has_given_up(status)) {
		patience = PATIENCE_NONE;
	} else {
		patience = rollout_judge(pass, status).patience;
	}
	json_decref(status);
	return patience;
}

/* A VM and a job have a service of their name. */
static enum patience patience_read(struct readiness_pass *pass, const char *name)
{
	blx_error why = BLX_ERROR_INIT;
	blx_record *service = NULL;
	enum patience patience;
	int rv = blx_record_get(pass->verdicts.client, BLX_RECORD_SERVICE, name,
		&pass->verdicts.opts, &service, &why);

	if (rv != 0) {
		return rv == BLX_ENOENT ? patience_with_deployment(pass, name)
					: unreadable(pass, &why).patience;
	}
	patience = blx_record_integer(service, "job_state") != 0
			   ? job_judge(pass, name, true).patience
			   : record_judge(pass, name, service).patience;
	blx_record_free(service);
	return patience;
}

/* A name is noted before it is read, so that even a cycle ends. */
static enum patience patience_with(struct readiness_pass *pass, const char *name)
{
	const json_t *known = json_object_get(pass->prerequisites, name);
	enum patience patience;

	if (known != NULL) {
		return (enum patience)json_integer_value(known);
	}
	if (pass->prerequisites == NULL) {
		pass->prerequisites = json_object();
	}
	if (json_object_set_new(pass->prerequisites, name, json_integer(PATIENCE_SHORT)) != 0) {
		return PATIENCE_LONG;
	}
	patience = patience_read(pass, name);
	patience = patience > PATIENCE_SHORT ? patience : PATIENCE_SHORT;
	(void)json_integer_set(json_object_get(pass->prerequisites, name), patience);
	return patience;
}

void blx__readiness_judge(
	struct readiness_pass *pass, const json_t *awaited, struct readiness *ret_readiness)
{
	if (blx__field_is(awaited, "kind", "deployment")) {
		*ret_readiness = deployment_judge(pass, awaited);
	} else if (blx__field_is(awaited, "kind", "job")) {
		*ret_readiness = job_judge(pass, blx__field_string(awaited, "name"), false);
	} else {
		*ret_readiness = instance_judge(pass, awaited,
			blx__field_is(awaited, "kind", "vm") ? BLX_RECORD_VM : BLX_RECORD_SERVICE);
	}
	POST(!ret_readiness->is_ready || ret_readiness->cause[0] == '\0');
}

void blx__readiness_pass_finish(struct readiness_pass *pass)
{
	blx__verdicts_finish(&pass->verdicts);
	json_decref(pass->prerequisites);
	pass->prerequisites = NULL;
	blx_place_model_free(pass->model);
	pass->model = NULL;
}
