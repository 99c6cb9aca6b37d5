/* SPDX-License-Identifier: Apache-2.0 */
#include "manager.h"

#include "listeners.h"

#include "fence_agents.h"
#include "programs.h"
#include "store/record/cluster/fence_agent.h"
#include "address.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "sim/world/memory.h"
#include "systemd/units/carrier.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* How often the real table polls the list, the programs and the links. */
#define RESCAN_NS SIM_S

static struct sim_manager *manager_of(struct blx__units *units)
{
	return (struct sim_manager *)units;
}

/* ---- telling -------------------------------------------------------------------- */

static bool is_lost(const struct sim_manager *manager)
{
	return sim_manager_world(manager)->now_ns < manager->lost_until_ns ||
	       sim_jobs_are_known_to_hang(manager);
}

void sim_unit_tell_soon(struct sim_unit *unit)
{
	if (unit->watches[0] != NULL && !sim_event_pending(&unit->tell)) {
		sim_event_after(sim_manager_world(unit->manager), &unit->tell,
			sim_spread(&unit->manager->rng, 10 * SIM_US, 20 * SIM_MS));
	}
}

static void lacks_describe(const struct sim_unit *unit, struct blx__unit_watch *watch)
{
	bool lacks_carrier = watch->address != NULL && unit->manager->lacks_carrier;

	watch->lacks = watch->is_probe ? 0 : unit->lacks | lacks_carrier * BLX__UNIT_LACKS_CARRIER;
	(void)snprintf(watch->lack_text, sizeof watch->lack_text, "%s",
		watch->lacks == 0  ? ""
		: unit->lacks != 0 ? "its program or its user is missing"
				   : "eth1 has no carrier");
	if (!watch->is_probe && watch->address != NULL &&
		strcmp(sim_address_of(unit), watch->address) != 0) {
		watch->lacks |= BLX__UNIT_LACKS_ADDRESS;
	}
}

/* Returns false if the list in force allows all watches of the unit. */
static bool refuse_one(struct sim_unit *unit)
{
	blx_error error = BLX_ERROR_INIT;

	for (size_t i = 0; i < SIM_UNIT_WATCHES && unit->watches[i] != NULL; i++) {
		struct blx__unit_watch *watch = unit->watches[i];

		if (!sim_list_is_in_force(unit->manager) && !watch->is_probe &&
			watch->refused != NULL) {
			(void)blx__error_set(&error, BLX_EPERM, "%s: no list", watch->unit);
			watch->refused(watch, &error);
			return true;
		}
	}
	return false;
}

static void on_tell(struct sim_event *event)
{
	struct sim_unit *unit = event->data;
	struct sim_manager *manager = unit->manager;
	blx_unit_status status = {.size = sizeof status};
	size_t i;

	if (unit->watches[0] == NULL ||
		(!is_lost(manager) && !sim_jobs_may_answer(manager, event)) ||
		!sim_env_wake(manager->env, event)) {
		return;
	}
	while (refuse_one(unit)) {
	}
	status.active = is_lost(manager) ? BLX_UNIT_LOST : unit->active;
	if (unit == &manager->shutdown.target) {
		status.load = BLX_UNIT_LOADED;
		status.job = sim_manager_shuts_down(manager);
	} else {
		manager->copies->kind->describe(unit, &status);
	}
	for (i = 0; i < SIM_UNIT_WATCHES && unit->watches[i] != NULL; i++) {
		struct blx__unit_watch *watch = unit->watches[i];

		watch->is_gate_pending = watch->gated && !unit->loaded.exists;
		watch->is_allowed = !unit->is_forbidden && sim_list_is_in_force(manager);
		lacks_describe(unit, watch);
		watch->stays = unit->note != 0 && unit->loaded.stays;
		watch->fence_floor_ms = sim_guard_floor_ms(manager);
		watch->fence_ms = unit->limit_ms;
		watch->copy_digest = unit->copy_digest;
		watch->changed(watch, &status);
	}
	sim_env_leave(manager->env);
}

void sim_message_free(struct sim_message *message)
{
	sim_event_cancel(sim_manager_world(message->manager), &message->event);
	sim_event_cancel(sim_manager_world(message->manager), &message->timeout);
	blx__list_remove(&message->queued);
	blx__list_remove(&message->link);
	free(message);
}

