/* SPDX-License-Identifier: Apache-2.0 */
/* Endpoints as other programs spell them. */
#include "ops/discovery/endpoints.h"

json_t *blx__endpoints_targets(const blx_endpoints *endpoints)
{
	json_t *groups = json_array();
	char text[ENDPOINT_TEXT_SIZE];

	for (size_t i = 0; i < blx_endpoints_count(endpoints); i++) {
		blx_endpoint one = blx__endpoint_at(endpoints, i);
		json_t *group = json_pack("{s:[s], s:{s:s, s:s, s:s, s:s}}", "targets",
			blx__endpoint_text(one.address, one.port, text), "labels",
			"__meta_blixard_service", one.service, "__meta_blixard_instance",
			one.instance, "__meta_blixard_node", one.node, "__meta_blixard_port_name",
			one.port_name);

		if (endpoints->is_outdated) {
			(void)json_object_set_new(json_object_get(group, "labels"),
				"__meta_blixard_outdated", json_string("true"));
		}
		if (json_array_append_new(groups, group) != 0) {
			json_decref(groups);
			return NULL;
		}
	}
	return groups;
}
