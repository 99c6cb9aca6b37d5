/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of docs/models/stay.pml; see mutate.h. Those of the note are in guard.c. */
#include "mutate.h"

#include "workload/leader/decide/stay.h"
#include "workload/host/decide/stay_host.h"
#include "store/record/service/waiver.h"
#include "store/record/table/owned.h"

bool __real_blx__stay_awaits_host(const struct blx__scene_service *service);
bool __wrap_blx__stay_awaits_host(const struct blx__scene_service *service);

bool __wrap_blx__stay_awaits_host(const struct blx__scene_service *service)
{
	return sim_mutations.which != SIM_MUTATE_NO_WAIVER && __real_blx__stay_awaits_host(service);
}

static bool drops_waiver(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	BLX__CLEANUP_RECORD struct blx__service *record = NULL;

	return sim_mutations.which == SIM_MUTATE_DROP_WAIVER &&
	       blx__waiver_is_granted(service->waiver) &&
	       blx__record_create(blx__record_of(BLX_RECORD_SERVICE),
		       blx__tree_child(scene->tree, ":services", service->name), &record) == 0 &&
	       !blx__waiver_is_asked(record);
}

__typeof__(blx__stay_state_of) __real_blx__stay_state_of, __wrap_blx__stay_state_of;

enum blx__stay_state __wrap_blx__stay_state_of(const struct blx__scene *scene,
	const struct blx__scene_service *service, const struct blx__scene_node *owner)
{
	if (sim_mutations.which == SIM_MUTATE_NO_MAINTENANCE) {
		((struct blx__scene_service *)service)->is_suspended = false;
	}
	return drops_waiver(scene, service) ? BLX__STAY_IS_OUTDATED
					    : __real_blx__stay_state_of(scene, service, owner);
}

__typeof__(blx__plan_stay) __real_blx__plan_stay, __wrap_blx__plan_stay;

void __wrap_blx__plan_stay(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	struct blx__hand hand;

	if (!drops_waiver(scene, service)) {
		__real_blx__plan_stay(scene, service, moves);
	} else if (blx__hand_begin(&hand, scene, service->name)) {
		hand.service->waiver = BLX_WAIVER_NONE;
		hand.forgets_host = true; /* or an assertion finds it before the judges */
		blx__hand_end(&hand, moves, NULL);
	}
}

void __real_blx__agent_wish_of(const struct blx__service *service, struct blx__host_id host,
	struct blx__agent_wish *ret_wish);
void __wrap_blx__agent_wish_of(const struct blx__service *service, struct blx__host_id host,
	struct blx__agent_wish *ret_wish);

/* The leader grants a waiver within one commit, so this host also ignores its end. */
void __wrap_blx__agent_wish_of(const struct blx__service *service, struct blx__host_id host,
	struct blx__agent_wish *ret_wish)
{
	__real_blx__agent_wish_of(service, host, ret_wish);
	if (sim_mutations.which == SIM_MUTATE_NO_MAINTENANCE) {
		ret_wish->is_suspended = false;
	}
	if (sim_mutations.which == SIM_MUTATE_SELF_WAIVER) {
		ret_wish->stays = ret_wish->here && !ret_wish->shared;
	}
}

int __real_blx__stay_waiver_of(const struct blx__poll *poll);
int __wrap_blx__stay_waiver_of(const struct blx__poll *poll);

int __wrap_blx__stay_waiver_of(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	return sim_mutations.which == SIM_MUTATE_EARLY_RETURN &&
			       blx__host_lease_has_come(poll->view->lease) && wish->owned &&
			       !wish->stays && blx__waiver_is_granted(wish->waiver)
		       ? BLX_WAIVER_NONE
		       : __real_blx__stay_waiver_of(poll);
}

bool __real_blx__stay_keeps_unit(const struct blx__poll *poll);
bool __wrap_blx__stay_keeps_unit(const struct blx__poll *poll);

bool __wrap_blx__stay_keeps_unit(const struct blx__poll *poll)
{
	return sim_mutations.which != SIM_MUTATE_NO_STAY && __real_blx__stay_keeps_unit(poll);
}
