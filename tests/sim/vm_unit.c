/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The unit microvm@NAME.service. It has Restart=always and a start limit, and each of its starts
 * passes the gate. The process reads its environment a moment after that. As in microvm.nix, the
 * tap comes up before the gate, and only a stop takes it down.
 */
#include "vms.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <string.h>

#define PREFIX "microvm@v"

static struct sim_vms *vms_of(const struct sim_unit *unit)
{
	return unit->manager->copies->data;
}

static struct sim_site *site_of(const struct sim_unit *unit)
{
	return &vms_of(unit)->list[unit->number].sites[unit->manager->env->host.number];
}

/* delay_ns 0: the phase does not end by itself. */
static void enter(struct sim_unit *unit, enum sim_site_phase phase, uint64_t delay_ns)
{
	static const int actives[] = {[SIM_SITE_DOWN] = BLX_UNIT_INACTIVE,
		[SIM_SITE_ADMITTED] = BLX_UNIT_ACTIVATING,
		[SIM_SITE_STARTING] = BLX_UNIT_ACTIVATING,
		[SIM_SITE_UP] = BLX_UNIT_ACTIVE,
		[SIM_SITE_STOPPING] = BLX_UNIT_DEACTIVATING,
		[SIM_SITE_WAITING] = BLX_UNIT_ACTIVATING};

	sim_site_note_change(site_of(unit));
	site_of(unit)->phase = phase;
	unit->active = actives[phase];
	unit->parts.is_vacant = phase == SIM_SITE_WAITING ||
				(phase == SIM_SITE_STOPPING && site_of(unit)->process.pid == 0);
	sim_parts_let_go(unit);
	sim_site_note_change(site_of(unit));
	sim_event_cancel(vms_of(unit)->world, &unit->next);
	if (delay_ns != 0) {
		sim_event_after(vms_of(unit)->world, &unit->next, delay_ns);
	}
	sim_unit_tell_soon(unit);
}

static void describe(const struct sim_unit *unit, blx_unit_status *status)
{
	const struct sim_site *site = site_of(unit);

	status->load = BLX_UNIT_LOADED;
	status->main_pid = site->process.pid;
	status->restarts = site->restarts;
	status->job = site->phase == SIM_SITE_WAITING
			      ? unit->waits != NULL
			      : site->phase != SIM_SITE_DOWN && site->phase != SIM_SITE_UP;
	if (site->phase == SIM_SITE_WAITING) {
		(void)strcpy(status->sub, "auto-restart");
	}
	if (site->phase == SIM_SITE_DOWN && unit->parts.has_note &&
		status->active != BLX_UNIT_LOST && !sim_unit_may_run(site->unit)) {
		status->active = BLX_UNIT_DEACTIVATING;
	}
}

/* ---- starting ------------------------------------------------------------------- */

static void refuse(struct sim_unit *unit, int code, const char *why)
{
	sim_site_tell(site_of(unit), why);
	enter(unit, SIM_SITE_DOWN, 0);
	sim_unit_settle(unit, code);
}

static void begin_start(struct sim_unit *unit)
{
	struct sim_site *site = site_of(unit);

	site->has_tap = true;
	site->is_ordered = unit->waits != NULL;
	if (++site->starts > SIM_START_LIMIT) {
		vms_of(unit)->counters.limited++;
		refuse(unit, BLX_EFAILED, "has reached its start limit");
		unit->active = BLX_UNIT_HAS_FAILED;
	} else if (site->hash == 0) {
		refuse(unit, BLX_EFAILED, "has no runner");
	} else if (!sim_unit_may_start(unit) || unit->parts.is_closed) {
		unit->manager->copies->denied++;
		refuse(unit, BLX_ESKIPPED, "is denied by the gate");
	} else {
		unit->manager->copies->starts++;
		enter(unit, SIM_SITE_ADMITTED, sim_vms_ms(vms_of(unit), 1, SIM_SPAWN_MS));
		sim_unit_note_admitted(unit);
	}
}

static void wait_for_restart(struct sim_unit *unit)
{
	sim_unit_settle(unit, BLX_EFAILED);
	enter(unit, SIM_SITE_WAITING, vms_of(unit)->restart_ns);
}

