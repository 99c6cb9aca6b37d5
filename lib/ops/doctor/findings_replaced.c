/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_replaced.h"

#include "ops/doctor/summary.h"
#include "ops/doctor/survey.h"

/* The report of a host that has lost the service may be old. */
void blx__findings_check_replaced(struct exam *exam, const char *node, const json_t *report)
{
	const json_t *rows = json_object_get(report, "units");

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const char *name = blx__field_string(json_array_get(rows, i), "service");
		const char *file = blx__field_string(json_array_get(rows, i), "replaced");
		const json_t *service =
			json_object_get(json_object_get(exam->survey, "services"), name);
		char deployment[BLX_NAME_SIZE];

		if (file[0] != '\0' && blx__field_is(service, "owner", node)) {
			exam->about.name = blx__summary_served_name(name, service, deployment);
			blx__exam_add(exam, WARNING,
				exam->about.name != name ? REPLACED_COPY : REPLACED,
				"the service %s still runs the old %s, which was replaced on %s",
				name, file, node);
		}
	}
}
