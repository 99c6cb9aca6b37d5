/* SPDX-License-Identifier: Apache-2.0 */
/* How long a wait stays with something that is not ready. The command includes this, too. What the
 * thing is "after" does not count here: the caller has to judge that as well. */
#ifndef BLX_OPS_BASE_PATIENCE_H
#define BLX_OPS_BASE_PATIENCE_H

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdbool.h>
#include <string.h>

/* How long a state may last before a wait gives up on it, in ms. */
enum patience {
	PATIENCE_NONE = 0,       /* only an operator can change it */
	PATIENCE_SHORT = 5000,   /* likewise, unless the members have yet to see a change */
	PATIENCE_LONG = 60000,   /* a fault that a failover or a retry may end */
	PATIENCE_ALL = INT32_MAX /* it makes progress */
};

/* Of a service or a VM. */
static inline bool blx__has_failed(const blx_record *record)
{
	return blx_record_kind_of(record) == BLX_RECORD_VM
		       ? blx_record_integer(record, "state") == BLX_VM_FAILED
		       : blx_record_integer(record, "seen") == BLX_SERVICE_FAILED &&
				 blx_record_text(record, "owner")[0] != '\0';
}

/* With a service or a VM that is awaited to be ready. verdict is its enum blx_verdict. */
static inline enum patience blx__patience_with_record(const blx_record *record, int verdict)
{
	int64_t reason = blx_record_integer(record, "reason");

	if (blx_record_integer(record, "wanted") != BLX_SERVICE_RUNNING) {
		return PATIENCE_NONE;
	}
	if (verdict == BLX_VERDICT_PENDING && blx_record_integer(record, "maintenance") == 1) {
		return PATIENCE_LONG;
	}
	if (verdict == BLX_VERDICT_READY || verdict == BLX_VERDICT_PENDING ||
		reason == BLX_REASON_DEPENDENCY_PENDING) {
		return PATIENCE_ALL;
	}
	if (blx__has_failed(record)) {
		return PATIENCE_NONE;
	}
	return reason == BLX_REASON_NO_PLACE || reason == BLX_REASON_NO_ADDRESS ||
			       reason == BLX_REASON_NO_DATA
		       ? PATIENCE_SHORT
		       : PATIENCE_LONG;
}

static inline bool blx__has_string(const json_t *object, const char *key, const char *string)
{
	const char *found = json_string_value(json_object_get(object, key));

	return found != NULL && strcmp(found, string) == 0;
}

/* These take the result of blx_deployment_status(). */
static inline bool blx__has_copy_down(const json_t *status)
{
	const json_t *copies = json_object_get(status, "copies");

	for (size_t i = 0; i < json_array_size(copies); i++) {
		const json_t *copy = json_array_get(copies, i);

		if (!json_is_true(json_object_get(copy, "withdrawn")) &&
			blx__has_string(copy, "verdict", "Down")) {
			return true;
		}
	}
	return false;
}

/* Returns whether the deployment may wait for its "after": in a copy, or before it stops one. */
static inline bool blx__may_await_after(const json_t *status)
{
	return blx__has_copy_down(status) ||
	       (blx__has_string(status, "waits_for", "Nothing") &&
		       json_string_length(json_object_get(status, "detail")) > 0);
}

/* Returns a copy that is to stop, and may still run on a silent host. NULL: there is none. */
static inline const json_t *blx__copy_unconfirmed(const json_t *status)
{
	const json_t *copies = json_object_get(status, "copies");

	for (size_t i = 0; i < json_array_size(copies); i++) {
		const json_t *copy = json_array_get(copies, i);

		if (json_is_true(json_object_get(copy, "withdrawn")) &&
			json_array_size(json_object_get(copy, "left")) > 0) {
			return copy;
		}
	}
	return NULL;
}

/* With no complete version to return to, the copies of a failed one keep trying. */
static inline bool blx__is_retried(const json_t *status)
{
	const json_t *versions = json_object_get(status, "versions");

	for (size_t i = 0; i < json_array_size(versions); i++) {
		if (blx__has_string(json_array_get(versions, i), "state", "Complete")) {
			return false;
		}
	}
	return blx__has_string(status, "rollout", "Failed");
}

/* One ready copy is enough for what is "after" the deployment. */
static inline bool blx__has_copy_ready(const json_t *status)
{
	return json_integer_value(json_object_get(status, "ready")) > 0;
}

/* Of a deployment without a ready copy. Returns whether only an operator can give it one. */
static inline bool blx__has_given_up(const json_t *status)
{
	return blx__has_string(status, "rollout", "Stopped") ||
	       (blx__has_string(status, "rollout", "Failed") &&
		       !(blx__is_retried(status) && blx__has_string(status, "verdict", "Pending")));
}

/* With a deployment that is not settled. A rollout in progress has a deadline of its own. */
static inline enum patience blx__patience_with_rollout(const json_t *status)
{
	if (blx__has_string(status, "rollout", "AwaitingPromotion")) {
		return PATIENCE_NONE;
	}
	if (blx__has_string(status, "rollout", "Paused") ||
		blx__has_string(status, "rollout", "AwaitingCapacity") ||
		blx__has_string(status, "rollout", "AwaitingProgram")) {
		return PATIENCE_SHORT;
	}
	if (blx__has_string(status, "rollout", "Progressing") &&
		blx__has_string(status, "waits_for", "Minimum")) {
		return PATIENCE_LONG; /* the deadline does not count meanwhile */
	}
	return (blx__has_string(status, "rollout", "Complete") ||
		       blx__has_string(status, "rollout", "Reverted")) &&
			       (blx__has_copy_down(status) ||
				       blx__has_string(status, "verdict", "Down"))
		       ? PATIENCE_LONG
		       : PATIENCE_ALL;
}

#endif