/* On its way back. */
void sim_message_reply(struct sim_message *message, int code)
{
	message->code = code;
	message->told_next = true;
	sim_event_after(sim_manager_world(message->manager), &message->event,
		sim_spread(&message->manager->rng, 10 * SIM_US, 5 * SIM_MS));
}

/* A stop ends only after the unit's address and its note. Returns false if the event comes again.
 */
static bool has_ended(struct sim_message *message)
{
	bool is_stop = message->verb == BLX_UNIT_STOP || message->verb == BLX_UNIT_KILL;
	struct sim_unit *unit = &message->manager->list[message->unit];

	if (!is_stop || message->code != 0 ||
		(sim_address_remove(unit) && !(unit->parts.has_note && unit->parts.is_closed))) {
		return true;
	}
	sim_event_after(sim_manager_world(message->manager), &message->event, 100 * SIM_MS);
	return false;
}

static void deliver(struct sim_message *message)
{
	struct sim_manager *manager = message->manager;
	struct blx__unit_call *call = message->call;
	blx_error error = BLX_ERROR_INIT;

	if (call != NULL) {
		if ((!message->is_local && !sim_jobs_may_answer(manager, &message->event)) ||
			!has_ended(message) || !sim_env_wake(manager->env, &message->event)) {
			return;
		}
		if (message->verb == BLX_UNIT_STOP && message->code == 0) {
			manager->list[message->unit].copy_digest = 0;
			manager->list[message->unit].is_shared = false;
		}
		error.code = message->code;
		(void)snprintf(error.message, sizeof error.message, "u%u: %s", message->unit,
			blx_strerror(message->code));
		sim_message_free(message);
		call->done(call, &error);
		sim_env_leave(manager->env);
		return;
	}
	sim_message_free(message);
}

void sim_unit_settle(struct sim_unit *unit, int code)
{
	struct sim_message *message = unit->waits;

	unit->waits = NULL;
	if (message != NULL) {
		sim_message_reply(message, code);
	}
}

void sim_unit_note_stop(struct sim_unit *unit, int verb)
{
	const struct sim_unit_observer *observer = &unit->manager->copies->observer;

	if (observer->on_stop != NULL) {
		observer->on_stop(unit, verb, observer->data);
	}
}

void sim_unit_note_admitted(struct sim_unit *unit)
{
	const struct sim_copies *copies = unit->manager->copies;

	if (copies->on_admitted != NULL) {
		copies->on_admitted(unit->manager, copies->admitted_data);
	}
}

/* ---- calls ---------------------------------------------------------------------- */

static void on_message(struct sim_event *event)
{
	struct sim_message *message = event->data;

	if (message->told_next) {
		deliver(message);
	} else {
		sim_jobs_submit(message);
	}
}

static void on_timeout(struct sim_event *event);

static struct sim_message *message_create(
	struct sim_manager *manager, struct blx__unit_call *call, unsigned unit)
{
	struct sim_message *message = sim_alloc(sizeof *message);

	*message = (struct sim_message){.manager = manager,
		.unit = unit,
		.verb = call->verb,
		.exclusive = true,
		.call = call};
	blx__list_init(&message->link);
	blx__list_init(&message->queued);
	blx__list_push_back(&manager->messages, &message->link);
	sim_event_init(&message->event, on_message, message);
	sim_event_init(&message->timeout, on_timeout, message);
	return message;
}

/* The caller gets an error from the table. What has reached PID 1 goes on. */
static void message_abandon(struct sim_message *message, int code)
{
	struct sim_message *answer;

	if (message->call != NULL) {
		answer = message_create(message->manager, message->call, message->unit);
		answer->is_local = true;
		message->call = NULL;
		sim_message_reply(answer, code);
	}
}

static void on_timeout(struct sim_event *event)
{
	message_abandon(event->data, BLX_ETIMEOUT);
}

