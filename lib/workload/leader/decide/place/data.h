/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader does about the data of a service (service/data.h), beside placement, which obeys
 * the record by itself. Before the first stamp, the record may name no node. The hosts then report
 * what they have at the path, and the start goes to the only one that has something. Pure.
 */
#ifndef BLX_PLAN_DATA_H
#define BLX_PLAN_DATA_H

#include "workload/leader/decide/hand.h"

/* Returns whether the service, which has no owner, may be placed as its record says. If not, adds a
 * move that names the node with its data, or that says why the start waits, also for newer data
 * (newer_data.h). moves may be NULL. */
bool blx__data_is_located(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves);

/* No node fits the service. Rewrites the reason if that is because no node with its data is
 * available. */
void blx__data_explain_wait(const struct blx__hand *hand, struct blx__why *why);

#endif
