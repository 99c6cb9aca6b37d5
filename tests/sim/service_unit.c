/* SPDX-License-Identifier: Apache-2.0 */
/* The units of plain services, a kind of unit of manager.h, and the judge of their copies. */
#include "manager.h"

#include "address.h"
#include "datasets.h"
#include "listeners.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

typedef unsigned long long ull;

#define VIP_UNIT "blixard-vip-app.service"

int sim_unit_number(const char *unit)
{
	long number =
		unit[0] == 'u' && isdigit((unsigned char)unit[1]) ? strtol(unit + 1, NULL, 10) : -1;

	if (strcmp(unit, VIP_UNIT) == 0) {
		return SIM_VIP_UNIT;
	}
	return number < SIM_VIP_UNIT ? (int)number : -1;
}

/* ---- copies --------------------------------------------------------------------- */

/* Returns how many copies run that an operator has said to be off. */
static unsigned written_off(const struct sim_copies *copies, unsigned i)
{
	unsigned count = 0;
	unsigned host;

	for (host = 0; host < SIM_HOSTS_MAX; host++) {
		const struct sim_manager *manager = copies->managers[host];

		count += manager != NULL && manager->written_off && manager->list[i].has_process &&
			 !manager->list[i].bound;
	}
	return count;
}

static void judge_copy(const struct sim_unit *unit)
{
	struct sim_copies *copies = unit->manager->copies;
	unsigned host = unit->manager->env->host.number;
	unsigned i = unit->number;

	if (sim_unit_is_of_job(unit) && ++copies->run_starts[i] > 1) {
		sim_fail(copies->world, "a run of u%u is started again, on %c", i, 'A' + (int)host);
	}
	if (copies->bound[i] > 0 || (unit->bound && copies->running[i] > written_off(copies, i))) {
		sim_fail(copies->world, "u%u runs on %c, and now on %c, too", i,
			'A' + (int)copies->where[i], 'A' + (int)host);
	}
	if (unit->bound && unit->epoch < copies->epoch[i]) {
		sim_fail(copies->world, "u%u is started on %c with epoch %llu after %llu", i,
			'A' + (int)host, (ull)unit->epoch, (ull)copies->epoch[i]);
	}
	if (unit->bound && unit->epoch == copies->epoch[i] && unit->epoch != 0 &&
		copies->where[i] != host &&
		(1U << host | 1U << copies->where[i]) != copies->twins) {
		sim_fail(copies->world, "u%u is started on %c with epoch %llu, which %c had", i,
			'A' + (int)host, (ull)unit->epoch, 'A' + (int)copies->where[i]);
	}
}

static void copy_begins(struct sim_unit *unit)
{
	struct sim_copies *copies = unit->manager->copies;
	unsigned host = unit->manager->env->host.number;
	unsigned i = unit->number;

	copies->starts++;
	unit->has_process = true;
	unit->began_ns = copies->world->now_ns;
	unit->is_hung = false;
	if (!copies->is_excused[i]) {
		judge_copy(unit);
	}
	sim_data_see_start(unit);
	copies->epoch[i] = unit->epoch > copies->epoch[i] ? unit->epoch : copies->epoch[i];
	copies->running[i]++;
	copies->bound[i] += unit->bound;
	copies->where[i] = host;
}

static bool copy_ends(struct sim_unit *unit)
{
	if (!unit->has_process) {
		return false;
	}
	sim_data_see_end(unit);
	sim_parts_see_end(unit);
	unit->has_process = false;
	unit->manager->copies->running[unit->number]--;
	unit->manager->copies->bound[unit->number] -= unit->bound;
	return true;
}

static void describe(const struct sim_unit *unit, blx_unit_status *status)
{
	bool is_unloaded = sim_unit_is_transient(unit->number) && unit->active == BLX_UNIT_INACTIVE;

	(void)snprintf(status->sub, sizeof status->sub, "%s", unit->has_exited ? "exited" : "");
	status->main_pid = unit->has_process ? (uint32_t)(unit->began_ns / SIM_US) | 1 : 0;
	status->load = is_unloaded || unit->is_missing ? BLX_UNIT_NOT_FOUND : BLX_UNIT_LOADED;
	status->job = unit->active == BLX_UNIT_ACTIVATING || unit->active == BLX_UNIT_DEACTIVATING;
	if (status->active != BLX_UNIT_LOST && !sim_unit_is_active(unit) &&
		(sim_address_lingers(unit) ||
			(unit->parts.has_note &&
				(unit->parts.is_closed ||
					!sim_unit_may_run(&unit->manager->list[unit->number]))))) {
		status->active = BLX_UNIT_DEACTIVATING;
	}
}

