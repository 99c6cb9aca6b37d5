/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/stop_order.h"

#include "store/record/service/start_order.h"
#include "store/record/table/owned.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/scene/scene_index.h"

#include <string.h>

/* Returns the name by which an "after" refers to the service: for a copy, that of its deployment.
 */
static const char *name_in_after(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_deployment *deployment =
		service->copy_digest != 0 ? blx__scene_deployment_of(scene, service) : NULL;

	return deployment != NULL ? deployment->name : service->name;
}

/* Without memory, it is not. */
static bool is_after(const struct blx__scene *scene, const struct blx__scene_service *dependent,
	const struct blx__scene_service *service)
{
	BLX__CLEANUP_RECORD struct blx__service *record = NULL;
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	const char *name = name_in_after(scene, service);
	bool is = false;

	if (blx__record_create(
		    of, blx__tree_child(scene->tree, of->dir, dependent->name), &record) != 0) {
		return false;
	}
	for (size_t i = 0; !is && i < record->after_count; i++) {
		is = strcmp(record->after[i], name) == 0 ||
		     blx__colocation_has(scene, service, record->after[i]);
	}
	return is;
}

/* All that the cluster runs on a drained node is due. A colocation's migration has its own order.
 * A run that has not begun may be waiting for the service. */
static const struct blx__scene_service *first_dependent(const struct blx__scene *scene,
	const struct blx__scene_service *service, const char *node, blx__will_leave *will_leave)
{
	uint64_t mask = service->has_colocation
				? UINT64_MAX
				: blx__after_bit(service->name) |
					  blx__after_bit(name_in_after(scene, service));
	const struct blx__scene_service *other;

	BLX__FOREACH_DUE (other, scene, BLX__SCENE_SERVICES, true) {
		if ((other->after_mask & mask) != 0 &&
			(!other->is_job || other->state == BLX_SERVICE_RUNNING) &&
			(strcmp(other->seen_node, node) == 0 || other->migration[0] != '\0') &&
			!blx__colocation_has(scene, service, other->name) &&
			is_after(scene, other, service) && will_leave(scene, other, node)) {
			return other;
		}
	}
	return NULL;
}

/* Two colocations may each have a service that is "after" one of the other. */
bool blx__awaits_dependent(const struct blx__scene *scene, const struct blx__scene_service *service,
	blx__will_leave *will_leave)
{
	const struct blx__scene_service *at = service;

	for (unsigned depth = 0; depth < BLX__START_ORDER_DEPTH_MAX; depth++) {
		at = first_dependent(scene, at, service->owner, will_leave);
		if (at == NULL) {
			return depth > 0;
		}
		if (blx__colocation_has(scene, service, at->name)) {
			return false;
		}
	}
	return false;
}
