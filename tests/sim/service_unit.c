/* SPDX-License-Identifier: Apache-2.0 */
/* The units of plain services, a kind of unit of manager.h, and the judge of their copies. */
#include "systemd.h"

#include "address.h"
#include "datasets.h"
#include "listeners.h"
#include "sim/world/memory.h"

#include <ctype.h>
#include <signal.h>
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

/* copies->data has those of all hosts. */
struct sim_service *sim_service_of(const struct sim_unit *unit)
{
	struct sim_service *services = unit->manager->copies->data;

	return &services[unit->manager->env->host.number * unit->manager->copies->count +
			 unit->number];
}

/* ---- copies --------------------------------------------------------------------- */

/* Whether it is a shared copy on a removed host, which no message of the cluster reaches. */
static bool is_written_off(const struct sim_unit *unit)
{
	return unit->manager->written_off && !unit->bound;
}

/* Returns how many copies run that an operator has said to be off. */
static unsigned written_off(const struct sim_copies *copies, unsigned i)
{
	unsigned count = 0;
	unsigned host;

	for (host = 0; host < SIM_HOSTS_MAX; host++) {
		const struct sim_manager *manager = copies->managers[host];

		count += manager != NULL && manager->list[i].has_process &&
			 is_written_off(&manager->list[i]);
	}
	return count;
}

