/* SPDX-License-Identifier: Apache-2.0 */
/* After a recovery, a service waits if a host has newer data than its record knows. Pure. */
#ifndef BLX_PLAN_NEWER_DATA_H
#define BLX_PLAN_NEWER_DATA_H

#include "workload/leader/decide/hand.h"

/* Returns false, at little cost, if no host can have such data. */
bool blx__data_may_be_newer(
	const struct blx__scene *scene, const struct blx__scene_service *service);

/* Call after that. Returns whether the service must wait, and then sets why. */
bool blx__data_is_newer(struct blx__hand *hand, struct blx__why *ret_why);

void blx__scene_reports_finish(struct blx__scene_reports *reports);

#endif
