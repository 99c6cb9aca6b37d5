/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of first starts and checks; see mutate.h. The guard has its own in guard.c. */
#include "mutate.h"

#include "migration/scheduler/gates.h"
#include "migration/scheduler/readiness.h"

bool __real_blx__gates_are_confirmed(
	struct blx__scene *scene, const struct blx__scene_service *service);
bool __wrap_blx__gates_are_confirmed(
	struct blx__scene *scene, const struct blx__scene_service *service);

bool __wrap_blx__gates_are_confirmed(
	struct blx__scene *scene, const struct blx__scene_service *service)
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
	__real_blx__readiness_note(run, check, outcome, text, now_ns);
	run->is_dead = run->is_dead && sim_mutations.which != SIM_MUTATE_NO_RESTART;
}
