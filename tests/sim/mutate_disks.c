/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of disks that go back; see mutate.h. */
#include "mutate.h"

#include "cluster/group/clone_v5.h"
#include "cluster/group/group.h"
#include "cluster/raft/guard_impl.h"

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

void __real_blx__clone_suspect(struct blx__group *system);
void __wrap_blx__clone_suspect(struct blx__group *system);

void __wrap_blx__clone_suspect(struct blx__group *system)
{
	if (sim_mutations.which != SIM_MUTATE_BLIND_CLONE) {
		__real_blx__clone_suspect(system);
	}
}
