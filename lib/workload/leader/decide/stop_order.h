/* SPDX-License-Identifier: Apache-2.0 */
/* The order in which services leave a drained node: the reverse of "after". Pure. */
#ifndef BLX_PLAN_STOP_ORDER_H
#define BLX_PLAN_STOP_ORDER_H

#include "workload/leader/decide/scene/scene.h"

/* Returns the bit of after_mask for a name. Several names have the same bit. */
static inline uint64_t blx__after_bit(const char *name)
{
	unsigned sum = 0;

	for (; *name != '\0'; name++) {
		sum = 31 * sum + (unsigned char)*name;
	}
	return UINT64_C(1) << sum % 64;
}

/* Returns whether the service is still to leave the node, and needs no operator for that. */
typedef bool blx__will_leave(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node);

/* Returns whether the service must stay on its node for now, because another one that is "after" it
 * or its colocation or deployment will leave first. Services that wait for each other do not wait.
 */
bool blx__awaits_dependent(const struct blx__scene *scene, const struct blx__scene_service *service,
	blx__will_leave *will_leave);

#endif
