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

/* Grants the waiver, follows the maintenance of the node and an operator's confirmation, and says
 * in the record what the service waits for. For a service that is not being migrated, and that has
 * an owner or is not clear. Returns true if the service gets no other move in this look. */
bool blx__plan_stay(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves);

/* A node's maintenance holds a service only while that node has the service, or may still run it.
 * Ends it for a service that is clear, by whatever way the service has lost its owner. */
void blx__plan_maintenance_end(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves);

/* Returns true if blx__plan_stay() has nothing to do while the owner is steady (settled.h). */
bool blx__stay_is_settled(const struct blx__scene_service *service);

/* Returns false if blx__plan_stay() has nothing to do. node is the owner's; NULL: none. */
static inline bool blx__stay_concerns(
	const struct blx__scene_service *service, const struct blx__scene_node *node)
{
	return service->awaits_host || service->waiver != BLX_WAIVER_NONE ||
	       service->is_suspended || service->reason == BLX_REASON_NODE_SILENT ||
	       (node != NULL && node->maintenance);
}

#endif