static void on_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct sim_manager *manager = manager_of(units);
	bool is_agent = strcmp(call->unit, BLX__FENCE_UNIT) == 0;
	int number = is_agent ? 0 : manager->copies->kind->number(call->unit);
	struct sim_message *message = message_create(manager, call, (unsigned)number);

	PRE(number >= 0);
	if (is_agent) {
		sim_fence_agent_run(message);
		return;
	}
	sim_programs_judge_call(&manager->list[number], call);
	message->stop_ns = call->setup != NULL ? call->setup->stop_timeout_ms * SIM_MS : SIM_S;
	message->exclusive = call->setup == NULL || call->setup->exclusive;
	message->epoch = call->setup != NULL ? call->setup->epoch : 0;
	message->copy_digest = call->setup != NULL ? call->setup->copy_digest : 0;
	message->port = sim_port_of_setup(call->setup);
	message->is_transient = call->setup != NULL && call->setup->argv != NULL;
	message->only_binds = call->setup != NULL && call->setup->only_binds;
	message->stays = call->setup != NULL && call->setup->stays;
	if (call->setup != NULL) {
		message->parts = sim_parts_setup_of(&call->setup->parts);
		message->parts.has_disks = call->setup->disks_count > 0;
	}
	if (call->setup != NULL && call->setup->address != NULL) {
		(void)snprintf(
			message->address, sizeof message->address, "%s", call->setup->address);
	}
	if (call->verb == BLX_UNIT_STOP || call->verb == BLX__UNIT_HALT) {
		sim_unit_judge_stop(&manager->list[number], "member");
	}
	if (call->verb == BLX_UNIT_STOP || call->verb == BLX_UNIT_KILL ||
		call->verb == BLX_UNIT_RESTART || call->verb == BLX__UNIT_HALT) {
		sim_unit_note_stop(&manager->list[number],
			call->verb == BLX__UNIT_HALT ? BLX_UNIT_STOP : call->verb);
	}
	if (is_lost(manager) || !sim_list_is_in_force(manager)) {
		message->is_local = true;
		sim_message_reply(message, is_lost(manager) ? BLX_ECONNECT : BLX_EPERM);
		return;
	}
	sim_event_after(sim_manager_world(manager), &message->timeout,
		sim_manager_by_clock(manager, call->timeout_ms * SIM_MS));
	sim_event_after(sim_manager_world(manager), &message->event,
		sim_spread(&manager->rng, 10 * SIM_US, 20 * SIM_MS));
}

/* NULL: the host has no such unit. */
static struct sim_unit *unit_find(struct sim_manager *manager, const char *name)
{
	int number = manager->copies->kind->number(name);

	if (number >= 0) {
		return &manager->list[number];
	}
	return strcmp(name, "shutdown.target") == 0 ? &manager->shutdown.target : NULL;
}

static int on_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	struct sim_unit *unit = unit_find(manager_of(units), watch->unit);
	uint64_t stop_ns = watch->stop_timeout_ms * SIM_MS;

	if (unit == NULL || (!watch->is_probe &&
				    (unit->is_forbidden || !sim_list_is_in_force(unit->manager)))) {
		return blx__error_set(error, BLX_EPERM, "%s: none of this host's", watch->unit);
	}
	INVARIANT(unit->watches[SIM_UNIT_WATCHES - 1] == NULL);
	memmove(unit->watches + 1, unit->watches, sizeof unit->watches - sizeof watch);
	unit->watches[0] = watch;
	watch->stays = false;
	if (watch->gated) {
		sim_parts_define(unit, sim_parts_setup_of(&watch->parts));
	}
	if (watch->gated && (!unit->written.exists || (unit->written.stays && unit->note == 0))) {
		sim_jobs_write_gate(unit, (struct sim_gate){.exists = true, .stop_ns = stop_ns});
	}
	if (unit->stop_ns == 0 && watch->gated) {
		unit->stop_ns = stop_ns;
	}
	sim_unit_tell_soon(unit);
	return 0;
}

static void watch_end(struct sim_unit *unit)
{
	memset(unit->watches, 0, sizeof unit->watches);
	sim_event_cancel(sim_manager_world(unit->manager), &unit->tell);
}