static void spawn(struct sim_unit *unit)
{
	struct sim_site *site = site_of(unit);
	struct sim_vms *vms = vms_of(unit);

	if (sim_unit_is_frozen(unit) || site->hash == 0 || sim_site_refuses_start(site) ||
		(site->vm->records.home != 0 && !site->has_disk) ||
		sim_site_fault(site, vms->failure_chance)) {
		sim_site_tell(site, "fails to start");
		wait_for_restart(unit);
		return;
	}
	enter(unit, SIM_SITE_STARTING, sim_vms_ms(vms, 1, 300));
	sim_process_spawn(site);
}

/* ---- stopping ------------------------------------------------------------------- */

/* systemd asks the guest to shut down, and ends the process after one or two timeouts. */
static void begin_stop(struct sim_unit *unit)
{
	struct sim_site *site = site_of(unit);
	uint64_t ns = sim_between(&vms_of(unit)->rng, 1, 2) * unit->stop_ns;

	sim_unit_settle(unit, BLX_ECANCELED);
	unit->again = false;
	if (site->phase != SIM_SITE_STOPPING) {
		uint64_t own_ns =
			site->process.pid != 0 ? sim_manager_by_clock(unit->manager, ns) : SIM_MS;
		uint64_t stop_ns = sim_jobs_stop_ns(unit->manager, own_ns);

		if (stop_ns > own_ns) {
			sim_vm_note_fault(site->vm, stop_ns);
		}
		sim_site_tell(site, "is stopped by systemd");
		enter(unit, SIM_SITE_STOPPING, stop_ns);
		sim_process_ask_to_shut_down(site);
	}
}

static void end_stop(struct sim_unit *unit)
{
	site_of(unit)->has_tap = false;
	enter(unit, SIM_SITE_DOWN, 0);
	if (unit->again) {
		unit->again = false;
		begin_start(unit);
	} else {
		sim_unit_settle(unit, 0);
	}
}

void sim_vm_unit_on_exit(struct sim_site *site, bool has_written)
{
	if (has_written && site->phase != SIM_SITE_DOWN && site->vm->records.home == 0) {
		sim_parts_see_guest_end(site->unit);
	}
	if (sim_parts_linger(site->unit) && !sim_guard_is_ending(site->unit->manager)) {
		sim_vm_note_fault(site->vm, SIM_LINGER_MS * SIM_MS);
	}
	if (site->phase == SIM_SITE_STOPPING) {
		enter(site->unit, SIM_SITE_STOPPING, SIM_MS);
	} else if (site->phase != SIM_SITE_DOWN) {
		wait_for_restart(site->unit);
	}
}

static void on_next(struct sim_event *event)
{
	struct sim_unit *unit = event->data;
	struct sim_site *site = site_of(unit);

	if (!sim_jobs_may_run(unit->manager, event)) {
		return;
	}
	if (site->phase == SIM_SITE_ADMITTED) {
		spawn(unit);
	} else if (site->phase == SIM_SITE_STARTING) {
		enter(unit, SIM_SITE_UP, 0);
		sim_unit_settle(unit, 0);
	} else if (site->phase == SIM_SITE_WAITING) {
		site->restarts++;
		begin_start(unit);
	} else if (site->process.pid != 0) {
		sim_process_exit(site);
	} else {
		end_stop(unit);
	}
}

/* ---- calls ---------------------------------------------------------------------- */

static void perform_start(struct sim_unit *unit, struct sim_message *message)
{
	struct sim_site *site = site_of(unit);

	PRE(message->exclusive);

	unit->stop_ns = message->stop_ns;
	unit->given_epoch = message->epoch;
	site->starts = 0; /* each start resets a failed unit first */
	sim_parts_note_disks(unit, message);
	if (site->phase == SIM_SITE_UP && message->verb == BLX_UNIT_START) {
		/* A gate that is a unit of its own is asked even then. */
		sim_message_reply(message, sim_unit_may_run(unit) ? 0 : BLX_ESKIPPED);
		return;
	}
	sim_unit_settle(unit, BLX_ECANCELED);
	if (site->phase == SIM_SITE_STOPPING ||
		(site->phase != SIM_SITE_DOWN && message->verb == BLX_UNIT_RESTART)) {
		begin_stop(unit);
		unit->again = true;
	}
	unit->waits = message;
	if (site->phase == SIM_SITE_DOWN) {
		site->restarts = 0;
		begin_start(unit);
	}
}

