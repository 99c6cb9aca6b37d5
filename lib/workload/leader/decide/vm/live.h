/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the record of a live migration says about its guest. Pure.
 *
 * A guest lives as long as the process of its hypervisor. Each host therefore writes which process
 * has the guest or its copy. The host that has the VM in the end compares that with the process
 * that it has then, and writes "continued" or "rebooted". The leader waits for one of them.
 *
 * A source that cannot reach the target's port writes "cold", if the migration may be cold. A
 * target that has just died looks the same, and no guest should shut down for it. So the target
 * must agree, by removing its key.
 */
#ifndef BLX_PLAN_LIVE_H
#define BLX_PLAN_LIVE_H

#include "workload/leader/decide/scene/scene.h"
#include "store/record/table/structs.h"

/* Returns whether both hosts have agreed to copy the guest, and will tell what became of it. */
static inline bool blx__live_is_tracked(const struct blx__migration *migration)
{
	return migration->source_process[0] != '\0' && migration->target_key[0] != '\0' &&
	       migration->cold[0] == '\0';
}

/* Returns whether both hosts have given up the copy, and the VM is to move cold. */
static inline bool blx__live_has_gone_cold(const struct blx__migration *migration)
{
	return migration->mode == BLX_MIGRATION_AUTO && migration->cold[0] != '\0' &&
	       migration->target_key[0] == '\0';
}

/* Returns why a drain does not try to copy the guest again; NULL: it does, or is no drain. */
const char *blx__live_why_futile(
	const struct blx__scene *scene, const struct blx__migration *migration);

bool blx__live_awaits_outcome(
	const struct blx__scene *scene, const struct blx__migration *migration);

/* The VM runs on the target. Sets the error unless its guest has continued there. */
void blx__live_arrive(const struct blx__scene *scene, struct blx__migration *migration);

/* No host has the guest any more, so the VM boots again. */
void blx__live_lose(const struct blx__scene *scene, struct blx__migration *migration);

/* The rollback ends, and the source may own the VM. Adds to the error that the guest was lost, if
 * it was. */
void blx__live_end_rollback(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__migration *migration);

#endif
