/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_data.h"

#include "ops/base/json.h"

/* Returns NULL unless the node is about to leave the cluster, or has left it. */
static const char *departure_of(const struct exam *exam, const char *name)
{
	const json_t *nodes = json_object_get(exam->survey, "nodes");
	const json_t *node = json_object_get(nodes, name);

	if (node == NULL) {
		return json_object_size(nodes) > 0 ? "is no node of this cluster" : NULL;
	}
	if (json_is_true(json_object_get(node, "gone"))) {
		return "was removed from the cluster";
	}
	return json_is_true(json_object_get(node, "draining")) ? "is being drained" : NULL;
}

void blx__findings_check_data(struct exam *exam, const char *name, const json_t *service)
{
	const json_t *current = json_object_get(service, "data_nodes");
	const json_t *data = json_object_get(service, "data");
	const char *node = json_string_value(json_array_get(current, 0));
	bool is_wanted = blx__field_is(service, "wanted", "Running");
	const char *departure;

	if (json_is_true(json_object_get(service, "lacks_stamp"))) {
		blx__exam_add(exam, WARNING, DATA_UNSTAMPED,
			"the service %s runs on %s without a stamp, so its next start cannot check "
			"its data",
			name, blx__field_string(service, "node"));
	}
	if (json_is_true(json_object_get(service, "lacks_directory"))) {
		blx__exam_add(exam, WARNING, DATA_MISSING,
			"the service %s runs on %s, but the directory of its data is missing or "
			"empty there",
			name, blx__field_string(service, "node"));
	}
	/* blx__findings_check_service() reports a service that waits for its data. */
	if (json_array_size(current) != 1 || node == NULL ||
		(is_wanted && blx__field_is(service, "reason", "NoData"))) {
		return;
	}
	departure = departure_of(exam, node);
	if (departure != NULL) {
		exam->about.node = node;
		blx__exam_add(exam, WARNING, DATA_STRANDED,
			"only %s has the data of the service %s, and it %s", node, name, departure);
	} else if (is_wanted && (json_is_true(json_object_get(data, "replicated")) ||
					blx__field_string(data, "drbd")[0] != '\0')) {
		blx__exam_add(exam, WARNING, DATA_SINGLE,
			"the service %s cannot fail over: only %s has a current copy of its data",
			name, node);
	}
}
