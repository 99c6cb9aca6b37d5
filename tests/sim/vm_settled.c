/* SPDX-License-Identifier: Apache-2.0 */
/* What must hold of VMs some time after the faults have ended. */
#include "vms.h"

#include "cluster.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "core/base/format.h"
#include "operators.h"

#include <stdio.h>

bool sim_site_is_served(const struct sim_site *site, const struct sim_member *leader)
{
	const struct sim_member *member = &leader->cluster->members[site->host];

	return sim_member_is_up(member) && !member->ghost &&
	       blx__group_member_id(leader->node->group, member->name) != 0;
}

bool sim_vm_has_capacity_on(const struct sim_vm *vm, char node)
{
	const struct sim_vm_records *records = &vm->records;
	int64_t more = records->owner == node || records->reserved_on == node ? 0 : records->cpu;

	return (records->home == 0 || records->home == node) &&
	       sim_vms_cpu_on(vm->vms, node) + more <= vm->vms->cluster->plan->node_cpu;
}

static bool has_room(struct sim_vm *vm, const struct sim_member *leader)
{
	const struct sim_cluster *cluster = leader->cluster;
	unsigned host;

	for (host = 0; host < cluster->count; host++) {
		if (sim_site_is_served(&vm->sites[host], leader) &&
			sim_vm_has_capacity_on(vm, cluster->members[host].name[0])) {
			return true;
		}
	}
	return false;
}

/* Returns what is wrong with the VM; NULL: nothing. */
static const char *fault_of_vm(struct sim_vm *vm, const struct sim_member *leader)
{
	const struct sim_vm_records *records = &vm->records;
	/* A ghost that is still a member keeps the cluster version from rising. */
	bool has_reservations = blx__group_version(leader->node->group) >= BLX__FORMAT_HOST_REPORTS;

	if (records->reserved_on != (has_reservations ? records->owner : 0)) {
		return "has no reservation on its node, or has left one";
	}
	if (!records->is_wanted) {
		return records->is_active || records->owner != 0 ? "has not come to rest" : NULL;
	}
	if (records->owner == 0) {
		return !records->is_active || has_room(vm, leader) ? "has no node" : NULL;
	}
	if (vm->running != sim_vm_site(vm, records->owner)) {
		return "does not run on its node";
	}
	if (records->state != BLX_VM_RUNNING || records->host_node != records->owner) {
		return "runs, but its record does not say so";
	}
	sim_vm_check_not_lost(vm);
	if (vm->running->process.boot <= vm->old_boot) {
		return "was not restarted";
	}
	if (vm->running->process.target != NULL) {
		return "still sends its guest";
	}
	return vm->running->unit->env_incoming || !sim_unit_may_run(vm->running->unit)
		       ? "would not boot again after a crash"
		       : sim_targets_fault_of(vm);
}

static const char *fault_of_site(const struct sim_site *site, const struct sim_member *leader)
{
	if (site == site->vm->running && site->vm->records.owner != 0) {
		return NULL;
	}
	if (site->phase != SIM_SITE_DOWN) {
		return "has left a unit";
	}
	return site->has_tap && sim_site_is_served(site, leader) ? "has left a tap" : NULL;
}

static bool claims_are_used(const struct sim_vms *vms, char *ret_why, size_t size)
{
	unsigned value;
	unsigned kind;

	for (kind = 0; kind < SIM_KINDS; kind++) {
		for (value = 0; value < SIM_VALUES_MAX; value++) {
			const struct sim_vm *vm = vms->claims[kind][value];

			if (vm != NULL && vm->records.addresses.of[kind] != value) {
				(void)snprintf(ret_why, size, "%s has left a claim", vm->name);
				return false;
			}
		}
	}
	return true;
}

bool sim_vms_settled(
	struct sim_vms *vms, const struct sim_member *leader, char *ret_why, size_t size)
{
	static const char *const dirs[] = {":migrations", NULL};
	unsigned host;
	unsigned i;

	for (i = 0; i < vms->count; i++) {
		struct sim_vm *vm = &vms->list[i];
		const char *fault = fault_of_vm(vm, leader);

		if (fault != NULL) {
			(void)snprintf(ret_why, size, "%s %s", vm->name, fault);
			return false;
		}
		for (host = 0; host < vms->cluster->count; host++) {
			fault = fault_of_site(&vm->sites[host], leader);
			if (fault != NULL) {
				(void)snprintf(ret_why, size, "%s %s on %c", vm->name, fault,
					(char)('A' + host));
				return false;
			}
		}
	}
	return sim_dirs_are_empty(leader, dirs, ret_why, size) &&
	       claims_are_used(vms, ret_why, size);
}

bool sim_vms_gone(const struct sim_member *leader, char *ret_why, size_t size)
{
	static const char *const dirs[] = {
		":vms", ":services", ":placement", ":claims", ":reservations", NULL};

	return sim_dirs_are_empty(leader, dirs, ret_why, size);
}
