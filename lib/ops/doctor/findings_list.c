/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_list.h"

#include "ops/doctor/survey.h"

/* Returns whether the service runs on that node. One that is to stop there has no owner. */
static bool runs_on(const struct exam *exam, const char *name, const char *node)
{
	const json_t *service = json_object_get(json_object_get(exam->survey, "services"), name);
	bool runs = blx__field_is(service, "state", "Running");

	if (blx__field_is(service, "seen_node", node)) {
		return runs || blx__field_is(service, "state", "Stopping") ||
		       blx__field_is(service, "state", "Migrating");
	}
	return runs && blx__field_is(service, "owner", node);
}

static void check_services(struct exam *exam, const char *node, const json_t *report)
{
	const json_t *unchecked = json_object_get(report, "unchecked");
	const json_t *rows = json_object_get(report, "units");

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		const char *name = blx__field_string(row, "service");

		if (blx__field_is(row, "fault", "Forbidden") && runs_on(exam, name, node)) {
			blx__exam_add(exam, CRITICAL, LIST_FORBIDS,
				"the allow list of %s forbids the service %s, which runs there: "
				"the "
				"cluster cannot restart, stop or move it",
				node, name);
		}
	}
	for (size_t i = 0; i < json_array_size(unchecked); i++) {
		const char *name = json_string_value(json_array_get(unchecked, i));

		if (name != NULL && runs_on(exam, name, node)) {
			blx__exam_add(exam, CRITICAL, LIST_FORBIDS,
				"the allow list of %s forbids the check of the service %s: it "
				"counts "
				"as ready, whether it answers or not",
				node, name);
		}
	}
}

void blx__findings_check_lists(struct exam *exam)
{
	const char *node;
	json_t *report;

	json_object_foreach(json_object_get(exam->survey, "reports"), node, report)
	{
		const char *fault = blx__field_string(report, "list_fault");

		/* The report of a removed node may remain. */
		if (json_object_get(json_object_get(exam->survey, "nodes"), node) == NULL) {
			continue;
		}
		if (fault[0] != '\0') {
			blx__exam_add(exam, CRITICAL, LIST_BROKEN,
				"the allow list of %s is broken: %s", node, fault);
		}
		if (blx__field_string(report, "list_hidden")[0] != '\0') {
			blx__exam_add(exam, WARNING, LIST_HIDES, "in the allow list of %s, %s",
				node, blx__field_string(report, "list_hidden"));
		}
		check_services(exam, node, report);
	}
}
