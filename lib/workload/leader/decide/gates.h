/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader concludes from the hosts' reports on their units (service/unit_report.h).
 *
 * Ownership keeps a service from running twice only where its unit is gated. A package may have
 * started and enabled the unit on every host before the service was defined. So the first start
 * waits until each node has confirmed that its gate is loaded and the unit is inactive. A gate
 * stays, so later starts and failovers wait for no node. Pure.
 */
#ifndef BLX_PLAN_GATES_H
#define BLX_PLAN_GATES_H

#include "workload/leader/decide/hand.h"

/* Returns whether the service, which has no owner, needs no further confirmation to start. */
bool blx__gates_are_confirmed(
	const struct blx__scene *scene, const struct blx__scene_service *service);

enum blx__adoption {
	BLX__ADOPTION_PENDING, /* its owner has not said yet whether the unit runs there */
	BLX__ADOPTION_VALID,
	BLX__ADOPTION_VOID /* the unit does not run there, so a first start is due */
};

/* Judges a service that was adopted, and has no token yet. */
enum blx__adoption blx__gates_judge_adoption(
	const struct blx__scene *scene, const struct blx__scene_service *service);

/* Notes in the service's record that its unit needs no further confirmation. */
void blx__gates_stamp(
	const struct blx__scene *scene, const char *name, struct blx__service *service);

/* Returns whether the service has failed on its owner, which reports that it cannot run the
 * unit. */
bool blx__gates_owner_lacks_unit(
	const struct blx__scene *scene, const struct blx__scene_service *service);

/* Returns whether the service has failed or runs without being ready, and its owner reports that
 * another server has its port. Writes that as the cause of a move. */
bool blx__gates_owner_lacks_port(const struct blx__scene *scene,
	const struct blx__scene_service *service, char ret_detail[BLX__DETAIL_MAX]);

#endif
