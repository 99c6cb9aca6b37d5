/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_fitness.h"

#include "ops/base/json.h"

/* A host that the service cannot get, or that has no such interface, is not one with a dead link.
 */
static void check_carrier(struct exam *exam, const char *node, const char *name)
{
	const json_t *service = json_object_get(json_object_get(exam->survey, "services"), name);
	const json_t *on_node = json_object_get(json_object_get(exam->survey, "units"), node);
	const json_t *lacks = json_object_get(on_node, name);
	bool is_owner = blx__field_is(service, "owner", node);

	if (blx__field_string(service, "address")[0] == '\0') {
		return; /* the finding not-ready names the link of a node's own address */
	}
	if (json_is_true(json_object_get(lacks, "has_interface")) ||
		(is_owner && !json_is_true(json_object_get(lacks, "lacks_interface")))) {
		blx__exam_add(exam, is_owner ? CRITICAL : WARNING, NO_CARRIER,
			"%s has no link with a carrier for %s, so %s %s", node,
			blx__field_string(service, "address"), name,
			is_owner ? "cannot be reached" : "cannot move there");
	}
}

void blx__findings_check_fitness(struct exam *exam, const char *node, const json_t *report)
{
	const json_t *record = json_object_get(json_object_get(exam->survey, "nodes"), node);
	bool lacks_guard = false;
	const json_t *row;
	size_t i;

	if (!blx__field_is(record, "health", "Healthy")) {
		return; /* its report may be outdated */
	}
	json_array_foreach(json_object_get(report, "units"), i, row)
	{
		if (blx__field_is(row, "fault", "NoCarrier")) {
			check_carrier(exam, node, blx__field_string(row, "service"));
		}
		lacks_guard = lacks_guard || blx__field_is(row, "fault", "NoGuard");
	}
	if (lacks_guard) {
		blx__exam_add(exam, CRITICAL, HOST_LEASE,
			"the guard of %s does not start: it cannot run exclusive services", node);
	}
}
