/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Places and moves the services with the same "colocation" as one. No member gets a node while
 * another one may run on a different node. Each keeps its own owner, token and fence. Pure.
 */
#ifndef BLX_PLAN_COLOCATION_H
#define BLX_PLAN_COLOCATION_H

#include "workload/leader/decide/place/assign.h"

/* Decides for a member that needs a place: it is clear, or its owner is lost and fenced. */
enum blx__placed blx__colocation_place(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves);

#endif
