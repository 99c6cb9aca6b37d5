/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader does about services that are not being migrated. A service that needs a place
 * gets one. It gets another place if its node is lost, if it fails too often, or if its node is
 * drained and the deadline has passed. A service that was stopped loses its place. Pure.
 */
#ifndef BLX_PLAN_SERVICE_H
#define BLX_PLAN_SERVICE_H

#include "workload/leader/decide/hand.h"

/* Does what every other decision needs first: gives a token to an adopted service, and removes
 * the remains of a migration that is gone. False: nothing to do. */
bool blx__plan_heal(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves);

/* Plans a migration of a running service from its node to the best other one. False: no node
 * fits, or out of memory. */
bool blx__plan_migration(struct blx__scene *scene, struct blx__moves *moves,
	const struct blx__scene_service *service, const char *reason);

#endif
