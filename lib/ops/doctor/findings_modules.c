/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_modules.h"

#include "ops/base/json.h"
#include "ops/doctor/scrape.h"

#include <string.h>

#define MODULE "migration"

/* The asked member lists its modules in its status, and the others in a label of their metrics. A
 * release that lists none has all, and a silent member may have any. */
static bool lacks_module(const json_t *survey, const char *name)
{
	const json_t *status = json_object_get(survey, "status");
	const json_t *modules = json_object_get(status, "modules");
	const json_t *scrape = json_object_get(json_object_get(survey, "metrics"), name);
	const json_t *info = json_array_get(blx__scrape_samples(scrape, "member_info"), 0);
	const char *label =
		json_string_value(json_object_get(json_object_get(info, "labels"), "modules"));

	if (strcmp(name, blx__field_string(status, "name")) != 0) {
		return label != NULL && strstr(label, MODULE) == NULL;
	}
	for (size_t i = 0; i < json_array_size(modules); i++) {
		const char *module = json_string_value(json_array_get(modules, i));

		if (module != NULL && strcmp(module, MODULE) == 0) {
			return false;
		}
	}
	return modules != NULL;
}

bool blx__survey_lacks_scheduler(const json_t *survey)
{
	const json_t *members = json_object_get(json_object_get(survey, "status"), "members");

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (strcmp(blx__field_string(member, "role"), "voter") == 0 &&
			!lacks_module(survey, blx__field_string(member, "name"))) {
			return false;
		}
	}
	return json_array_size(members) > 0;
}

void blx__findings_check_modules(struct exam *exam)
{
	bool has_workloads = json_object_size(json_object_get(exam->survey, "services")) > 0 ||
			     json_object_size(json_object_get(exam->survey, "vms")) > 0;

	if ((has_workloads || json_object_size(json_object_get(exam->survey, "nodes")) > 0) &&
		blx__survey_lacks_scheduler(exam->survey)) {
		blx__exam_add(exam, has_workloads ? CRITICAL : WARNING, SCHEDULER,
			"the cluster has %s, but no voter has the module " MODULE
			": nothing is placed or fails over",
			has_workloads ? "services or VMs" : "nodes");
	}
}
