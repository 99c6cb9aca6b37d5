/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a node to a service that needs one, or records that none fits. Pure. */
#ifndef BLX_PLAN_ASSIGN_H
#define BLX_PLAN_ASSIGN_H

#include "workload/leader/decide/hand.h"
#include "store/record/service/host_id.h"

enum blx__placed {
	BLX__PLACED_GIVEN,
	BLX__PLACED_NOWHERE, /* until something else changes */
	BLX__PLACED_WAITS,   /* until another service has a place */
	BLX__PLACED_LATER    /* try again at the next look */
};

static inline bool blx__scene_is_down(const struct blx__scene_service *service)
{
	return service->seen_node[0] == '\0' || service->seen == BLX_SERVICE_STOPPED ||
	       service->seen == BLX_SERVICE_FAILED;
}

static inline bool blx__scene_is_retired(const struct blx__scene_service *service)
{
	return service->node[0] == '\0' && service->state == BLX_SERVICE_STOPPED &&
	       blx__scene_is_down(service) && service->reason != BLX_REASON_NODE_SILENT;
}

/* True if the service had to leave a node, and has found no other. It may look retired. */
static inline bool blx__scene_is_stranded(const struct blx__scene_service *service)
{
	return service->is_displaced &&
	       (service->reason == BLX_REASON_NO_PLACE ||
		       service->reason == BLX_REASON_PROGRAM_PENDING ||
		       (service->reason == BLX_REASON_NO_DATA && service->owner[0] == '\0'));
}

/* Finds the node that a start should return to, as the service's files may be there. That goes by
 * name, since the machine may have joined again. False: none. A VM knows its disks, and neither a
 * copy nor a run of a job has a node of its own. */
static inline bool blx__scene_last_host(
	const struct blx__scene_service *service, char ret_node[BLX_NAME_SIZE])
{
	bool is_start = blx__scene_is_retired(service) && !blx__scene_is_stranded(service);
	bool is_plain = !service->vm && !service->is_job && !blx__scene_has_deployment(service);

	if (!is_start || !is_plain || service->seen_node[0] == '\0') {
		return false;
	}
	blx__host_plain_name(service->seen_node, ret_node);
	return true;
}

/* True if the service fails too often on its node. After as many failures on another node, it
 * stays for twice as long each time: more moves would not help it, and each move is written to
 * the store. */
static inline bool blx__scene_fails_too_often(const struct blx__scene_service *service)
{
	int64_t here = service->failures - service->failures_before;

	return service->failures_max > 0 && here >= service->failures_max &&
	       here >= service->failures_before;
}

static inline struct blx__order blx__scene_order_of(const struct blx__scene_service *service)
{
	return (struct blx__order){.rank = blx__order_rank(service->shared, service->fence_ms),
		.cpu = service->cpu,
		.memory = service->memory,
		.name = service->name};
}

/* A shared service need not be waited for, but it is only called stopped when that is true. */
bool blx__scene_has_stopped(
	const struct blx__scene *scene, const struct blx__scene_service *service);

/* True if no further move of this look can place something on the node. */
bool blx__scene_is_taken(const struct blx__scene *scene, const char *name);

/* True if the service was taken from its node only to get another stop timeout. Another
 * service may have got its capacity there since its stop. */
bool blx__hand_returns(const struct blx__hand *hand, const struct blx__scene_service *service,
	char ret_node[BLX_NAME_SIZE]);

/* Makes the node the owner. If the service has one, that node must be lost and fenced. The caller
 * claims the capacity. False: out of memory. */
bool blx__hand_assign(
	struct blx__hand *hand, const struct blx__scene_service *service, const char *node);

/* No node fits. The service uses nothing on its old node any more, and its record says why.
 * Writes the record only if that is new. from: the owner that loses it; NULL: none. Frees the step.
 */
enum blx__placed blx__hand_no_place(struct blx__hand *hand, struct blx__moves *moves,
	const struct blx__why *why, const char *from);

#endif
