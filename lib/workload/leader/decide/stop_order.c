/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/stop_order.h"

#include "core/base/mem.h"
#include "store/record/service/start_order.h"
#include "workload/leader/decide/colocation/members.h"

#include <string.h>

/* Without memory, it is not. */
static bool is_after(const struct blx__scene *scene, const struct blx__scene_service *dependent,
	const struct blx__scene_service *service)
{
	BLX__CLEANUP_FREE struct blx__service *record = blx__malloc(sizeof *record);
	uint64_t revision;
	bool is = false;

	if (record == NULL || blx__scene_read(scene, BLX_RECORD_SERVICE, dependent->name, record,
				      &revision) != 0) {
		return false;
	}
	blx__free(record->extra);
	for (size_t i = 0; !is && i < record->after_count; i++) {
		is = blx__colocation_has(scene, service, record->after[i]);
	}
	return is;
}

/* All that the cluster runs on a drained node is due. A colocation's migration has its own order.
 */
static const struct blx__scene_service *first_dependent(struct blx__scene *scene,
	const struct blx__scene_service *service, const char *node, blx__will_leave *will_leave)
{
	uint64_t mask = service->has_colocation ? UINT64_MAX : blx__after_bit(service->name);
	const struct blx__scene_service *other;

	BLX__FOREACH_DUE (other, scene, BLX__SCENE_SERVICES, true) {
		if ((other->after_mask & mask) != 0 && !other->is_job &&
			(strcmp(other->seen_node, node) == 0 || other->migration[0] != '\0') &&
			!blx__colocation_has(scene, service, other->name) &&
			is_after(scene, other, service) && will_leave(scene, other, node)) {
			return other;
		}
	}
	return NULL;
}

/* Two colocations may each have a service that is "after" one of the other. */
bool blx__awaits_dependent(struct blx__scene *scene, const struct blx__scene_service *service,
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