static void close_note(struct sim_unit *unit)
{
	if (unit->parts.has_note) {
		sim_parts_lower(unit);
	}
}

/* A kill is only a signal, so systemd restarts the unit after it. */
static void perform(struct sim_unit *unit, struct sim_message *message)
{
	struct sim_site *site = site_of(unit);

	if (message->verb == BLX_UNIT_KILL || message->verb == BLX_UNIT_STOP) {
		close_note(unit);
	}
	if (message->verb == BLX_UNIT_KILL) {
		sim_process_exit(site);
		sim_message_reply(message, 0);
	} else if (message->verb != BLX_UNIT_STOP) {
		perform_start(unit, message);
	} else if (site->phase == SIM_SITE_DOWN) {
		site->has_tap = false;
		sim_message_reply(message, 0);
	} else {
		begin_stop(unit);
		unit->waits = message;
	}
}

/* ---- what happens without a call ------------------------------------------------ */

static bool stop_unasked(struct sim_unit *unit)
{
	struct sim_site *site = site_of(unit);

	if (site->phase == SIM_SITE_DOWN || site->phase == SIM_SITE_STOPPING) {
		return false;
	}
	site->vm->sent_boot = 0;
	begin_stop(unit);
	return true;
}

static void allowed(struct sim_unit *unit)
{
	sim_vm_check_gate(site_of(unit));
}

static void expire(struct sim_unit *unit)
{
	close_note(unit);
	sim_unit_note_stop(unit, 0);
	unit->manager->copies->guarded += stop_unasked(unit);
}

static void shut_down(struct sim_unit *unit)
{
	close_note(unit);
	if (!stop_unasked(unit) && unit->again) {
		unit->again = false;
		sim_unit_settle(unit, BLX_ECANCELED);
	}
}

static bool kill_process(struct sim_unit *unit)
{
	bool has_process = site_of(unit)->process.pid != 0;

	sim_process_crash(site_of(unit));
	return has_process;
}

static void by_hand(struct sim_unit *unit)
{
	if (stop_unasked(unit)) {
		unit->manager->copies->behind++;
		sim_vm_note_fault(site_of(unit)->vm, 0);
	}
}

static void crash(struct sim_unit *unit)
{
	struct sim_site *site = site_of(unit);

	if (site->process.pid != 0) {
		unit->manager->copies->crashed++;
		sim_vm_note_fault(site->vm, 0);
		sim_process_crash(site);
	}
}

static void lose(struct sim_unit *unit)
{
	struct sim_site *site = site_of(unit);

	sim_site_note_change(site);
	site->phase = SIM_SITE_DOWN;
	site->has_tap = false;
	unit->active = BLX_UNIT_INACTIVE;
	sim_process_crash(site);
}

/* ---- the kind ------------------------------------------------------------------- */

static void init(struct sim_unit *unit)
{
	site_of(unit)->unit = unit;
	unit->bound = true;
	sim_event_init(&unit->next, on_next, unit);
}

static int number(const char *unit)
{
	int value;

	return sscanf(unit, PREFIX "%d.service", &value) == 1 ? value : -1;
}

static void name(unsigned value, char ret_unit[SIM_UNIT_NAME_SIZE])
{
	(void)snprintf(ret_unit, SIM_UNIT_NAME_SIZE, PREFIX "%u.service", value);
}

const struct sim_unit_kind sim_vm_units = {.number = number,
	.name = name,
	.init = init,
	.describe = describe,
	.perform = perform,
	.allowed = allowed,
	.expire = expire,
	.kill = kill_process,
	.shut_down = shut_down,
	.by_hand = by_hand,
	.crash = crash,
	.lose = lose};
