/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of disks that go back or are cloned; see mutate.h. */
#include "mutate.h"

#include "cluster/group/group.h"
#include "cluster/raft/guard_impl.h"
#include "workload/host/run/boot.h"
#include "workload/leader/decide/boot.h"

void __real_blx__guard_diverge(struct blx__guard *guard, const char *what);
void __wrap_blx__guard_diverge(struct blx__guard *guard, const char *what);

void __wrap_blx__guard_diverge(struct blx__guard *guard, const char *what)
{
	if (sim_mutations.which != SIM_MUTATE_SILENT_FORK) {
		__real_blx__guard_diverge(guard, what);
	}
}

void __real_blx__compare_tick(struct blx__group *group);
void __wrap_blx__compare_tick(struct blx__group *group);

void __wrap_blx__compare_tick(struct blx__group *group)
{
	if (sim_mutations.which != SIM_MUTATE_SILENT_FORK) {
		__real_blx__compare_tick(group);
	}
}

void __real_blx__rollback_on_link(struct blx__group *group, uint64_t id);
void __wrap_blx__rollback_on_link(struct blx__group *group, uint64_t id);

void __wrap_blx__rollback_on_link(struct blx__group *group, uint64_t id)
{
	if (sim_mutations.which != SIM_MUTATE_NO_RECEIPTS) {
		__real_blx__rollback_on_link(group, id);
	}
}

__typeof__(blx__boot_open) __real_blx__boot_open;
__typeof__(blx__boot_open) __wrap_blx__boot_open;

bool __wrap_blx__boot_open(
	struct blx__boot *boot, struct blx__env *env, const char *data_dir, bool has_units)
{
	boot->kernel = sim_mutations.which == SIM_MUTATE_ONE_BOOT ? 1 : boot->kernel;
	return __real_blx__boot_open(boot, env, data_dir, has_units);
}

__typeof__(blx__boot_is_fenced) __real_blx__boot_is_fenced;
__typeof__(blx__boot_is_fenced) __wrap_blx__boot_is_fenced;

bool __wrap_blx__boot_is_fenced(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return sim_mutations.which == SIM_MUTATE_BLIND_CLONE ||
	       __real_blx__boot_is_fenced(scene, node);
}
