/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The process of a hypervisor, as QEMU behaves. A copy continues whatever becomes of the helper and
 * the member. A target exits if its copy breaks off. A source lets its guest continue if the copy
 * fails, even if the target has everything and only its confirmation was lost.
 */
#include "vms.h"

#include "core/base/assert.h"

static struct sim_vms *vms_of(const struct sim_site *site)
{
	return site->vm->vms;
}

static void end_after(struct sim_site *site, uint64_t delay_ns)
{
	if (!sim_event_pending(&site->end)) {
		sim_event_after(vms_of(site)->world, &site->end, delay_ns);
	}
}

/* Crashes gather right after each change, where the windows of the protocol are. */
static void set_state(struct sim_site *site, enum sim_process_state state, const char *what)
{
	struct sim_vms *vms = vms_of(site);

	sim_site_note_change(site);
	if (site->vm->running == site) {
		site->vm->running = NULL;
		site->vm->ended_ns = vms->world->now_ns;
	}
	site->process.state = state;
	site->unit->has_process = state == SIM_PROCESS_RUNNING;
	site->unit->began_ns = vms->world->now_ns;
	sim_site_note_change(site);
	sim_site_tell(site, what);
	sim_site_expose(site);
	if (state == SIM_PROCESS_RUNNING) {
		site->vm->running = site;
		site->process.version = site->disk = ++site->vm->version;
	}
	if (state != SIM_PROCESS_NONE &&
		sim_vms_fault(vms, site->is_broken ? 900 : vms->crash_chance)) {
		uint64_t delay_ns = sim_vms_ms(vms, 1, 1000);

		site->vm->sent_boot = 0;
		sim_vm_note_fault(site->vm, delay_ns);
		end_after(site, delay_ns);
	}
}

/* ---- copies --------------------------------------------------------------------- */

static bool target_is(const struct sim_process *source, enum sim_process_state state)
{
	return source->target->process.pid == source->target_pid &&
	       source->target->process.state == state;
}

static void break_copy(struct sim_site *site)
{
	struct sim_process *process = &site->process;

	if (process->target != NULL && target_is(process, SIM_PROCESS_INCOMING)) {
		end_after(process->target, sim_vms_ms(vms_of(site), 1, 100));
	}
	process->target = NULL;
	sim_event_cancel(vms_of(site)->world, &site->copy);
}

void sim_process_recall(struct sim_site *site)
{
	break_copy(site);
	if (site->process.state != SIM_PROCESS_RUNNING) {
		sim_process_resume(site);
	}
}

static void switch_over(struct sim_site *site)
{
	const struct sim_process *source = &site->process;
	struct sim_site *target = source->target;
	bool is_doomed = sim_event_pending(&target->end) || target->phase == SIM_SITE_STOPPING ||
			 site->vm->records.restart > site->vm->records.restarted;

	site->vm->sent_boot = is_doomed ? 0 : source->boot;
	target->process.version = source->version;
	target->process.boot = source->boot;
	target->process.addresses = source->addresses;
	target->process.is_deaf = source->is_deaf;
	if (source->mirrors) {
		target->disk = site->disk;
	}
	set_state(site, SIM_PROCESS_SWITCHING, "has paused its guest");
	set_state(target, SIM_PROCESS_RECEIVED, "has received its guest");
	sim_event_after(vms_of(site)->world, &site->copy, sim_vms_ms(vms_of(site), 1, 100));
}

static void on_copy(struct sim_event *event)
{
	struct sim_site *site = event->data;
	struct sim_process *process = &site->process;
	struct sim_vms *vms = vms_of(site);
	bool is_switching = process->state == SIM_PROCESS_SWITCHING;

	if (sim_site_fault(site, is_switching ? 100 : vms->failure_chance) ||
		!target_is(process, is_switching ? SIM_PROCESS_RECEIVED : SIM_PROCESS_INCOMING) ||
		process->target->process.hash != process->hash ||
		process->target->process.is_emulated != process->is_emulated) {
		sim_site_tell(site, "fails to send its guest");
		sim_process_recall(site);
	} else if (is_switching) {
		process->target = NULL;
		vms->counters.sent++;
		set_state(site, SIM_PROCESS_SENT, "has sent its guest");
	} else {
		switch_over(site);
	}
}

void sim_process_send(struct sim_site *site, struct sim_site *target, uint32_t pid, bool mirrors)
{
	struct sim_process *process = &site->process;

	PRE(process->state == SIM_PROCESS_RUNNING);
	PRE(process->target == NULL);

	process->target = target;
	process->target_pid = pid;
	site->vm->moved_boot = process->boot;
	process->mirrors = mirrors;
	if (mirrors && target_is(process, SIM_PROCESS_INCOMING)) {
		target->disk = 0;
	}
	sim_site_tell(site, "begins to send its guest");
	sim_event_after(vms_of(site)->world, &site->copy, sim_vms_ms(vms_of(site), 5, 1500));
}

/* ---- its life ------------------------------------------------------------------- */

void sim_process_spawn(struct sim_site *site)
{
	struct sim_vms *vms = vms_of(site);

	PRE(site->process.state == SIM_PROCESS_NONE);

	site->process = (struct sim_process){
		.pid = ++vms->pids, .hash = site->hash, .is_emulated = sim_site_lacks_kvm(site)};
	if (site->unit->env_incoming) {
		set_state(site, SIM_PROCESS_INCOMING, "waits for a guest");
		return;
	}
	site->process.epoch = site->unit->env_epoch;
	site->process.boot = ++site->vm->boots;
	site->process.addresses = site->prepared;
	site->process.is_deaf = sim_vms_fault(vms, 200);
	vms->counters.boots++;
	sim_vm_check_boot(site);
	set_state(site, SIM_PROCESS_RUNNING, "boots");
}

void sim_process_resume(struct sim_site *site)
{
	sim_vm_check_resume(site);
	set_state(site, SIM_PROCESS_RUNNING, "continues");
}

void sim_process_ask_to_shut_down(struct sim_site *site)
{
	if (site->process.state == SIM_PROCESS_RUNNING && !site->process.is_deaf) {
		end_after(site, sim_vms_ms(vms_of(site), 1, 200));
	}
}

void sim_process_exit(struct sim_site *site)
{
	enum sim_process_state state = site->process.state;

	if (state != SIM_PROCESS_NONE) {
		break_copy(site);
		sim_event_cancel(vms_of(site)->world, &site->end);
		set_state(site, SIM_PROCESS_NONE, "has no process any more");
		site->process = (struct sim_process){.state = SIM_PROCESS_NONE};
		sim_vm_unit_on_exit(
			site, state != SIM_PROCESS_INCOMING && state != SIM_PROCESS_RECEIVED);
	}
}

void sim_process_crash(struct sim_site *site)
{
	if (site->process.state != SIM_PROCESS_NONE) {
		site->vm->sent_boot = 0;
		sim_process_exit(site);
	}
}

static void on_end(struct sim_event *event)
{
	sim_process_crash(event->data);
}

void sim_process_init(struct sim_site *site)
{
	sim_event_init(&site->end, on_end, site);
	sim_event_init(&site->copy, on_copy, site);
}
