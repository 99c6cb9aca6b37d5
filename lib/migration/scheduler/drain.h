/* SPDX-License-Identifier: Apache-2.0 */
/* What the decider for drains can do for a service. Pure. */
#ifndef BLX_PLAN_DRAIN_H
#define BLX_PLAN_DRAIN_H

#include "workload/leader/decide/scene/scene.h"

/* Returns why no migration takes a running service off its drained node, as a clause that follows
 * the service's name. It may be in space. NULL: one will. */
const char *blx__drain_obstacle(const struct blx__scene *scene,
	const struct blx__scene_service *service, char space[BLX__DETAIL_MAX]);

#endif
