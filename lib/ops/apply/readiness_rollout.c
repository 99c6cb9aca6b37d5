/* SPDX-License-Identifier: Apache-2.0 */
/* The readiness of a deployment. The stored state of its version is the outcome of a rollout. */
#include "ops/apply/readiness.h"

#include "ops/base/json.h"
#include "ops/base/timeout.h"

/* The least time for the wait for a rollout to read its records. */
#define CONFIRM_MIN_MS 1000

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
	if (blx__field_is(status, "rollout", "AwaitingProgram")) {
		return blx__unready(patience, "it waits for its program: %s", detail);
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

/* Of a failed version with no complete one before it. If it had failed before the run, its cause
 * may have gone. So the wait makes a new version, whose state is the outcome. That would replace
 * all copies, so a deployment with a ready copy is only awaited. */
static struct readiness failed_judge(
	struct readiness_pass *pass, const json_t *awaited, const json_t *status, bool is_first)
{
	const char *name = blx__field_string(awaited, "name");
	const char *failure = blx__field_string(status, "failure");
	bool is_old =
		json_equal(json_object_get(awaited, "version"), json_object_get(status, "version"));
	bool serves = blx__has_copy_ready(status);
	blx_error why = BLX_ERROR_INIT;

	if (is_old && serves && !blx__has_copy_down(status) &&
		blx__field_is(status, "waits_for", "Nothing")) {
		return blx__unready(PATIENCE_LONG, "its version has failed: %s", failure);
	}
	if (is_old && is_first && !serves &&
		blx_rollout_restart(pass->verdicts.client, name, 0, &why) == 0) {
		return blx__unready(
			PATIENCE_ALL, "its failed version is being tried again: %s", failure);
	}
	blx__readiness_note_request(pass, name, &why);
	/* The leader may be about to make a version for a file that the run has put. */
	return blx__unready(
		PATIENCE_SHORT, "its %sversion has failed: %s", is_old ? "" : "new ", failure);
}

struct readiness blx__readiness_of_deployment(struct readiness_pass *pass, const json_t *awaited)
{
	const char *name = blx__field_string(awaited, "name");
	blx_error why = BLX_ERROR_INIT;
	json_t *status = blx__readiness_status(pass, blx_deployment_status, name, &why);
	bool is_stopped = blx__field_is(json_object_get(status, "definition"), "wanted", "Stopped");
	struct readiness readiness;
	bool is_first;

	if (status == NULL) {
		return blx__readiness_unreadable(pass, &why);
	}
	is_first = blx__readiness_is_first(pass, name);
	if (is_stopped != (json_object_get(awaited, "stops") != NULL)) {
		readiness = blx__unready(
			PATIENCE_NONE, "it was %s meanwhile", is_stopped ? "stopped" : "started");
	} else if (is_stopped && is_settled(status) && blx__copy_unconfirmed(status) != NULL) {
		readiness = blx__unready(PATIENCE_SHORT, "%s" UNCONFIRMED,
			blx__field_string(blx__copy_unconfirmed(status), "name"));
	} else if (blx__is_retried(status)) {
		readiness = failed_judge(pass, awaited, status, is_first);
	} else if (is_settled(status) || blx__field_is(status, "rollout", "Failed") ||
		   blx__field_is(status, "rollout", "Reverted")) {
		readiness = ended_judge(pass, awaited, status);
	} else {
		readiness = rollout_judge(pass, status);
	}
	json_decref(status);
	return readiness;
}
