/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_copies.h"

#include "ops/doctor/survey.h"

#include <string.h>

void blx__findings_check_deployment(struct exam *exam, const char *name, const json_t *status)
{
	const char *rollout = blx__field_string(status, "rollout");
	const char *detail = blx__field_string(status, "detail");
	enum severity severity = blx__field_number(status, "ready") > 0 ? WARNING : CRITICAL;

	if (strcmp(rollout, "Failed") == 0 || strcmp(rollout, "Reverting") == 0) {
		blx__exam_add(exam, severity, DEPLOYMENT,
			"the last version of the deployment %s has failed: %s", name,
			blx__field_string(status, "failure"));
	} else if (detail[0] != '\0') {
		blx__exam_add(
			exam, severity, DEPLOYMENT, "the deployment %s waits: %s", name, detail);
	} else if (strcmp(rollout, "Paused") == 0) {
		blx__exam_add(exam, WARNING, DEPLOYMENT,
			"the deployment %s is paused, so no version replaces its copies", name);
	}
}
