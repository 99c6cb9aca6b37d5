/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the ports of a request with those that are taken on a node. */
#include "placement/place.h"

#include "store/record/service/ports.h"

/* More than the rest of any score. */
#define PORT_PENALTY (INT64_C(1) << 48)

/* Returns another use that has a port of the request. is_floating: whether one of the two must have
 * a floating address, or neither. */
static const struct blx__plan_ask *find_holder(
	const blx_place_plan *plan, const struct blx__plan_node *node, bool is_floating)
{
	const struct blx__host_ports *ports = &plan->request.ports;

	for (size_t i = 0; ports->count > 0 && i < node->asks_count; i++) {
		const struct blx__plan_ask *ask = &node->asks[i];

		if (ask->name != plan->name &&
			(ports->is_floating || ask->ports.is_floating) == is_floating &&
			blx__host_ports_common(ports, &ask->ports) != 0) {
			return ask;
		}
	}
	return NULL;
}

const struct blx__plan_ask *blx__plan_port_holder(
	const blx_place_plan *plan, const struct blx__plan_node *node)
{
	return plan->request.ports.is_floating ? NULL : find_holder(plan, node, false);
}

int64_t blx__plan_port_penalty(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	bool may_float = plan->request.ports.is_floating || node->may_float;

	return may_float && find_holder(plan, node, true) != NULL ? PORT_PENALTY : 0;
}