static void note_change(struct sim_unit *unit)
{
	const struct sim_unit_observer *observer = &unit->manager->copies->observer;

	if (observer->on_change != NULL) {
		observer->on_change(unit, observer->data);
	}
}

static void set_active(struct sim_unit *unit, int active)
{
	bool unloaded = active == BLX_UNIT_HAS_FAILED && sim_unit_is_transient(unit->number) &&
			!sim_unit_is_of_job(unit);

	note_change(unit);
	unit->has_exited = false;
	unit->active = unloaded ? BLX_UNIT_INACTIVE : active;
	unit->is_admitted = false;
	if (!sim_unit_is_active(unit)) {
		(void)copy_ends(unit);
	}
	sim_parts_let_go(unit);
	note_change(unit);
	sim_tell(sim_manager_world(unit->manager), unit->manager->env->host.name,
		"  u%u is %s, epoch %llu", unit->number, blx_unit_active_text(active),
		(ull)unit->epoch);
	sim_unit_tell_soon(unit);
}

/* ---- units ---------------------------------------------------------------------- */

/* The member does not delay a unit that somebody else has started. */
static void judge_order(const struct sim_unit *unit, const struct sim_message *message)
{
	uint64_t *epoch = &unit->manager->copies->waiting_epoch[unit->number];

	if (message == NULL) {
		*epoch = 0;
	} else if (*epoch != 0 && *epoch == message->epoch) {
		sim_fail(sim_manager_world(unit->manager),
			"u%u starts before its dependency is ready", unit->number);
	}
}

static void begin_start(struct sim_unit *unit, struct sim_message *message)
{
	struct sim_manager *manager = unit->manager;

	unit->waits = message;
	judge_order(unit, message);
	if (unit->loaded.exists && (!sim_unit_may_start(unit) || !sim_parts_allow_start(unit))) {
		manager->copies->denied++;
		sim_unit_settle(unit, BLX_ESKIPPED);
		return;
	}
	unit->bound = unit->loaded.exists;
	unit->is_foreign = message == NULL && !unit->bound;
	unit->epoch = message != NULL && !unit->bound ? message->epoch : unit->env_epoch;
	set_active(unit, BLX_UNIT_ACTIVATING);
	unit->is_admitted = true;
	sim_event_after(sim_manager_world(manager), &unit->next,
		sim_spread(&manager->rng, 100 * SIM_US, 10 * SIM_MS));
	sim_unit_note_admitted(unit);
}

static void spawn(struct sim_unit *unit)
{
	struct sim_manager *manager = unit->manager;
	uint64_t took_ns = sim_spread(&manager->rng, 1, 300) * SIM_MS + sim_data_start_ns(unit);

	if (sim_unit_is_frozen(unit) || unit->lacks != 0 || !sim_data_helper_admits(unit)) {
		set_active(unit, BLX_UNIT_HAS_FAILED);
		sim_unit_settle(unit, BLX_EFAILED);
		return;
	}
	unit->is_admitted = false;
	unit->ends = !manager->calm && sim_chance(&manager->rng, 60) ? BLX_EFAILED : 0;
	unit->ends = (manager->copies->broken >> unit->number & 1) != 0 ? BLX_EFAILED : unit->ends;
	if (!manager->calm && sim_chance(&manager->hangs, 30)) {
		manager->copies->hung++;
		unit->ends = BLX_ETIMEOUT;
		took_ns = sim_spread(&manager->hangs, 500, 8000) * SIM_MS;
	}
	sim_event_after(sim_manager_world(manager), &unit->next, took_ns);
	copy_begins(unit);
}

