/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/scene/settled.h"

#include "workload/leader/decide/place/assign.h"
#include "workload/leader/decide/place/vip.h"
#include "workload/leader/decide/scene/scene_index.h"
#include "workload/leader/decide/stay.h"

#include <string.h>

bool blx__scene_node_is_steady(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return !node->is_lost && !node->draining && !node->shutting_down && !node->maintenance &&
	       !(scene->share.is_sharded && !scene->share.is_remote &&
		       blx__lapse_is_silent(scene, node));
}

/* ---- services -------------------------------------------------------------------- */

static bool is_with_partner(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_service *partner =
		service->partner[0] != '\0' ? blx__scene_service_of(scene, service->partner) : NULL;

	return partner == NULL || strcmp(partner->owner, service->owner) == 0;
}

/* The service starts or runs, and the next step is that of its host. */
static bool owned_is_settled(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_node *node = blx__scene_owner_of(scene, service);

	return service->wanted == BLX_SERVICE_RUNNING && node != NULL && node->is_steady &&
	       service->lease_epoch >= node->lease_epoch && service->seen != BLX_SERVICE_FAILED &&
	       !service->needs_agreement && !service->owner_is_barred &&
	       service->facts.cause != BLX__BECAUSE_FETCHING &&
	       strcmp(service->seen_node, service->owner) == 0 && blx__heal_is_settled(service) &&
	       blx__stay_is_settled(service) &&
	       (!(service->has_address || service->has_ports) || service->passes_check) &&
	       (!service->is_vip || blx__vip_has_ready_copy(scene, service)) &&
	       is_with_partner(scene, service);
}

/* The service has stopped as requested, or the cluster does not run it. */
static bool unowned_is_settled(const struct blx__scene_service *service)
{
	if (!blx__scene_is_managed(service)) {
		return blx__scene_is_down(service);
	}
	return service->wanted == BLX_SERVICE_STOPPED && blx__scene_is_retired(service) &&
	       !blx__scene_is_stranded(service) && service->reason != BLX_REASON_UNIT_ACTIVE &&
	       service->reason != BLX_REASON_GATE_PENDING && blx__heal_is_settled(service) &&
	       !blx__stay_is_untraced(service);
}

static bool service_is_settled(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return (service->owner[0] != '\0' ? owned_is_settled(scene, service)
					  : unowned_is_settled(service)) &&
	       service->migration[0] == '\0' && service->left_count == 0 &&
	       !service->has_replaced_host && service->gate_digest_due == 0 &&
	       !((service->has_outcome_due || service->blocks_reports) && scene->has_outcomes) &&
	       blx__scene_use_is_right(scene, service) &&
	       (!service->vm || blx__scene_vm_of(scene, service->name) != NULL) &&
	       (!blx__scene_has_deployment(service) ||
		       blx__scene_deployment_of(scene, service) != NULL);
}

/* ---- the records beside them ----------------------------------------------------- */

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
	return service->is_foreign || ((!vm->is_managed || service->revision == vm->agrees_with) &&
					      blx__vm_reservation_is_settled(scene, service));
}

static bool claim_is_settled(const struct blx__scene *scene, const struct blx__scene_claim *claim)
{
	const struct blx__scene_vm *vm = blx__roll_find(&scene->rolls[BLX__SCENE_VMS], claim->vm);

	if (claim->has_condition) {
		return !scene->share.is_sharded;
	}
	return vm != NULL &&
	       (vm->revision == claim->agrees_with || !blx__scene_holds(scene, claim->vm));
}

bool blx__scene_is_settled(
	const struct blx__scene *scene, enum blx__scene_roll roll, const void *entry)
{
	const char *name = entry;

	switch (roll) {
	case BLX__SCENE_SERVICES:
		return service_is_settled(scene, entry);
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
