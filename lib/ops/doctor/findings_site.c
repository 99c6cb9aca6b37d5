/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_site.h"

#include "ops/base/json.h"
#include "ops/doctor/findings_serving.h"
#include "ops/doctor/summary.h"
#include "ops/doctor/findings_recovery.h"

#include <stdint.h>

static bool is_on_its_way(const json_t *service)
{
	return json_is_true(json_object_get(service, "starting")) ||
	       (blx__field_is(service, "verdict", "Pending") &&
		       blx__field_number(service, "failures") == 0);
}

/* named has those with a finding. takes_starts: also the copies that only start give one. Returns
 * whether it has left out such a copy. */
static bool check_endpoints(struct exam *exam, json_t *named, bool takes_starts)
{
	const json_t *served = json_object_get(exam->survey, "served");
	bool has_left_out = false;
	const char *name;
	json_t *service;

	json_object_foreach(
		served != NULL ? json_object_get(exam->survey, "services") : NULL, name, service)
	{
		char buffer[BLX_NAME_SIZE];
		const char *own = blx__summary_served_name(name, service, buffer);
		const json_t *has_endpoint = json_object_get(served, own);

		if (json_is_true(has_endpoint) || (own == name && has_endpoint == NULL) ||
			blx__findings_is_only_outdated(exam, service) ||
			!blx__field_is(service, "wanted", "Running") ||
			json_is_true(json_object_get(service, "withdrawn")) ||
			json_object_get(named, own) != NULL) {
			continue;
		}
		if (is_on_its_way(service) && !takes_starts) {
			has_left_out = true;
			continue;
		}
		if (has_endpoint == NULL) {
			exam->about.name = own;
			blx__exam_add(exam, takes_starts ? WARNING : CRITICAL, NO_READY_COPY,
				"the deployment %s does not serve%s: no copy is ready; %s: %s", own,
				takes_starts ? " yet" : "", name,
				blx__field_string(service, "cause"));
		} else if (json_is_true(json_object_get(service, "is_ready"))) {
			exam->about.node = blx__field_string(service, "owner");
			blx__exam_add(exam, WARNING, NO_NODE_ADDRESS,
				"%s is ready, but has no endpoint: its node %s has no valid "
				"address",
				own, blx__field_string(service, "owner"));
		} else {
			continue;
		}
		(void)json_object_set_new(named, own, json_true());
	}
	return has_left_out;
}

/* A service that is not ready has a finding of its own. Nothing else says that all copies are. */
void blx__findings_check_endpoints(struct exam *exam)
{
	json_t *named = json_object();

	if (check_endpoints(exam, named, false)) {
		(void)check_endpoints(exam, named, true);
	}
	json_decref(named);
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
			blx__findings_await_key(exam, node);
		}
		if (json_is_true(json_object_get(lacks, "lacks_interface"))) {
			exam->about.name = name;
			blx__exam_add(exam, WARNING, ADDRESS,
				"%s has no interface in the network of %s, so %s cannot start "
				"there",
				node, blx__field_string(json_object_get(services, name), "address"),
				name);
		}
	}
}