static void on_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	struct sim_unit *unit = unit_find(manager_of(units), watch->unit);
	size_t kept = 0;
	size_t i;

	for (i = 0; i < SIM_UNIT_WATCHES; i++) {
		struct blx__unit_watch *other = unit->watches[i];

		unit->watches[i] = NULL;
		if (other != watch) {
			unit->watches[kept++] = other;
		}
	}
	if (unit->watches[0] == NULL) {
		watch_end(unit);
	}
}

static void watches_end(struct sim_manager *manager)
{
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		watch_end(&manager->list[i]);
	}
	watch_end(&manager->shutdown.target);
}

/* ---- ending --------------------------------------------------------------------- */

static void on_closed(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	struct blx__list *link;
	struct blx__list *tmp;
	void (*cb)(void *) = manager->close_cb;

	if (!sim_env_wake(manager->env, event)) {
		return;
	}
	blx__list_foreach_safe (link, tmp, &manager->messages) {
		struct sim_message *message = blx__container_of(link, struct sim_message, link);
		struct blx__unit_call *call = message->call;
		blx_error error = BLX_ERROR_INIT;

		message->call = NULL;
		error.code = BLX_ECANCELED;
		if (call != NULL) {
			call->done(call, &error);
		}
	}
	manager->close_cb = NULL;
	cb(manager->close_data);
	sim_env_leave(manager->env);
}

static void on_close(struct blx__units *units, void (*cb)(void *data), void *data)
{
	struct sim_manager *manager = manager_of(units);

	watches_end(manager);
	manager->holding.is_awaited = false;
	manager->close_cb = cb;
	manager->close_data = data;
	sim_event_after(sim_manager_world(manager), &manager->closed, SIM_MS);
}

static int on_found(struct blx__units *units, blx__units_found cb, void *data)
{
	struct sim_manager *manager = manager_of(units);
	char unit[SIM_UNIT_NAME_SIZE];
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		if (manager->list[i].env_epoch != 0 || manager->list[i].is_shared) {
			manager->copies->kind->name(i, unit);
			cb(data, "", unit);
		}
	}
	return 0;
}

static const struct blx__units_ops ops = {.call = on_call,
	.found = on_found,
	.watch = on_watch,
	.unwatch = on_unwatch,
	.hold = sim_guard_hold,
	.list_fault = sim_list_fault,
	.close = on_close};

void sim_manager_on_start(struct sim_manager *manager)
{
	unsigned i;

	if (!manager->is_off) {
		return;
	}
	manager->is_off = false;
	for (i = 0; manager->copies->kind->boot != NULL && i < manager->copies->count; i++) {
		manager->copies->kind->boot(&manager->list[i]);
	}
}

void sim_unit_switch_off(struct sim_unit *unit)
{
	sim_event_cancel(sim_manager_world(unit->manager), &unit->next);
	sim_event_cancel(sim_manager_world(unit->manager), &unit->crash);
	sim_unit_settle(unit, BLX_ECANCELED);
	unit->again = false;
	unit->note = 0;
	unit->copy_digest = 0;
	unit->is_shared = false;
	unit->manager->copies->kind->lose(unit);
	sim_parts_lose(unit);
}

static void lose_units(struct sim_manager *manager)
{
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i].waits = NULL;
		sim_unit_switch_off(&manager->list[i]);
	}
	while (!blx__list_empty(&manager->messages)) {
		sim_message_free(
			blx__container_of(manager->messages.next, struct sim_message, link));
	}
	manager->is_off = true;
	manager->env->boots++;
	sim_event_cancel(sim_manager_world(manager), &manager->shutdown.poll);
	sim_jobs_lose(manager);
	sim_guard_lose(manager);
}

void sim_manager_on_end(struct sim_manager *manager, bool power)
{
	struct blx__list *link;

	sim_manager_resume(manager);
	watches_end(manager);
	blx__list_foreach (link, &manager->messages) {
		blx__container_of(link, struct sim_message, link)->call = NULL;
	}
	sim_event_cancel(sim_manager_world(manager), &manager->closed);
	manager->holding.is_awaited = false;
	if (power) {
		lose_units(manager);
	}
}

/* ---- what happens by itself ----------------------------------------------------- */

static void on_back(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		sim_unit_tell_soon(&manager->list[i]);
	}
	sim_unit_tell_soon(&manager->shutdown.target);
}

