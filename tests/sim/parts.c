/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of a simulated unit, which come up and go down as one, its second permit, and the note
 * that its host may write (systemd/units/guard/note.h).
 *
 * A process that has ended may linger: it survives its kill, or leaves unwritten pages. Until then
 * the parts are busy and the note stays.
 */
#include "datasets.h"

/* A host that has lost its storage with the cluster. Only the reset ends that before a failover. */
#define STUCK_MS 30000

static struct sim_world *world_of(const struct sim_unit *unit)
{
	return sim_manager_world(unit->manager);
}

static void parts_set(struct sim_unit *unit, bool are_up)
{
	if (unit->parts.are_up != are_up) {
		unit->parts.are_up = are_up;
		sim_tell(world_of(unit), unit->manager->env->host.name, "  the parts of u%u are %s",
			unit->number, are_up ? "up" : "down");
	}
}

void sim_parts_define(struct sim_unit *unit, struct sim_parts_setup setup)
{
	unit->parts.has_units = setup.has_units;
	unit->parts.has_data = setup.kind != BLX__DATA_NONE;
}

struct sim_parts_setup sim_parts_setup_of(const struct blx__unit_parts *parts)
{
	return (struct sim_parts_setup){
		.has_units = parts->count > 0 || parts->data_kind == BLX__DATA_DRBD,
		.kind = (enum blx__data_kind)parts->data_kind};
}

/* ---- up ------------------------------------------------------------------------- */

int sim_parts_raise(struct sim_unit *unit, const struct sim_message *message)
{
	struct sim_parts *parts = &unit->parts;
	bool risks = blx__data_risks_late_writes(message->parts.kind);

	sim_parts_define(unit, message->parts);
	if (!parts->has_units && !parts->has_data) {
		return 0;
	}
	if (!sim_unit_may_start(unit)) {
		return BLX_ESKIPPED;
	}
	parts->has_permit = message->verb != BLX__UNIT_PREPARE;
	parts->has_note = parts->has_units || risks;
	parts->is_closed = parts->is_fenced = false;
	parts->reset_stop_ns = risks && !message->stays ? message->stop_ns : 0;
	parts_set(unit, parts->has_units);
	sim_data_see_call(unit, message);
	return 0;
}

void sim_parts_note_disks(struct sim_unit *unit, const struct sim_message *message)
{
	struct sim_parts *parts = &unit->parts;

	if (!message->parts.has_disks) {
		parts->is_closed = parts->has_note;
	} else if (message->stays ? sim_unit_may_run(unit) : sim_unit_may_start(unit)) {
		parts->has_note = true;
		parts->is_closed = false;
		parts->reset_stop_ns = message->stays ? 0 : message->stop_ns;
	}
}

bool sim_parts_allow_start(const struct sim_unit *unit)
{
	const struct sim_parts *parts = &unit->parts;

	return (!parts->has_units || (parts->are_up && !parts->is_closed)) &&
	       (!parts->has_data || parts->has_permit);
}

/* ---- down ----------------------------------------------------------------------- */

bool sim_parts_linger(const struct sim_unit *unit)
{
	return sim_event_pending(&unit->parts.linger);
}

void sim_parts_let_go(struct sim_unit *unit)
{
	struct sim_parts *parts = &unit->parts;

	if (parts->has_note && parts->is_closed &&
		(parts->is_vacant || !sim_unit_is_active(unit)) && !sim_parts_linger(unit)) {
		parts_set(unit, false);
		parts->has_note = false;
		sim_unit_tell_soon(unit);
	}
}

void sim_parts_lower(struct sim_unit *unit)
{
	unit->parts.has_permit = false;
	unit->parts.is_closed = true;
	if (unit->parts.has_note) {
		sim_unit_tell_soon(unit);
	}
	sim_parts_let_go(unit);
}

static void on_lingered(struct sim_event *event)
{
	struct sim_unit *unit = event->data;

	sim_tell(world_of(unit), unit->manager->env->host.name, "  u%u no longer lingers",
		unit->number);
	sim_parts_let_go(unit);
}

static void linger(struct sim_unit *unit, bool may_be_stuck)
{
	struct sim_manager *manager = unit->manager;
	uint64_t for_ms = 0;

	if (may_be_stuck && sim_guard_is_ending(manager) &&
		sim_chance(&manager->crashes, manager->calm ? 700 : 250)) {
		for_ms = STUCK_MS;
	} else if (unit->parts.has_note && !manager->calm &&
		   sim_chance(&manager->crashes, sim_guard_is_ending(manager) ? 400 : 100)) {
		for_ms = sim_spread(&manager->crashes, 100, SIM_LINGER_MS);
	}
	if (for_ms != 0) {
		sim_tell(world_of(unit), manager->env->host.name, "  u%u lingers", unit->number);
		sim_event_after(world_of(unit), &unit->parts.linger, for_ms * SIM_MS);
	}
}

void sim_parts_see_end(struct sim_unit *unit)
{
	linger(unit, sim_parts_reset(unit));
}

void sim_parts_see_guest_end(struct sim_unit *unit)
{
	linger(unit, unit->parts.has_note ? sim_parts_reset(unit) : !unit->written.stays);
}

void sim_parts_lose(struct sim_unit *unit)
{
	struct sim_dataset *set = sim_dataset_of(unit->manager->copies, unit->number);

	sim_event_cancel(world_of(unit), &unit->parts.linger);
	sim_parts_lower(unit);
	if (set != NULL) {
		set->hosts[unit->manager->env->host.number].is_prepared = false;
	}
}

void sim_parts_init(struct sim_unit *unit)
{
	sim_event_init(&unit->parts.linger, on_lingered, unit);
}

/* ---- the reset ------------------------------------------------------------------ */

void sim_parts_reset_host(struct sim_unit *unit)
{
	struct sim_member *member = blx__container_of(unit->manager, struct sim_member, manager);

	sim_tell(world_of(unit), member->name, "resets itself for u%u", unit->number);
	if (unit->manager->copies->datasets != NULL) {
		unit->manager->copies->datasets->counters[SIM_DATA_RESETS]++;
	}
	sim_member_end(member, SIM_END_POWER);
	if (!member->manager.is_off) { /* its member is gone for good */
		sim_manager_on_end(&member->manager, true);
	}
	if (member->state == SIM_MEMBER_DOWN && !member->cluster->over &&
		!sim_event_pending(&member->restart)) {
		sim_member_start_after(member, 500 * SIM_MS);
	}
}
