/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Says which entries a pass may skip. An entry is settled if no decider would act on it or note
 * anything in it, however much time passes. A wrong "no" only costs a visit. A wrong "yes" loses a
 * decision, and so does a verdict that reads something for which queue.c does not wake the entry.
 * For a service, its rule says so (service/table.h). For any other entry, the verdict is the
 * function by which its decider skips it, so no condition stands twice. Pure.
 */
#ifndef BLX_PLAN_SETTLED_H
#define BLX_PLAN_SETTLED_H

#include "workload/leader/decide/scene/scene.h"

bool blx__scene_is_settled(
	const struct blx__scene *scene, enum blx__scene_roll roll, const void *entry);

/* Returns whether the services of the node can be settled. Each pass asks again. */
bool blx__scene_node_is_steady(const struct blx__scene *scene, const struct blx__scene_node *node);

/* ---- the parts of the verdicts that single deciders give ---- */

/* The node has not renewed its lease for the shortest fence (lapse.c). */
bool blx__lapse_is_silent(const struct blx__scene *scene, const struct blx__scene_node *node);

bool blx__placement_is_settled(
	const struct blx__scene *scene, const struct blx__scene_placement *placement);
bool blx__use_is_settled(const struct blx__scene *scene, const struct blx__scene_use *use);
bool blx__claim_is_settled(const struct blx__scene *scene, const struct blx__scene_claim *claim);

/* service is that of the same name, or NULL. */
bool blx__vm_agrees(const struct blx__scene_vm *vm, const struct blx__scene_service *service);
bool blx__job_is_settled(const struct blx__scene *scene, const struct blx__scene_job *job,
	const struct blx__scene_service *service);
bool blx__reservation_is_settled(
	const struct blx__scene_reservation *stored, const struct blx__scene_service *service);
bool blx__vm_reservation_is_settled(
	const struct blx__scene *scene, const struct blx__scene_service *service);

#endif
