/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a node that is about to have a service's program from one that cannot get it. Pure. */
#ifndef BLX_PLAN_PROGRAM_H
#define BLX_PLAN_PROGRAM_H

#include "placement/place.h"
#include "workload/leader/decide/hand.h"

/* Returns the enum blx__delivery_state of a healthy node that only the lack of the program keeps
 * out of the plan. It is never Unneeded, because that host is about to see the service. -1: the
 * node fits, or something else is against it. */
int blx__program_lack(const blx_place_plan *plan, const struct blx__plan_node *node);

/* Call if no node fits. Returns whether one will, once it has fetched the program, and says so. */
bool blx__program_is_awaited(const struct blx__hand *hand, struct blx__why *ret_why);

/* Likewise before a start, for a node that would be a better choice than those that fit. Otherwise
 * the first host with a new program would get all that use it. A slow host is not waited for. */
bool blx__program_delays_start(const struct blx__hand *hand,
	const struct blx__scene_service *service, struct blx__why *ret_why);

/* Returns whether each node that could run the service, now or when it has capacity, has failed to
 * get its program, and there is such a node. ret_why then has the cause of one. */
bool blx__program_is_unobtainable(const struct blx__hand *hand, char ret_why[BLX__DETAIL_MAX]);

/* Returns the enum blx__delivery_state of the service's owner; Present if the service has no
 * program. */
int blx__program_on_owner(const struct blx__scene *scene, const struct blx__scene_service *service);

/* Returns whether the service is down only because its owner still fetches the program. */
bool blx__program_keeps_down(
	const struct blx__scene *scene, const struct blx__scene_service *service);

#endif
