/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/scene/settled.h"

#include "workload/leader/decide/service/situation.h"

bool blx__scene_node_is_steady(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return !node->is_lost && !node->draining && !node->shutting_down && !node->maintenance &&
	       !(scene->share.is_sharded && !scene->share.is_remote &&
		       blx__lapse_is_silent(scene, node));
}

/* ---- the records beside services ------------------------------------------------- */

static bool vm_is_settled(const struct blx__scene *scene, const struct blx__scene_vm *vm)
{
	const struct blx__scene_service *service = blx__scene_service_of(scene, vm->name);

	if (service != NULL && service->is_foreign) {
		return true;
	}
	return blx__vm_agrees(vm, service) &&
	       (service == NULL || blx__vm_reservation_is_settled(scene, service));
}

bool blx__scene_is_settled(
	const struct blx__scene *scene, enum blx__scene_roll roll, const void *entry)
{
	const char *name = entry;

	switch (roll) {
	case BLX__SCENE_SERVICES:
		return blx__service_is_settled(entry);
	case BLX__SCENE_PLACEMENTS:
		return blx__placement_is_settled(scene, entry);
	case BLX__SCENE_USES:
		return blx__use_is_settled(scene, entry);
	case BLX__SCENE_VMS:
		return vm_is_settled(scene, entry);
	case BLX__SCENE_CLAIMS:
		return blx__claim_is_settled(scene, entry);
	case BLX__SCENE_JOBS:
		return blx__job_is_settled(scene, entry, blx__scene_service_of(scene, name));
	case BLX__SCENE_RESERVATIONS:
		return blx__reservation_is_settled(entry, blx__scene_service_of(scene, name));
	default: /* no decider reads the queue of another roll */
		return true;
	}
}
