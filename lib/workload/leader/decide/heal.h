/* SPDX-License-Identifier: Apache-2.0 */
/* Corrects the fields of a service's record that follow from other fields and records. Pure. */
#ifndef BLX_PLAN_HEAL_H
#define BLX_PLAN_HEAL_H

#include "workload/leader/decide/hand.h"

/* True if the record names a migration that no longer exists. The service continues from where
 * that migration left it. */
static inline bool blx__heal_is_stray(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return service->migration[0] != '\0' &&
	       !blx__scene_has_migration(scene, service->migration);
}

/* True if the service was adopted on the node where it ran, and has no token yet. */
static inline bool blx__heal_is_adopted(const struct blx__scene_service *service)
{
	return service->owner[0] != '\0' && service->epoch == 0;
}

/* True if the owner was fenced, and has returned before another node got the service. owner may be
 * NULL. */
static inline bool blx__heal_has_returned(
	const struct blx__scene_service *service, const struct blx__scene_node *owner)
{
	return owner != NULL && service->lease_epoch < owner->lease_epoch && !owner->is_lost;
}

/* True if the record or the placement does not agree with the owner and the reported state, or the
 * owner has no token. */
bool blx__heal_is_due(const struct blx__scene_service *service);

/* Corrects all of these in one step. */
void blx__plan_heal(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves);

#endif