static void judge_copy(const struct sim_unit *unit)
{
	struct sim_copies *copies = unit->manager->copies;
	unsigned host = unit->manager->env->host.number;
	unsigned i = unit->number;
	unsigned *run_starts = sim_unit_is_of_former_cluster(unit) ? copies->former_run_starts
								   : copies->run_starts;

	if (sim_unit_is_of_job(unit) && ++run_starts[i] > 1) {
		sim_fail(copies->world, "a run of u%u is started again, on %c", i, 'A' + (int)host);
	}
	if ((copies->bound[i] > 0 && !is_written_off(unit)) ||
		(unit->bound && copies->running[i] > written_off(copies, i))) {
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

void sim_unit_begin_process(struct sim_unit *unit)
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
	sim_unit_judge_port(unit);
	sim_data_see_start(unit);
	copies->epoch[i] = unit->epoch > copies->epoch[i] ? unit->epoch : copies->epoch[i];
	copies->running[i]++;
	copies->bound[i] += unit->bound;
	if (!is_written_off(unit) || unit->epoch == copies->epoch[i]) {
		copies->where[i] = host;
	}
}

static void note_change(struct sim_unit *unit)
{
	const struct sim_unit_observer *observer = &unit->manager->copies->observer;

	if (observer->on_change != NULL) {
		observer->on_change(unit, observer->data);
	}
}

void sim_unit_end_process(struct sim_unit *unit)
{
	if (!unit->has_process) {
		return;
	}
	note_change(unit);
	sim_event_cancel(sim_manager_world(unit->manager), &unit->crash);
	sim_data_see_end(unit);
	sim_parts_see_end(unit);
	unit->has_process = false;
	unit->manager->copies->running[unit->number]--;
	unit->manager->copies->bound[unit->number] -= unit->bound;
}

static void describe(const struct sim_unit *unit, blx_unit_status *status)
{
	if (status->active == BLX_UNIT_LOST) {
		return;
	}
	sim_systemd_describe(unit, status);
	if (!sim_unit_is_active(unit) &&
		(sim_address_lingers(unit) ||
			(unit->parts.has_note &&
				(unit->parts.is_closed ||
					!sim_unit_may_run(&unit->manager->list[unit->number]))))) {
		status->active = BLX_UNIT_DEACTIVATING;
	}
}

void sim_unit_set_active(struct sim_unit *unit, int active)
{
	const struct sim_service *service = sim_service_of(unit);

	note_change(unit);
	unit->active = active;
	unit->is_admitted = false;
	unit->ends = unit->has_process ? unit->ends : 0;
	sim_parts_let_go(unit);
	note_change(unit);
	sim_tell(sim_manager_world(unit->manager), unit->manager->env->host.name,
		"  u%u is %s (%s, %s), epoch %llu", unit->number, blx_unit_active_text(active),
		sim_systemd_substate(unit), service->facts.result, (ull)unit->epoch);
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

/* A restart that no member has asked for continues the copy of the last start. */
bool sim_unit_admit(struct sim_unit *unit)
{
	const struct sim_message *message = unit->waits;
	bool continues = message == NULL && sim_service_of(unit)->is_repeated;

	judge_order(unit, message);
	if (unit->loaded.exists && (!sim_unit_may_start(unit) || !sim_parts_allow_start(unit))) {
		unit->manager->copies->denied++;
		return false;
	}
	unit->bound = unit->loaded.exists;
	unit->is_foreign = message == NULL && !unit->bound && (!continues || unit->is_foreign);
	if (unit->bound || !continues) {
		unit->epoch = message != NULL && !unit->bound ? message->epoch : unit->env_epoch;
	}
	return true;
}

static bool is_unloaded(const struct sim_unit *unit)
{
	return sim_service_of(unit)->state == SIM_SUB_DEAD;
}

void sim_unit_systemctl(struct sim_unit *unit, enum sim_unit_job job)
{
	if (sim_unit_is_transient(unit->number) && is_unloaded(unit)) {
		return;
	}
	if ((job == SIM_UNIT_JOB_STOP) != (sim_service_of(unit)->job == SIM_UNIT_JOB_STOP)) {
		sim_unit_settle(unit, BLX_ECANCELED);
	}
	sim_systemd_enqueue(unit, job);
}

static void crash(struct sim_unit *unit)
{
	if (unit->active == BLX_UNIT_ACTIVE && unit->has_process && !unit->manager->calm) {
		sim_program_crash(unit);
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

static bool is_start(const struct sim_message *message)
{
	return message->verb == BLX_UNIT_START || message->verb == BLX_UNIT_RESTART;
}

/* The driver has one operation on a unit at a time, but a stop cancels a start. */
static bool is_busy(const struct sim_unit *unit, const struct sim_message *message)
{
	return unit->waits != NULL && unit->waits->call != NULL &&
	       (is_start(message) || !is_start(unit->waits));
}

static void job_await(struct sim_unit *unit, struct sim_message *message, enum sim_unit_job job)
{
	sim_unit_settle(unit, BLX_ECANCELED);
	unit->waits = message;
	sim_systemd_enqueue(unit, job);
}

/* The guard refuses to start without a lease. */
static int start_prepare(struct sim_unit *unit, const struct sim_message *message)
{
	struct sim_manager *manager = unit->manager;
	int code;

	if (message->exclusive && !message->stays &&
		sim_manager_boot_ns(manager) >= manager->guard.until_ns) {
		return BLX_EFAILED;
	}
	code = unit->is_missing ? BLX_ENOENT : sim_parts_raise(unit, message);
	return code != 0 ? code : sim_address_add(unit, message);
}

/* The driver restarts a unit that others have started, because it lacks its variables
 * (units/unit_deliver.c). Here that takes no time. */
static void take_late_port(struct sim_unit *unit, const struct sim_message *message)
{
	if (unit->epoch == 0 && unit->has_process && message->port != 0) {
		unit->port = message->port;
		sim_unit_judge_port(unit);
	}
}

static void perform_start(struct sim_unit *unit, struct sim_message *message)
{
	int code = start_prepare(unit, message);

	if (code != 0) {
		sim_message_reply(message, code);
		return;
	}
	bind(unit, message->exclusive);
	unit->given_epoch = message->epoch;
	unit->copy_digest = message->copy_digest;
	unit->is_shared = !message->exclusive;
	sim_systemd_reset_failed(unit);
	/* A transient unit that exists gets no job, even if it is stopping. */
	if (message->verb == BLX_UNIT_START &&
		(unit->active == BLX_UNIT_ACTIVE || message->only_binds ||
			(sim_unit_is_transient(unit->number) && sim_unit_is_active(unit)))) {
		take_late_port(unit, message);
		sim_unit_tell_soon(unit);
		sim_message_reply(message, 0);
		return;
	}
	unit->stop_ns = message->stop_ns;
	unit->port = message->port;
	job_await(unit, message,
		message->verb == BLX_UNIT_START ? SIM_UNIT_JOB_START : SIM_UNIT_JOB_RESTART);
}

/* systemd loads a unit for a stop, but not for a kill. An address and parts outlast their unit. */
static bool is_unknown(const struct sim_unit *unit, int verb)
{
	return is_unloaded(unit) &&
	       (verb == BLX_UNIT_KILL || sim_unit_is_transient(unit->number)) &&
	       verb != BLX__UNIT_HALT && unit->address == NULL && !unit->parts.has_units &&
	       !unit->parts.has_data;
}

/* A kill is no job, so Restart= applies unless a stop is pending. */
static void perform_stop(struct sim_unit *unit, struct sim_message *message)
{
	unit->parts.has_permit = false;
	if (message->verb != BLX__UNIT_HALT) {
		sim_parts_lower(unit);
	}
	if (is_unknown(unit, message->verb)) {
		sim_message_reply(message, BLX_ENOENT);
	} else if (message->verb == BLX_UNIT_KILL) {
		sim_unit_settle(unit, BLX_ECANCELED);
		(void)sim_systemd_kill(unit);
		sim_message_reply(message, 0);
	} else {
		job_await(unit, message, SIM_UNIT_JOB_STOP);
	}
}

static void perform(struct sim_unit *unit, struct sim_message *message)
{
	const struct sim_copies *copies = unit->manager->copies;
	bool starts = is_start(message);

	if (copies->on_start != NULL && (starts || message->verb == BLX__UNIT_PREPARE)) {
		copies->on_start(message, copies->start_data);
	}
	if (message->verb == BLX__UNIT_CHECK) {
		sim_message_reply(message, sim_unit_passes_probe(unit) ? 0 : BLX_EFAILED);
	} else if (message->verb == BLX__UNIT_PREPARE) {
		sim_message_reply(message, sim_parts_raise(unit, message));
	} else if (is_busy(unit, message)) {
		sim_message_reply(message, BLX_EBUSY);
	} else if (starts) {
		perform_start(unit, message);
	} else {
		perform_stop(unit, message);
	}
}

static void expire(struct sim_unit *unit)
{
	sim_parts_lower(unit);
	if (!sim_unit_is_active(unit) || !unit->bound) {
		return;
	}
	if (unit->active != BLX_UNIT_DEACTIVATING) {
		unit->manager->copies->guarded++;
		sim_unit_note_stop(unit, 0);
	}
	sim_unit_systemctl(unit, SIM_UNIT_JOB_STOP);
}

static void shut_down(struct sim_unit *unit)
{
	sim_parts_lower(unit);
	sim_unit_systemctl(unit, SIM_UNIT_JOB_STOP);
}

static void boot(struct sim_unit *unit)
{
	if (unit->is_enabled && !sim_unit_is_active(unit)) {
		sim_systemd_enqueue(unit, SIM_UNIT_JOB_START);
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
		sim_unit_systemctl(unit, SIM_UNIT_JOB_STOP);
		(void)sim_systemd_kill(unit);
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

bool sim_copies_outlive_stop(const struct sim_copies *copies, unsigned number)
{
	return sim_copies_owned(copies, number) > written_off(copies, number);
}

void sim_unit_exit(struct sim_unit *unit)
{
	if (unit->active == BLX_UNIT_ACTIVE && unit->has_process) {
		unit->manager->copies->crashed++;
		sim_systemd_see_exit(unit, CLD_EXITED, 1);
	}
}

static void lose(struct sim_unit *unit)
{
	unit->port = 0; /* its variables are below /run */
	sim_address_lose(unit);
	sim_systemd_set_off(unit);
}

/* Somebody on the host does it by hand. */
static void by_hand(struct sim_unit *unit)
{
	unit->manager->copies->behind++;
	if (sim_unit_is_of_job(unit)) {
		/* No member can tell the stop of an installed unit from its success. */
		if (sim_unit_is_transient(unit->number)) {
			sim_unit_systemctl(unit, SIM_UNIT_JOB_STOP);
		}
		return;
	}
	if (sim_chance(&unit->manager->rng, 500)) {
		sim_unit_systemctl(unit, SIM_UNIT_JOB_STOP);
	} else if (unit->active == BLX_UNIT_ACTIVE && sim_chance(&unit->manager->rng, 500)) {
		sim_unit_systemctl(unit, SIM_UNIT_JOB_RESTART); /* as needrestart does */
	} else if (!sim_unit_is_active(unit) && unit->stop_ns != 0 &&
		   (unit->loaded.exists || unit->is_enabled)) {
		/* One that is shared would run on: what is started by hand is nobody's. */
		sim_unit_systemctl(unit, SIM_UNIT_JOB_START);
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
			sim_systemd_set_off(unit);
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
	struct sim_copies *copies = unit->manager->copies;
	struct blx__rng rng;

	if (copies->data == NULL) {
		copies->data =
			sim_alloc(sizeof(struct sim_service) * SIM_HOSTS_MAX * copies->count);
	}
	sim_world_rng(copies->world, "systemd", unit->manager->env->host.number, &rng);
	*sim_service_of(unit) = (struct sim_service){
		.program = &sim_random_program, .version = sim_chance(&rng, 500) ? 252 : 257};
	sim_systemd_init(unit);
	if (unit->number < SIM_PLAIN_UNITS &&
		unit->number == SIM_LEFT + unit->manager->env->host.number) {
		unit->env_epoch = unit->epoch = 1;
		unit->stop_ns = 100 * SIM_MS;
		unit->written = (struct sim_gate){.exists = true, .stop_ns = unit->stop_ns};
		unit->loaded = unit->written;
		unit->bound = true;
		sim_systemd_set_running(unit);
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
		.kill = sim_systemd_kill,
		.shut_down = shut_down,
		.boot = boot,
		.by_hand = by_hand,
		.crash = crash,
		.lose = lose};

	*copies = (struct sim_copies){.world = world, .kind = &kind, .count = SIM_PLAIN_UNITS};
}

void sim_copies_finish(struct sim_copies *copies)
{
	if (copies->kind->init == init) {
		free(copies->data);
	}
}
