/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the rule of a service (table.h), in two steps. The scene classifies each due service by the
 * columns that its entries answer. That is enough to tell whether the service is settled. The
 * decider then asks the costly questions that are still open, such as whether another node fits.
 * No column is evaluated unless a remaining rule depends on it. Pure.
 */
#ifndef BLX_PLAN_SERVICE_SITUATION_H
#define BLX_PLAN_SERVICE_SITUATION_H

#include "workload/leader/decide/scene/scene.h"

/* The first step. It sets the entry's rules and upkeep. It must read nothing for a rule that rests,
 * unless scene/queue.c wakes the service when that changes. The same holds for a service that has
 * never had a node, except after a recovery: thousands of these may wait for their turn. */
void blx__service_classify(const struct blx__scene *scene, struct blx__scene_service *service);

/* The second step. If the situation has a detail for a revocation, ret_detail gets it; otherwise it
 * is empty. */
const struct blx__service_rule *blx__service_rule_of(const struct blx__scene *scene,
	const struct blx__scene_service *service, char ret_detail[BLX__DETAIL_MAX]);

/* Returns whether the second step may find that action. */
static inline bool blx__service_may_need(
	const struct blx__scene *scene, const struct blx__scene_service *service, enum blx__act act)
{
	return blx__rule_sets_meet(service->rules, scene->rule_index.taking[act]);
}

static inline bool blx__service_has_upkeep(
	const struct blx__scene_service *service, enum blx__upkeep upkeep)
{
	return (service->upkeep >> upkeep & 1) != 0;
}

/* Returns whether the correction is due, and no step of this pass has changed the service. */
static inline bool blx__service_needs_upkeep(
	const struct blx__scene_service *service, enum blx__upkeep upkeep)
{
	return blx__service_has_upkeep(service, upkeep) && !service->notes->moved;
}

/* Returns whether a pass may skip the service. */
static inline bool blx__service_is_settled(const struct blx__scene_service *service)
{
	const struct blx__service_rule *rule = blx__rule_set_only(service->rules);

	return rule != NULL && rule->act == BLX__ACT_REST && service->upkeep == 0;
}

#endif
