/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_units.h"

#include "ops/doctor/survey.h"

#include <string.h>

static bool is(const json_t *object, const char *key, const char *text)
{
	return strcmp(blx__field_string(object, key), text) == 0;
}

bool blx__findings_has_fault(
	const struct exam *exam, const char *node, const char *name, const char *fault)
{
	const json_t *report = json_object_get(json_object_get(exam->survey, "reports"), node);
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(report, "units"), i, row)
	{
		if (is(row, "service", name)) {
			return is(row, "fault", fault);
		}
	}
	return false;
}

/* Drop-ins are due from the first start on, which waits for them. A shared service needs none.
 * Until a restart, systemd has a raised stop timeout, and the guard keeps the agreed one. */
static void check_gate(struct exam *exam, const char *node, const char *name, const json_t *service,
	const json_t *files)
{
	bool is_gated = json_is_true(json_object_get(files, "is_gated"));
	const char *unit = blx__field_string(files, "unit");
	double agreed_ms = blx__field_number(service, "stop_agreed");

	if (json_is_true(json_object_get(service, "shared")) ||
		(blx__field_number(service, "epoch") < 1 &&
			!is(service, "reason", "GatePending"))) {
		return;
	}
	if (!is_gated && blx__findings_has_fault(exam, node, name, "Forbidden")) {
		exam->about.node = node;
		blx__exam_add(exam, WARNING, FORBIDDEN,
			"the allow list of %s forbids %s%s, so it has no drop-in: the unit can run "
			"there and elsewhere at once",
			node, unit,
			json_is_true(json_object_get(service, "has_data_or_parts"))
				? ", or its data or parts"
				: "");
	} else if (!is_gated) {
		exam->about.unit = unit;
		blx__exam_add(exam, WARNING, DROP_IN,
			"the drop-in of %s on %s is missing or changed: the unit can run there and "
			"elsewhere at once",
			unit, node);
	} else if (is(service, "owner", node) && is(service, "state", "Running") && agreed_ms > 0 &&
		   blx__field_number(files, "stop_timeout_ms") > agreed_ms &&
		   !json_is_true(json_object_get(service, "restart_pending"))) {
		blx__exam_add(exam, WARNING, STOP_TIMEOUT,
			"%s on %s may take longer to stop than the %g s that a failover allows for",
			unit, node, agreed_ms / 1000);
	}
}

/* A node need not have the unit: the service then goes to others. */
void blx__findings_check_units(struct exam *exam, const char *name, const json_t *service)
{
	json_t *nodes = json_object_get(exam->survey, "units");
	const char *first = NULL;
	double first_sum = 0;
	void *at;

	for (at = json_object_iter(nodes); at != NULL; at = json_object_iter_next(nodes, at)) {
		const char *node = json_object_iter_key(at);
		const json_t *files = json_object_get(json_object_iter_value(at), name);
		double sum = blx__field_number(files, "checksum");

		if (!is(files, "load", "loaded")) {
			continue;
		}
		check_gate(exam, node, name, service, files);
		if (json_is_true(json_object_get(files, "is_stale"))) {
			exam->about.unit = blx__field_string(files, "unit");
			blx__exam_add(exam, WARNING, UNIT_FILES,
				"a file of %s on %s has changed or is gone, and systemd has not "
				"noticed yet",
				blx__field_string(files, "unit"), node);
		} else if (sum > 0 && first == NULL) {
			first = node;
			first_sum = sum;
		} else if (sum > 0 && (sum < first_sum || sum > first_sum)) {
			exam->about.unit = blx__field_string(files, "unit");
			blx__exam_add(exam, WARNING, UNIT_FILES,
				"the files of %s differ between %s and %s",
				blx__field_string(files, "unit"), first, node);
		}
	}
}
