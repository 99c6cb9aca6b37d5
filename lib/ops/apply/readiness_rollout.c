/* SPDX-License-Identifier: Apache-2.0 */
/* The readiness of a deployment. The stored state of its version is the outcome of a rollout. */
#include "ops/apply/readiness.h"

#include "ops/base/json.h"
#include "ops/base/timeout.h"

/* The least time for the wait for a rollout to read its records. */
#define CONFIRM_MIN_MS 1000

/* The default of update.deadline, which a status leaves out. */
#define DEADLINE_MS 300000

/* Of a deployment that is not settled. */
static struct readiness rollout_judge(struct readiness_pass *pass, const json_t *status)
{
	const char *name = blx__field_string(status, "name");
	const char *cause = blx__field_string(status, "cause");
	const char *detail = blx__field_string(status, "detail");
	enum patience patience = blx__patience_with_copies(&pass->prerequisites, status);

	if (blx__field_is(status, "rollout", "AwaitingPromotion")) {
		return blx__unready(
			patience, "its canaries wait for \"blixard deploy promote %s\"", name);
	}
	if (blx__field_is(status, "rollout", "Paused")) {
		return blx__unready(
			patience, "its rollout is paused until \"blixard deploy resume %s\"", name);
	}
	if (blx__field_is(status, "rollout", "Reverting")) {
		return blx__unready(patience, "its version has failed, and is being reverted: %s",
			blx__field_string(status, "failure"));
	}
	if (blx__field_is(status, "rollout", "AwaitingCapacity")) {
		return blx__unready(patience, "it waits for a node: %s", detail);
	}
	if (cause[0] == '\0' && detail[0] == '\0') {
		return blx__unready(patience, "its copies are being replaced");
	}
	return blx__unready(patience, "%s", cause[0] != '\0' ? cause : detail);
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
		return READY;
	}
	return blx__unready(PATIENCE_SHORT, "its copies have an older content of %s%s%s", outdated,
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
		return blx__readiness_unreadable(pass, &why);
	}
	status = blx__readiness_status(pass, blx_deployment_status, name, &why);
	if (status == NULL) {
		return blx__readiness_unreadable(pass, &why);
	}
	if (rv == BLX_EFAILED && !blx__field_is(status, "rollout", "Reverting")) {
		readiness = blx__unready(PATIENCE_NONE, "its new version has failed%s: %s",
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
		return rv == BLX_ENOENT
			       ? READY
			       : blx__readiness_unreadable(pass, &why); /* it was replaced */
	}
	readiness = blx__readiness_of_record(pass, name, record);
	blx_record_free(record);
	return blx__unready(readiness.patience, "%s: %s", name, readiness.cause);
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
	struct readiness worst = blx__unready(PATIENCE_ALL, "%s",
		cause[0] != '\0' ? cause : "its copies have yet to get healthy");

	if (blx__field_is(status, "waits_for", "Capacity")) {
		worst = blx__unready(PATIENCE_NONE, "%s", blx__field_string(status, "detail"));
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
	return blx__unready(late_ms < 0 ? PATIENCE_ALL : worst.patience, "%s: %s",
		worst.patience == PATIENCE_ALL ? "its failed version is being tried again"
					       : "its version has failed",
		worst.cause);
}

struct readiness blx__readiness_of_deployment(struct readiness_pass *pass, const json_t *awaited)
{
	const char *name = blx__field_string(awaited, "name");
	blx_error why = BLX_ERROR_INIT;
	json_t *status = blx__readiness_status(pass, blx_deployment_status, name, &why);
	bool is_stopped = blx__field_is(json_object_get(status, "definition"), "wanted", "Stopped");
	struct readiness readiness;
	bool is_old_failure;

	if (status == NULL) {
		return blx__readiness_unreadable(pass, &why);
	}
	is_old_failure = has_failed_before(pass, status);
	if (is_stopped != (json_object_get(awaited, "stops") != NULL)) {
		readiness = blx__unready(
			PATIENCE_NONE, "it was %s meanwhile", is_stopped ? "stopped" : "started");
	} else if (is_stopped && is_settled(status) && blx__copy_unconfirmed(status) != NULL) {
		readiness = blx__unready(PATIENCE_SHORT, "%s" UNCONFIRMED,
			blx__field_string(blx__copy_unconfirmed(status), "name"));
	} else if (blx__is_retried(status)) {
		/* The leader may be about to make a version for a file that the run has put. */
		readiness = is_old_failure
				    ? retry_judge(pass, status)
				    : blx__unready(PATIENCE_SHORT, "its new version has failed: %s",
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
