/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_site.h"

#include "ops/base/json.h"

#include <stdint.h>

/* A service that is not ready has a finding of its own. Nothing else says that all copies are. */
void blx__findings_check_endpoints(struct exam *exam)
{
	json_t *served = json_copy(json_object_get(exam->survey, "served"));
	const char *name;
	json_t *service;

	json_object_foreach(
		served != NULL ? json_object_get(exam->survey, "services") : NULL, name, service)
	{
		const char *deployment = blx__field_string(service, "copy_of");
		const json_t *status =
			json_object_get(json_object_get(exam->survey, "deployments"), deployment);
		const char *own = status != NULL ? deployment : name;
		bool is_ready = json_is_true(json_object_get(service, "is_ready"));

		if (json_object_size(json_object_get(service, "ports")) == 0 ||
			!blx__field_is(service, "wanted", "Running") ||
			json_is_true(json_object_get(service, "withdrawn")) ||
			json_object_get(served, own) != NULL) {
			continue;
		}
		if (status != NULL && blx__field_number(status, "ready") < 1) {
			blx__exam_add(exam, CRITICAL, NO_READY_COPY,
				"the deployment %s has no endpoint: no copy is ready", own);
		} else if (is_ready) {
			blx__exam_add(exam, WARNING, NO_NODE_ADDRESS,
				"%s is ready, but has no endpoint: its node %s has no valid "
				"address",
				own, blx__field_string(service, "owner"));
		} else {
			continue;
		}
		(void)json_object_set_new(served, own, json_false());
	}
	json_decref(served);
}

void blx__findings_check_lacks(struct exam *exam, const char *node, const json_t *answer)
{
	const json_t *services = json_object_get(exam->survey, "services");
	bool has_named_key = false;
	const char *name;
	json_t *lacks;

	json_object_foreach((json_t *)(uintptr_t)answer, name, lacks)
	{
		if (json_is_true(json_object_get(lacks, "lacks_key")) && !has_named_key) {
			has_named_key = true;
			blx__exam_add(exam, WARNING, SECRET_KEY,
				"%s has no key for secrets, so services such as %s cannot start "
				"there",
				node, name);
		}
		if (json_is_true(json_object_get(lacks, "lacks_interface"))) {
			blx__exam_add(exam, WARNING, ADDRESS,
				"%s has no interface in the network of %s, so %s cannot start "
				"there",
				node, blx__field_string(json_object_get(services, name), "address"),
				name);
		}
	}
}
