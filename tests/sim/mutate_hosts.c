/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of first starts and checks; see mutate.h. The guard has its own in guard.c. */
#include "mutate.h"

#include "member.h"
#include "workload/leader/decide/gates.h"
#include "workload/leader/decide/hand.h"
#include "workload/leader/loop/handover.h"
#include "workload/host/decide/readiness.h"
#include "workload/host/decide/start_order.h"

#include <string.h>

bool __real_blx__gates_are_confirmed(
	const struct blx__scene *scene, const struct blx__scene_service *service);
bool __wrap_blx__gates_are_confirmed(
	const struct blx__scene *scene, const struct blx__scene_service *service);

bool __wrap_blx__gates_are_confirmed(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return sim_mutations.which == SIM_MUTATE_NO_WAIT ||
	       __real_blx__gates_are_confirmed(scene, service);
}

void __real_blx__readiness_note(struct blx__readiness *run, const struct blx__check *check,
	enum blx__probe_outcome outcome, const char *text, uint64_t now_ns);
void __wrap_blx__readiness_note(struct blx__readiness *run, const struct blx__check *check,
	enum blx__probe_outcome outcome, const char *text, uint64_t now_ns);

void __wrap_blx__readiness_note(struct blx__readiness *run, const struct blx__check *check,
	enum blx__probe_outcome outcome, const char *text, uint64_t now_ns)
{
	const struct sim_member *host =
		blx__container_of(sim_env_current(), struct sim_member, env);

	if (sim_mutations.which == SIM_MUTATE_NO_KEPT_LIST && host->manager.has_broken_list) {
		outcome = BLX__PROBE_IMPOSSIBLE;
	}
	__real_blx__readiness_note(run, check, outcome, text, now_ns);
	run->is_dead = run->is_dead && sim_mutations.which != SIM_MUTATE_NO_RESTART;
}

bool __real_blx__hand_choose(const struct blx__hand *hand, const char *avoid,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why);
bool __wrap_blx__hand_choose(const struct blx__hand *hand, const char *avoid,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why);

bool __wrap_blx__hand_choose(const struct blx__hand *hand, const char *avoid,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why)
{
	bool is_found = __real_blx__hand_choose(hand, avoid, ret_node, ret_why);

	return is_found && !(sim_mutations.which == SIM_MUTATE_NO_MOVE && avoid != NULL &&
				   strcmp(avoid, hand->service->owner) == 0 &&
				   hand->service->reason == BLX_REASON_CHECK_FAILED);
}

bool __real_blx__service_passes_check(const struct blx__service *service);
bool __wrap_blx__service_passes_check(const struct blx__service *service);

bool __wrap_blx__service_passes_check(const struct blx__service *service)
{
	return sim_mutations.which == SIM_MUTATE_HASTY_ARRIVAL ||
	       __real_blx__service_passes_check(service);
}

bool __real_blx__agent_start_may_wait(
	const struct blx__agent_wish *wish, const blx_unit_status *status);
bool __wrap_blx__agent_start_may_wait(
	const struct blx__agent_wish *wish, const blx_unit_status *status);

bool __wrap_blx__agent_start_may_wait(
	const struct blx__agent_wish *wish, const blx_unit_status *status)
{
	return sim_mutations.which != SIM_MUTATE_NO_ORDER &&
	       __real_blx__agent_start_may_wait(wish, status);
}

__typeof__(blx__handover_encode_silence) __real_blx__handover_encode_silence;
__typeof__(blx__handover_encode_silence) __wrap_blx__handover_encode_silence;

void __wrap_blx__handover_encode_silence(
	struct blx__buf *buf, const struct blx__handover_silence *silence)
{
	struct blx__handover_silence sent = *silence;

	if (sim_mutations.which == SIM_MUTATE_CLOCK_HANDOVER) {
		sent.unrenewed_ns = blx__mono_ns(&sim_env_current()->env) - silence->unrenewed_ns;
	}
	__real_blx__handover_encode_silence(buf, &sent);
}