static void begin_stop(struct sim_unit *unit)
{
	struct sim_manager *manager = unit->manager;
	uint64_t most = 2 * unit->stop_ns;
	uint64_t own_ns;

	if (!sim_unit_is_active(unit) || unit->active == BLX_UNIT_DEACTIVATING) {
		return;
	}
	sim_unit_settle(unit, BLX_ECANCELED);
	set_active(unit, BLX_UNIT_DEACTIVATING);
	own_ns =
		sim_chance(&manager->rng, 200) ? most : sim_spread(&manager->rng, 1 * SIM_MS, most);
	sim_event_after(sim_manager_world(manager), &unit->next,
		sim_jobs_stop_ns(manager, sim_manager_by_clock(manager, own_ns)));
}

static void on_started(struct sim_unit *unit)
{
	if (unit->ends == BLX_ETIMEOUT) {
		sim_unit_settle(unit, unit->ends);
		begin_stop(unit); /* what has started of it */
		return;
	}
	set_active(unit, unit->ends != 0 ? BLX_UNIT_HAS_FAILED : BLX_UNIT_ACTIVE);
	sim_unit_settle(unit, unit->ends);
	if (unit->ends == 0 && sim_unit_is_of_job(unit) &&
		sim_chance(&unit->manager->crashes, 200)) {
		/* This run may outlast a fence. */
		sim_event_after(sim_manager_world(unit->manager), &unit->crash,
			sim_between(&unit->manager->crashes, 3, 10) * SIM_S);
	} else if (unit->ends == 0 &&
		   (sim_unit_is_of_job(unit) || sim_chance(&unit->manager->crashes, 100))) {
		sim_event_after(sim_manager_world(unit->manager), &unit->crash,
			sim_spread(&unit->manager->crashes, 1, 3000) * SIM_MS);
	}
}

static void crash(struct sim_unit *unit)
{
	if (unit->active == BLX_UNIT_ACTIVE && !unit->has_exited && !unit->manager->calm) {
		unit->manager->copies->crashed++;
		set_active(unit, BLX_UNIT_HAS_FAILED);
	}
}

/* Only the unit of a command remains. */
static void succeed(struct sim_unit *unit)
{
	if (unit->active == BLX_UNIT_ACTIVE && copy_ends(unit)) {
		unit->manager->copies->run_has_succeeded[unit->number] = true;
		set_active(unit,
			sim_unit_is_transient(unit->number) ? BLX_UNIT_ACTIVE : BLX_UNIT_INACTIVE);
		unit->has_exited = unit->active == BLX_UNIT_ACTIVE;
	}
}

static void on_crash(struct sim_event *event)
{
	struct sim_unit *unit = event->data;

	(sim_unit_is_of_job(unit) ? succeed : crash)(unit);
}

static void on_stopped(struct sim_unit *unit)
{
	struct sim_message *message = unit->waits;
	bool failed = sim_chance(&unit->manager->rng, 200) || unit->ends == BLX_ETIMEOUT;

	set_active(unit, failed ? BLX_UNIT_HAS_FAILED : BLX_UNIT_INACTIVE);
	if (unit->again) {
		unit->again = false;
		unit->waits = NULL;
		begin_start(unit, message);
	} else {
		sim_unit_settle(unit, 0);
	}
}

static void on_next(struct sim_event *event)
{
	struct sim_unit *unit = event->data;

	if (!sim_jobs_may_run(unit->manager, event)) {
		return;
	}
	if (unit->is_admitted) {
		spawn(unit);
	} else if (unit->active == BLX_UNIT_DEACTIVATING) {
		on_stopped(unit);
	} else {
		on_started(unit);
	}
}

/* ---- calls ---------------------------------------------------------------------- */

/* One that runs already is bound to the guard, or not any more. */
static void bind(struct sim_unit *unit, bool exclusive)
{
	if (unit->has_process && unit->bound != exclusive) {
		unit->manager->copies->bound[unit->number] += exclusive ? 1u : -1u;
	}
	unit->bound = exclusive;
	unit->is_foreign = false;
}

