/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_late_writes.h"

#include "ops/base/json.h"

void blx__findings_check_late_writes(struct exam *exam, const char *name, const json_t *service)
{
	if (json_is_true(json_object_get(service, "allows_late_writes"))) {
		blx__exam_add(exam, WARNING, LATE_WRITES,
			"service %s allows late writes: a host that is cut off may damage its data",
			name);
	}
}

void blx__findings_check_late_disks(struct exam *exam, const char *name, const json_t *vm)
{
	if (json_is_true(json_object_get(vm, "allow_late_writes"))) {
		blx__exam_add(exam, WARNING, LATE_DISK,
			"the VM %s allows late writes: a host that is cut off may damage its disks",
			name);
	}
}

void blx__findings_check_reset(struct exam *exam, const char *node, const json_t *report)
{
	const json_t *rows = json_object_get(report, "units");

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		if (blx__field_is(row, "fault", "NoReset")) {
			exam->about.name = blx__field_string(row, "service");
			blx__exam_add(exam, WARNING, NO_RESET,
				"%s cannot reset itself, so service %s cannot start there", node,
				blx__field_string(row, "service"));
		}
	}
}
