/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of VMs; see mutate.h. */
#include "mutate.h"

#include "cluster.h"
#include "vm/host/vm_job.h"
#include "workload/leader/decide/deciders.h"
#include "vms.h"

#include <stdio.h>
#include <string.h>

bool __real_blx__scene_is_clear(
	const struct blx__scene *scene, const struct blx__scene_service *service);
bool __wrap_blx__scene_is_clear(
	const struct blx__scene *scene, const struct blx__scene_service *service);

static bool has_paused_copy(const char *name)
{
	const struct sim_vm *vm = sim_vms_find(sim_taps_cluster()->vms, name);
	bool has = false;

	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		has = has || vm->sites[i].process.state == SIM_PROCESS_RECEIVED;
	}
	return has;
}

bool __wrap_blx__scene_is_clear(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	if (sim_mutations.which == SIM_MUTATE_LATE_HANDOVER && has_paused_copy(service->name)) {
		return false;
	}
	return (sim_mutations.which == SIM_MUTATE_EARLY_START && service->owner[0] == '\0' &&
		       service->wanted == BLX_SERVICE_RUNNING) ||
	       __real_blx__scene_is_clear(scene, service);
}

__typeof__(blx__scene_is_fenced) __real_blx__scene_is_fenced;
__typeof__(blx__scene_is_fenced) __wrap_blx__scene_is_fenced;

bool __wrap_blx__scene_is_fenced(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node)
{
	return !(sim_mutations.which == SIM_MUTATE_NO_FAILOVER && service->vm) &&
	       __real_blx__scene_is_fenced(scene, service, node);
}

__typeof__(blx__hand_note_failure) __real_blx__hand_note_failure;
__typeof__(blx__hand_note_failure) __wrap_blx__hand_note_failure;

bool __wrap_blx__hand_note_failure(struct blx__hand *hand, const char *node, const char *detail)
{
	return sim_mutations.which != SIM_MUTATE_FORGET_TARGET &&
	       __real_blx__hand_note_failure(hand, node, detail);
}

__typeof__(blx__vm_fit) __real_blx__vm_fit;
__typeof__(blx__vm_fit) __wrap_blx__vm_fit;

enum blx__vm_fit __wrap_blx__vm_fit(struct blx__vm_needs needs, struct blx__vm_support support)
{
	enum blx__vm_fit fit = __real_blx__vm_fit(needs, support);

	return sim_mutations.which == SIM_MUTATE_LOSE_KVM && fit == BLX__VM_LOSES_KVM ? BLX__VM_FITS
										      : fit;
}

void __real_blx__hand_put(
	struct blx__hand *hand, int kind, const char *name, const void *record, uint64_t revision);
void __wrap_blx__hand_put(
	struct blx__hand *hand, int kind, const char *name, const void *record, uint64_t revision);

void __wrap_blx__hand_put(
	struct blx__hand *hand, int kind, const char *name, const void *record, uint64_t revision)
{
	const struct blx__vm *vm = record;
	char key[2 * BLX_NAME_SIZE];
	struct blx__txn_line line = {.kind = BLX__TXN_DELETE, .key = (const uint8_t *)key};

	if (sim_mutations.which == SIM_MUTATE_HIDE_REBOOT && kind == BLX_RECORD_MIGRATION) {
		static struct blx__migration hidden;

		hidden = *(const struct blx__migration *)record;
		hidden.error_reason = hidden.error_reason == BLX_REASON_GUEST_LOST
					      ? BLX_REASON_NONE
					      : hidden.error_reason;
		record = &hidden;
	}
	__real_blx__hand_put(hand, kind, name, record, revision);
	if (sim_mutations.which == SIM_MUTATE_EARLY_FREE && kind == BLX_RECORD_VM &&
		vm->state == BLX_VM_STOPPING && vm->claims_count > 0) {
		line.key_len =
			(size_t)snprintf(key, sizeof key, ":claims%c%s", '\0', vm->claims[0]);
		(void)blx__txn_add(&hand->txn, &line);
	}
}

void __real_blx__plan_migrations(const struct blx__scene *scene, struct blx__moves *moves);
void __wrap_blx__plan_migrations(const struct blx__scene *scene, struct blx__moves *moves);

void __wrap_blx__plan_migrations(const struct blx__scene *scene, struct blx__moves *moves)
{
	size_t i;

	for (i = 0; sim_mutations.which == SIM_MUTATE_UNSENT && i < scene->migrations_count; i++) {
		struct blx__scene_migration *migration =
			scene->rolls[BLX__SCENE_MIGRATIONS].list[i];

		migration->record.sent = 1;
	}
	__real_blx__plan_migrations(scene, moves);
}

void __real_blx__agent_step(struct blx__agent_entry *entry, const struct blx__tree *tree);
void __wrap_blx__agent_step(struct blx__agent_entry *entry, const struct blx__tree *tree);

/* Each hold is followed by a step of each entry, which opens the gate again. */
void __wrap_blx__agent_step(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	if (sim_mutations.which == SIM_MUTATE_OPEN_GATE && entry->wish.sending) {
		struct sim_manager *manager = (struct sim_manager *)entry->agent->units;

		manager->list[sim_vm_units.number(entry->unit)].held = true;
	}
	__real_blx__agent_step(entry, tree);
}

static const struct sim_process *process_of(const struct blx__agent_entry *entry)
{
	const struct sim_helper *helper = (const struct sim_helper *)entry->agent->vmm;

	return &sim_vms_find(helper->vms, entry->service)->sites[helper->host].process;
}

__typeof__(blx__vm_job_create) __real_blx__vm_job_create;
__typeof__(blx__vm_job_create) __wrap_blx__vm_job_create;

/* The task BLX__VM_SURVEY succeeds and changes nothing. */
struct blx__vm_job *__wrap_blx__vm_job_create(
	struct blx__agent_entry *entry, const struct blx__tree *tree, enum blx__vm_task task)
{
	if (task == BLX__VM_WAKE && sim_mutations.which == SIM_MUTATE_NO_WAKE &&
		process_of(entry)->state == SIM_PROCESS_SENT) {
		task = BLX__VM_SURVEY;
	}
	if (task == BLX__VM_WAKE && sim_mutations.which == SIM_MUTATE_REBOOT_GUEST &&
		process_of(entry)->role == SIM_ROLE_NONE) {
		task = BLX__VM_RESTART;
	}
	return __real_blx__vm_job_create(entry, tree, task);
}

void __real_blx__vm_job_begin(struct blx__vm_job *job);
void __wrap_blx__vm_job_begin(struct blx__vm_job *job);

static void on_woken(struct blx__vmm_call *call, const blx_error *error)
{
}

void __wrap_blx__vm_job_begin(struct blx__vm_job *job)
{
	static struct blx__vmm_call wake = {.verb = BLX__VMM_WAKE, .done = on_woken};
	struct blx__vmm *vmm = job->entry->agent->vmm;

	if (sim_mutations.which == SIM_MUTATE_ANY_HASH) {
		job->vm.config_hash[0] = '\0';
	}
	if (sim_mutations.which == SIM_MUTATE_STALE_COPY && job->task == BLX__VM_STOP) {
		wake.name = job->entry->service;
		(void)vmm->ops->call(vmm, &wake, NULL);
	}
	__real_blx__vm_job_begin(job);
}