void sim_manager_rescan(struct sim_manager *manager)
{
	sim_event_after(sim_manager_world(manager), &manager->rescan,
		sim_between(&manager->holds, SIM_MS, RESCAN_NS));
}

/* The bus is gone for a while: who waits is told so; what they asked for goes on. */
static void lose_bus(struct sim_manager *manager)
{
	struct blx__list *link;
	struct blx__list *tmp;
	unsigned i;

	manager->lost_until_ns =
		sim_manager_world(manager)->now_ns + sim_spread(&manager->rng, 20, 1500) * SIM_MS;
	sim_event_at(sim_manager_world(manager), &manager->back, manager->lost_until_ns);
	sim_tell(sim_manager_world(manager), manager->env->host.name, "  its bus is lost");
	for (i = 0; i < manager->copies->count; i++) {
		sim_event_cancel(sim_manager_world(manager), &manager->list[i].tell);
		sim_unit_tell_soon(&manager->list[i]);
	}
	blx__list_foreach_safe (link, tmp, &manager->messages) {
		struct sim_message *message = blx__container_of(link, struct sim_message, link);

		if (!message->told_next) {
			message_abandon(message, BLX_ECONNECT);
		}
	}
}

static void on_chance(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	struct sim_unit *unit =
		&manager->list[blx__rng_below(&manager->rng, manager->copies->count)];

	if (manager->calm) {
		return;
	}
	sim_event_after(sim_manager_world(manager), &manager->chance,
		sim_spread(&manager->rng, 200, 6000) * SIM_MS);
	switch (blx__rng_below(&manager->rng, 3)) {
	case 0:
		lose_bus(manager);
		break;
	case 1:
		if (sim_manager_world(manager)->now_ns >= manager->jobs.busy_until_ns &&
			!manager->is_off && !sim_manager_shuts_down(manager)) {
			manager->copies->kind->by_hand(unit); /* root needs no D-Bus */
		}
		break;
	default:
		manager->copies->kind->crash(unit);
		break;
	}
}

void sim_manager_calm(struct sim_manager *manager)
{
	manager->calm = true;
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_manager_init(struct sim_manager *manager, struct sim_env *env, struct sim_copies *copies,
	unsigned number)
{
	unsigned i;

	*manager = (struct sim_manager){.units.ops = &ops, .env = env, .copies = copies};
	manager->list = sim_alloc(copies->count * sizeof *manager->list);
	copies->managers[number] = manager;
	sim_world_rng(env->world, "manager", number, &manager->rng);
	sim_world_rng(env->world, "hangs", number, &manager->hangs);
	sim_world_rng(env->world, "crashes", number, &manager->crashes);
	sim_world_rng(env->world, "holds", number, &manager->holds);
	blx__list_init(&manager->messages);
	sim_jobs_init(manager, number);
	sim_event_init(&manager->chance, on_chance, manager);
	sim_event_init(&manager->back, on_back, manager);
	sim_event_init(&manager->rescan, on_back, manager);
	sim_event_init(&manager->closed, on_closed, manager);
	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i] = (struct sim_unit){
			.manager = manager, .number = i, .active = BLX_UNIT_INACTIVE};
		sim_event_init(&manager->list[i].tell, on_tell, &manager->list[i]);
		sim_parts_init(&manager->list[i]);
		copies->kind->init(&manager->list[i]);
	}
	manager->shutdown.target =
		(struct sim_unit){.manager = manager, .active = BLX_UNIT_INACTIVE};
	sim_event_init(&manager->shutdown.target.tell, on_tell, &manager->shutdown.target);
	sim_guard_init(manager);
	sim_event_after(
		env->world, &manager->chance, sim_spread(&manager->rng, 200, 6000) * SIM_MS);
}

void sim_manager_finish(struct sim_manager *manager)
{
	sim_manager_on_end(manager, true);
	sim_event_cancel(sim_manager_world(manager), &manager->chance);
	sim_event_cancel(sim_manager_world(manager), &manager->back);
	sim_event_cancel(sim_manager_world(manager), &manager->rescan);
	free(manager->list);
}
