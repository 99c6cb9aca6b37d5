/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_serving.h"

#include "ops/base/json.h"
#include "ops/doctor/findings_disks.h"
#include "ops/doctor/findings_units.h"
#include "ops/doctor/findings_recovery.h"

/* data/prometheus/alerts.yml has the same limit. */
#define FAILURES_MAX 2

/* A copy or a run may be on its way for this long without a finding. */
#define PENDING_MAX_MS 120000

static bool has(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

void blx__findings_check_replica(struct exam *exam)
{
	const json_t *age = json_object_get(exam->survey, "outdated_ms");
	enum check check = blx__commit_is_stalled(exam)            ? OUTDATED_NO_COMMIT
			   : blx__disk_holds_back(exam, exam->own) ? OUTDATED_DISK
								   : OUTDATED;

	if (json_is_integer(age)) {
		blx__exam_add(exam, CRITICAL, check,
			"the replica of %s has been outdated for %.0f s: it cannot confirm that "
			"any "
			"service is ready",
			exam->own, json_number_value(age) / 1000);
	} else if (age != NULL) {
		blx__exam_add(exam, CRITICAL, check,
			"the replica of %s has been outdated since its start: it may even lack "
			"services",
			exam->own);
	}
}

bool blx__findings_is_only_outdated(const struct exam *exam, const json_t *service)
{
	return json_object_get(exam->survey, "outdated_ms") != NULL &&
	       blx__field_is(service, "verdict", "Unconfirmed");
}

static bool has_sick_node(const struct exam *exam, const json_t *service)
{
	const json_t *node = json_object_get(
		json_object_get(exam->survey, "nodes"), blx__field_string(service, "owner"));

	return node != NULL && !blx__field_is(node, "health", "Healthy");
}

/* Other copies may serve in place of one that runs. blx__findings_check_endpoints() knows. */
static enum severity severity_of(const json_t *service)
{
	return has(service, "is_copy") && blx__field_is(service, "state", "Running") ? WARNING
										     : CRITICAL;
}

static void report_down(struct exam *exam, const char *name, const json_t *service)
{
	const char *node = blx__field_string(service, "node");
	const char *cause = blx__field_string(service, "cause");
	bool runs = blx__field_is(service, "state", "Running");
	bool is_own_report = runs && !has_sick_node(exam, service);
	bool may_have_moved = json_object_get(exam->survey, "outdated_ms") != NULL &&
			      !blx__commit_is_stalled(exam);

	if (blx__field_is(service, "reason", "NoPlace") &&
		json_object_get(service, "unmet") != NULL) {
		return; /* blx__findings_check_definition() names the cause */
	}
	if (blx__field_is(service, "reason", "NoData")) {
		if (!blx__findings_await(exam, "data", name)) {
			blx__exam_add(exam, CRITICAL, DATA_WAITS, "the service %s does not run: %s",
				name, cause);
		}
	} else if (is_own_report && blx__field_is(service, "reason", "GuestPaused")) {
		blx__exam_add(exam, CRITICAL, PAUSED, "the VM %s on %s: %s", name, node, cause);
	} else if (is_own_report && blx__field_is(service, "readiness", "NotReady")) {
		blx__exam_add(exam, severity_of(service),
			blx__findings_has_fault(exam, node, name, "NoCarrier") ? CUT_OFF
									       : NOT_READY,
			"the service %s is not ready: %s", name, cause);
	} else {
		blx__exam_add(exam, severity_of(service),
			blx__field_is(service, "reason", "NoPlace") ? PLACE : SERVICE,
			"the service %s does not %s%s%s: %s%s", name, runs ? "serve" : "run",
			node[0] != '\0' ? " on " : "", node, cause,
			may_have_moved ? "; it may have moved since this replica was current" : "");
	}
}

/* Returns whether it has added a finding. */
static bool report_pending(struct exam *exam, const char *name, const json_t *service)
{
	const char *cause = blx__field_string(service, "cause");
	double state_ms = blx__field_number(service, "state_ms");

	if (state_ms > PENDING_MAX_MS) {
		blx__exam_add(exam, WARNING, SERVICE,
			"the service %s should run, but has been %s for %.0f s: %s", name,
			blx__field_string(service, "state"), state_ms / 1000, cause);
	} else if (!has(service, "is_copy") && !has(service, "is_job")) {
		blx__exam_add(
			exam, WARNING, SERVICE, "the service %s is not ready yet: %s", name, cause);
	} else {
		return false;
	}
	return true;
}

/* A move takes only a moment. */
static void check_vip(struct exam *exam, const char *name, const json_t *vip)
{
	bool is_pending = blx__field_is(vip, "verdict", "Pending");
	bool has_no_place = blx__field_is(vip, "reason", "NoPlace");

	if (has(vip, "is_ready") || blx__findings_is_only_outdated(exam, vip) ||
		(is_pending && blx__field_number(vip, "state_ms") <= PENDING_MAX_MS)) {
		return;
	}
	blx__exam_add(exam, CRITICAL, has_no_place ? PLACE : SERVICE,
		"the address %s of the deployment %.*s %s: %s", blx__field_string(vip, "address"),
		(int)strcspn(name, "."), name, has_no_place ? "is nowhere" : "may not answer",
		blx__field_string(vip, has_no_place ? "detail" : "cause"));
}

/* Returns whether the service needs no further finding. */
static bool report_verdict(struct exam *exam, const char *name, const json_t *service)
{
	if (has(service, "starting")) {
		return report_pending(exam, name, service);
	}
	if (blx__field_is(service, "verdict", "Down")) {
		report_down(exam, name, service);
		return true;
	}
	if (!blx__field_is(service, "verdict", "Unconfirmed")) {
		return blx__field_is(service, "verdict", "Pending") &&
		       report_pending(exam, name, service);
	}
	/* blx__findings_check_stay() reports the wait for a silent host. */
	if (!blx__findings_is_only_outdated(exam, service) &&
		!blx__field_is(service, "reason", "NodeSilent")) {
		blx__exam_add(exam, severity_of(service), SERVICE,
			"the service %s may not answer: %s", name,
			blx__field_string(service, "cause"));
	}
	return true;
}

void blx__findings_check_service(struct exam *exam, const char *name, const json_t *service)
{
	const char *node = blx__field_string(service, "node");
	bool is_wanted = blx__field_is(service, "wanted", "Running");
	double failures = blx__field_number(service, "failures");

	if (is_wanted && has(service, "is_vip")) {
		check_vip(exam, name, service);
		return;
	}
	if (is_wanted && report_verdict(exam, name, service)) {
		return;
	}
	if (blx__field_is(service, "reason", "StopFailed") ||
		blx__field_is(service, "reason", "ManagerSilent")) {
		blx__exam_add(exam, WARNING, SERVICE, "the service %s on %s: %s", name, node,
			blx__field_string(service, "detail"));
	} else if (is_wanted && failures > FAILURES_MAX) {
		blx__exam_add(exam, WARNING, SERVICE,
			"the service %s on %s has lately failed %.0f times, last at %s", name, node,
			failures, blx__field_string(service, "failed_at"));
	}
}
