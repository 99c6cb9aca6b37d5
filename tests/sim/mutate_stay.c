/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of docs/models/stay.pml; see mutate.h. Those of the note are in guard.c. */
#include "mutate.h"

#include "workload/leader/decide/stay.h"
#include "workload/host/decide/stay_host.h"
#include "store/record/service/waiver.h"

bool __real_blx__stay_awaits_host(const struct blx__scene_service *service);
bool __wrap_blx__stay_awaits_host(const struct blx__scene_service *service);

bool __wrap_blx__stay_awaits_host(const struct blx__scene_service *service)
{
	return sim_mutations.which != SIM_MUTATE_NO_WAIVER && __real_blx__stay_awaits_host(service);
}

__typeof__(blx__stay_is_settled) __real_blx__stay_is_settled, __wrap_blx__stay_is_settled;

/* The fault below acts on a service that a pass would skip. */
bool __wrap_blx__stay_is_settled(const struct blx__scene_service *service)
{
	return sim_mutations.which != SIM_MUTATE_DROP_WAIVER &&
	       __real_blx__stay_is_settled(service);
}

bool __real_blx__plan_stay(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves);
bool __wrap_blx__plan_stay(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves);

bool __wrap_blx__plan_stay(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	struct blx__hand hand;

	if (sim_mutations.which == SIM_MUTATE_DROP_WAIVER &&
		blx__waiver_is_granted(service->waiver) &&
		blx__hand_begin(&hand, scene, service->name)) {
		if (!blx__waiver_is_asked(hand.service)) {
			hand.service->waiver = BLX_WAIVER_NONE;
			hand.forgets_host = true; /* or an assertion finds it before the judges */
			blx__hand_end(&hand, moves, NULL);
			return true;
		}
		blx__hand_drop(&hand);
	}
	if (sim_mutations.which == SIM_MUTATE_NO_MAINTENANCE) {
		((struct blx__scene_service *)service)->is_suspended = false;
	}
	return __real_blx__plan_stay(scene, service, moves);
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