static void perform_start(struct sim_unit *unit, struct sim_message *message)
{
	int code = unit->is_missing ? BLX_ENOENT : sim_parts_raise(unit, message);

	code = code != 0 ? code : sim_address_add(unit, message);
	if (code != 0) {
		sim_message_reply(message, code);
		return;
	}
	bind(unit, message->exclusive);
	unit->given_epoch = message->epoch;
	unit->copy_digest = message->copy_digest;
	unit->is_shared = !message->exclusive;
	if (unit->active == BLX_UNIT_ACTIVE && message->verb == BLX_UNIT_START) {
		sim_message_reply(message, 0); /* it is as it is to be */
		return;
	}
	if (unit->waits != NULL || unit->active == BLX_UNIT_ACTIVATING) {
		sim_unit_settle(unit, BLX_ECANCELED);
	}
	unit->stop_ns = message->stop_ns;
	if (sim_unit_is_active(unit)) {
		if (unit->active == BLX_UNIT_ACTIVATING) {
			unit->waits = message; /* the job that is there counts for it */
			return;
		}
		begin_stop(unit);
		unit->again = true;
		unit->waits = message;
		return;
	}
	begin_start(unit, message);
}

static void perform_stop(struct sim_unit *unit, struct sim_message *message)
{
	struct sim_manager *manager = unit->manager;

	unit->parts.has_permit = false;
	if (message->verb != BLX__UNIT_HALT) {
		sim_parts_lower(unit);
	}
	if (!sim_unit_is_active(unit)) {
		sim_message_reply(message, 0);
		return;
	}
	begin_stop(unit);
	sim_unit_settle(unit, BLX_ECANCELED);
	unit->again = false;
	unit->waits = message;
	if (message->verb == BLX_UNIT_KILL) {
		sim_event_after(sim_manager_world(manager), &unit->next, SIM_MS);
	}
}

static void perform(struct sim_unit *unit, struct sim_message *message)
{
	const struct sim_copies *copies = unit->manager->copies;
	bool starts = message->verb == BLX_UNIT_START || message->verb == BLX_UNIT_RESTART;

	if (copies->on_start != NULL && (starts || message->verb == BLX__UNIT_PREPARE)) {
		copies->on_start(message, copies->start_data);
	}
	if (message->verb == BLX__UNIT_CHECK) {
		sim_message_reply(message, sim_unit_passes_probe(unit) ? 0 : BLX_EFAILED);
	} else if (message->verb == BLX__UNIT_PREPARE) {
		sim_message_reply(message, sim_parts_raise(unit, message));
	} else if (starts) {
		perform_start(unit, message);
	} else {
		perform_stop(unit, message);
	}
}

static void expire(struct sim_unit *unit)
{
	sim_parts_lower(unit);
	if (sim_unit_is_active(unit) && unit->bound && unit->active != BLX_UNIT_DEACTIVATING) {
		unit->manager->copies->guarded++;
		sim_unit_note_stop(unit, 0);
		unit->again = false;
		begin_stop(unit);
	}
}

static void shut_down(struct sim_unit *unit)
{
	sim_parts_lower(unit);
	unit->again = false;
	if (unit->active == BLX_UNIT_DEACTIVATING && unit->waits != NULL &&
		unit->waits->verb != BLX_UNIT_STOP && unit->waits->verb != BLX_UNIT_KILL &&
		unit->waits->verb != BLX__UNIT_HALT) {
		sim_unit_settle(unit, BLX_ECANCELED);
	}
	begin_stop(unit);
}

static void boot(struct sim_unit *unit)
{
	if (unit->is_enabled && !sim_unit_is_active(unit)) {
		begin_start(unit, NULL);
	}
}

void sim_unit_enable(struct sim_unit *unit)
{
	sim_tell(sim_manager_world(unit->manager), unit->manager->env->host.name, "has u%u enabled",
		unit->number);
	unit->is_enabled = true;
	unit->stop_ns = sim_spread(&unit->manager->rng, 10 * SIM_MS, 500 * SIM_MS);
	if (!unit->manager->is_off && !sim_manager_shuts_down(unit->manager)) {
		boot(unit);
	}
}

void sim_unit_disable(struct sim_unit *unit)
{
	unit->is_enabled = false;
	if (unit->is_foreign && sim_unit_is_active(unit)) {
		set_active(unit, BLX_UNIT_DEACTIVATING);
		(void)copy_ends(unit);
		sim_event_after(sim_manager_world(unit->manager), &unit->next, SIM_MS);
	}
}

