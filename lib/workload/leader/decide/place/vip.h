/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The node for the floating address of a deployment (deployment/vip.h). This only chooses.
 * service.c moves the address like any exclusive service: after a reported stop, or a fence. Pure.
 *
 * The address goes only to a node with a ready copy, and leaves only for a better node. So it stays
 * with a copy that is not ready while no other is: a check that fails everywhere moves nothing.
 */
#ifndef BLX_PLAN_VIP_H
#define BLX_PLAN_VIP_H

#include "workload/leader/decide/hand.h"

/* Returns the VIP of a deployment, by its name or that of a copy. NULL: it has none. */
const struct blx__scene_service *blx__vip_of(const struct blx__scene *scene, const char *name);

/* As blx__hand_choose(). */
bool blx__vip_choose(const struct blx__scene *scene, const struct blx__scene_service *vip,
	const char *avoid, char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why);

/* Returns why the owner should lose the address, as a constant; NULL: it should not. */
const char *blx__vip_why_leave(
	const struct blx__scene *scene, const struct blx__scene_service *vip);

/* Returns whether clients reach a ready copy on the owner. */
bool blx__vip_has_ready_copy(const struct blx__scene *scene, const struct blx__scene_service *vip);

#endif
