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

static bool placement_is_settled(
	const struct blx__scene *scene, const struct blx__scene_placement *placement)
{
	return placement->epoch <= 0 || blx__scene_service_of(scene, placement->name) != NULL;
}

static bool vm_is_settled(const struct blx__scene *scene, const struct blx__scene_vm *vm)
{
	const struct blx__scene_service *service = blx__scene_service_of(scene, vm->name);

	if (service == NULL) {
		return !vm->is_managed;
	}
	return service->is_foreign ||
	       ((!vm->is_managed || service->revision == vm->notes->agrees_with) &&
		       blx__vm_reservation_is_settled(scene, service));
}

static bool claim_is_settled(const struct blx__scene *scene, const struct blx__scene_claim *claim)
{
	const struct blx__scene_vm *vm = blx__roll_find(&scene->rolls[BLX__SCENE_VMS], claim->vm);

	if (claim->has_condition) {
		return !scene->share.is_sharded;
	}
	return vm != NULL &&
	       (vm->revision == claim->notes->agrees_with || !blx__scene_holds(scene, claim->vm));
}

bool blx__scene_is_settled(
	const struct blx__scene *scene, enum blx__scene_roll roll, const void *entry)
{
	const char *name = entry;

	switch (roll) {
	case BLX__SCENE_SERVICES:
		return blx__service_is_settled(entry);
	case BLX__SCENE_PLACEMENTS:
		return placement_is_settled(scene, entry);
	case BLX__SCENE_USES: /* a wrong use makes its service due */
		return blx__scene_service_of(scene, name) != NULL;
	case BLX__SCENE_VMS:
		return vm_is_settled(scene, entry);
	case BLX__SCENE_CLAIMS:
		return claim_is_settled(scene, entry);
	case BLX__SCENE_JOBS:
		return blx__job_is_settled(scene, entry, blx__scene_service_of(scene, name));
	case BLX__SCENE_RESERVATIONS:
		return blx__reservation_is_settled(entry, blx__scene_service_of(scene, name));
	default: /* no decider reads the queue of another roll */
		return true;
	}
}
