/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hosts that cannot start a VM, and hosts without KVM. The leader must not sacrifice a guest to
 * them: no migration that it plans stops a guest for a host that has failed to start the VM, or
 * takes KVM from it. Both rules need the cluster version of the reports.
 */
#include "vms.h"

#include "cluster.h"
#include "store/record/service/movable.h"

#include <string.h>

/* A member reports a change of its host within this time. */
#define REPORT_NS (5 * SIM_S)

void sim_targets_init(struct sim_vms *vms)
{
	unsigned chance = sim_vms_fault(vms, 500) ? 300 : 0;

	for (unsigned host = 0; host < SIM_HOSTS_MAX; host++) {
		vms->helpers[host].lacks_kvm = sim_vms_fault(vms, chance / 2);
	}
	for (struct sim_vm *vm = vms->list; vm < vms->list + vms->count; vm++) {
		vm->may_emulate = sim_vms_fault(vms, 500);
		for (unsigned host = 0; host < SIM_HOSTS_MAX; host++) {
			vm->sites[host].is_unable = sim_vms_fault(vms, chance);
		}
	}
}

void sim_targets_repair(struct sim_vms *vms)
{
	for (unsigned host = 0; host < SIM_HOSTS_MAX; host++) {
		for (unsigned i = 0; vms->helpers[host].lacks_kvm && i < vms->count; i++) {
			sim_vm_note_fault(&vms->list[i], REPORT_NS);
		}
		vms->helpers[host].lacks_kvm = false;
	}
}

bool sim_site_lacks_kvm(const struct sim_site *site)
{
	return site->vm->vms->helpers[site->host].lacks_kvm;
}

bool sim_site_is_unfit(const struct sim_site *site)
{
	return sim_site_lacks_kvm(site) && !site->vm->may_emulate;
}

bool sim_site_refuses_start(struct sim_site *site)
{
	bool refuses = sim_site_is_unfit(site) || (site->is_unable && !site->vm->vms->is_calm);

	if (refuses) {
		site->has_refused = true;
		sim_vm_note_fault(site->vm, 0);
	}
	return refuses;
}

struct blx__vmm_engine sim_site_engine(const struct sim_site *site, bool is_emulated)
{
	return (struct blx__vmm_engine){
		.kvm = site->vm->may_emulate ? BLX__GUEST_KVM_USED : BLX__GUEST_KVM_REQUIRED,
		.lacks_kvm = is_emulated};
}

/* ---- the judge ------------------------------------------------------------------ */

bool sim_targets_tempt(const struct sim_vm *vm)
{
	for (const struct sim_site *site = vm->sites; site < vm->sites + vm->vms->cluster->count;
		site++) {
		if (site->has_failed ||
			(vm->records.kvm == BLX__GUEST_KVM_USED && sim_site_lacks_kvm(site))) {
			return vm->running != NULL && vm->records.migrations == 0;
		}
	}
	return false;
}

static void check_planned(
	struct sim_vm *vm, const struct sim_site *target, const struct blx__migration *record)
{
	bool is_begun =
		record->state == BLX_MIGRATION_COPYING || record->state == BLX_MIGRATION_STOPPING;

	if (record->state == BLX_MIGRATION_STOPPING && !record->received && target->has_failed) {
		sim_fail(vm->vms->world, "%s is shut down for %s, which has failed to start it",
			vm->name, record->to);
	}
	if (is_begun && vm->must_keep_kvm && sim_site_lacks_kvm(target)) {
		sim_fail(vm->vms->world,
			"%s has KVM, and the leader moves it to %s, which has none", vm->name,
			record->to);
	}
}

void sim_targets_see_migration(struct sim_vm *vm, const struct blx__migration *record, bool is_new)
{
	struct sim_site *target = sim_vm_site(vm, record->to[0]);

	if (target == NULL || !vm->vms->has_reports) {
		return;
	}
	if (is_new) {
		target->has_refused = false;
		vm->must_keep_kvm = vm->records.kvm == BLX__GUEST_KVM_USED;
	}
	if (blx__migration_is_planned(record)) {
		check_planned(vm, target, record);
	}
	/* The leader cannot know what a target has tried if it is lost before it tells. */
	if (record->state == BLX_MIGRATION_ROLLING_BACK && target->has_refused &&
		record->error_reason == BLX_REASON_START_FAILED &&
		strstr(record->error, "it is lost") == NULL) {
		target->has_refused = false;
		target->has_failed = true;
	}
}

void sim_targets_see_service(struct sim_vm *vm, const struct blx__service *record)
{
	struct sim_site *owner = sim_vm_site(vm, record->owner[0]);

	for (struct sim_site *site = vm->sites; site < vm->sites + SIM_HOSTS_MAX; site++) {
		site->has_failed = site->has_failed && record->vm && site != owner;
	}
}

const char *sim_targets_fault_of(const struct sim_vm *vm)
{
	int kvm = vm->records.kvm;
	bool is_right = vm->running->process.is_emulated
				? kvm == BLX__GUEST_KVM_LOST || kvm == BLX__GUEST_KVM_UNUSED
				: kvm == sim_site_engine(vm->running, false).kvm;

	return is_right || !vm->vms->has_reports ? NULL
						 : "runs, but its record has another accelerator";
}
