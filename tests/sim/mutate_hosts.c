/* SPDX-License-Identifier: Apache-2.0 */
/* The planted fault of first starts; see mutate.h. Those of the guard are in guard.c. */
#include "mutate.h"

#include "migration/scheduler/gates.h"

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