unsigned sim_copies_owned(const struct sim_copies *copies, unsigned number)
{
	unsigned count = copies->running[number];
	unsigned host;

	for (host = 0; host < SIM_HOSTS_MAX; host++) {
		const struct sim_unit *unit = &copies->managers[host]->list[number];

		count -= unit->has_process && unit->is_foreign;
	}
	return count;
}

static bool kill_process(struct sim_unit *unit)
{
	if (!copy_ends(unit)) {
		return false;
	}
	if (unit->active != BLX_UNIT_DEACTIVATING) {
		sim_unit_settle(unit, BLX_EFAILED);
		set_active(unit, BLX_UNIT_DEACTIVATING);
	}
	sim_event_after(sim_manager_world(unit->manager), &unit->next, SIM_MS);
	return true;
}

void sim_unit_exit(struct sim_unit *unit)
{
	if (unit->active == BLX_UNIT_ACTIVE && unit->has_process) {
		unit->manager->copies->crashed++;
		set_active(unit, BLX_UNIT_HAS_FAILED);
	}
}

static void lose(struct sim_unit *unit)
{
	sim_address_lose(unit);
	if (sim_unit_is_active(unit)) {
		set_active(unit, BLX_UNIT_INACTIVE);
	}
}

/* Somebody on the host does it by hand. */
static void by_hand(struct sim_unit *unit)
{
	unit->manager->copies->behind++;
	if (sim_unit_is_of_job(unit)) {
		/* No member can tell the stop of an installed unit from its success. */
		if (sim_unit_is_transient(unit->number)) {
			begin_stop(unit);
		}
		return;
	}
	if (sim_chance(&unit->manager->rng, 500)) {
		begin_stop(unit);
	} else if (!sim_unit_is_active(unit) && unit->stop_ns != 0 &&
		   (unit->loaded.exists || unit->is_enabled)) {
		/* One that is shared would run on: what is started by hand is nobody's. */
		begin_start(unit, NULL);
	}
}

void sim_manager_end_shared(struct sim_manager *manager)
{
	struct blx__list *link;
	struct blx__list *tmp;
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];

		if (sim_unit_is_active(unit) && !unit->bound) {
			sim_event_cancel(sim_manager_world(manager), &unit->next);
			sim_unit_settle(unit, BLX_ECANCELED);
			unit->again = false;
			set_active(unit, BLX_UNIT_INACTIVE);
		}
	}
	/* Nor does anything start that was still asked for. */
	blx__list_foreach_safe (link, tmp, &manager->messages) {
		struct sim_message *message = blx__container_of(link, struct sim_message, link);

		if (!message->exclusive) {
			sim_message_free(message);
		}
	}
}

/* Earlier members have left some units running, and no record knows them. */
static void init(struct sim_unit *unit)
{
	sim_event_init(&unit->next, on_next, unit);
	sim_event_init(&unit->crash, on_crash, unit);
	if (unit->number < SIM_PLAIN_UNITS &&
		unit->number == SIM_LEFT + unit->manager->env->host.number) {
		unit->env_epoch = unit->epoch = 1;
		unit->stop_ns = 100 * SIM_MS;
		unit->written = (struct sim_gate){.exists = true, .stop_ns = unit->stop_ns};
		unit->loaded = unit->written;
		unit->bound = true;
		set_active(unit, BLX_UNIT_ACTIVE);
		copy_begins(unit);
	}
}

static void name(unsigned number, char ret_unit[SIM_UNIT_NAME_SIZE])
{
	if (number == SIM_VIP_UNIT) {
		memcpy(ret_unit, VIP_UNIT, sizeof VIP_UNIT);
	} else {
		(void)snprintf(ret_unit, SIM_UNIT_NAME_SIZE, "u%u.service", number);
	}
}

void sim_copies_init(struct sim_copies *copies, struct sim_world *world)
{
	static const struct sim_unit_kind kind = {.number = sim_unit_number,
		.name = name,
		.init = init,
		.describe = describe,
		.perform = perform,
		.expire = expire,
		.kill = kill_process,
		.shut_down = shut_down,
		.boot = boot,
		.by_hand = by_hand,
		.crash = crash,
		.lose = lose};

	*copies = (struct sim_copies){.world = world, .kind = &kind, .count = SIM_PLAIN_UNITS};
}
