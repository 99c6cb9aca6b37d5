/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides for services that stay on their host whatever happens to the cluster, and for those in
 * maintenance. This is the leader's part; decide/stay_host.h has that of a host. service/waiver.h
 * has the states. Pure.
 */
#ifndef BLX_PLAN_STAY_H
#define BLX_PLAN_STAY_H

#include "workload/leader/decide/hand.h"

/* Returns whether no fence proves that the service has stopped on its last node. */
bool blx__stay_awaits_host(const struct blx__scene_service *service);

/* Returns whether a host that the record does not name may run the service. */
bool blx__stay_is_untraced(const struct blx__scene_service *service);

/* owner is the entry of the service's owner; NULL: none. */
enum blx__stay_state blx__stay_state_of(const struct blx__scene *scene,
	const struct blx__scene_service *service, const struct blx__scene_node *owner);

/* Grants the waiver, follows the maintenance of the node and an operator's confirmation, and says
 * in the record what the service waits for. */
void blx__plan_stay(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves);

/* A node's maintenance holds a service only while that node has the service, or may still run it.
 * Ends it for a service that is clear, by whatever way the service has lost its owner. */
void blx__plan_maintenance_end(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves);

#endif
