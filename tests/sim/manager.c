/* SPDX-License-Identifier: Apache-2.0 */
#include "manager.h"

#include "base/assert.h"
#include "base/error.h"
#include "sim/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct sim_manager *manager_of(struct blx__units *units)
{
	return (struct sim_manager *)units;
}

/* ---- telling -------------------------------------------------------------------- */

static bool is_lost(const struct sim_manager *manager)
{
	return sim_manager_world(manager)->now_ns < manager->lost_until_ns;
}

void sim_unit_tell_soon(struct sim_unit *unit)
{
	if (unit->watch != NULL && !sim_event_pending(&unit->tell)) {
		sim_event_after(sim_manager_world(unit->manager), &unit->tell,
			sim_spread(&unit->manager->rng, 10 * SIM_US, 20 * SIM_MS));
	}
}

static void on_tell(struct sim_event *event)
{
	struct sim_unit *unit = event->data;
	struct sim_manager *manager = unit->manager;
	blx_unit_status status = {
		.size = sizeof status, .active = is_lost(manager) ? BLX_UNIT_LOST : unit->active};

	if (unit->watch == NULL || !sim_env_wake(manager->env, event)) {
		return;
	}
	manager->copies->kind->describe(unit, &status);
	unit->watch->changed(unit->watch, &status);
	sim_env_leave(manager->env);
}

void sim_message_free(struct sim_message *message)
{
	sim_event_cancel(sim_manager_world(message->manager), &message->event);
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

static void deliver(struct sim_message *message)
{
	struct sim_manager *manager = message->manager;
	struct blx__unit_call *call = message->call;
	blx_error error = BLX_ERROR_INIT;

	if (call != NULL) {
		if (!sim_env_wake(manager->env, &message->event)) {
			return;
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

uint64_t sim_manager_by_clock(struct sim_manager *manager, uint64_t ns)
{
	return ns * 1000000 / manager->env->rate_ppm;
}

static void on_message(struct sim_event *event)
{
	struct sim_message *message = event->data;
	struct sim_unit *unit = &message->manager->list[message->unit];

	if (message->told_next) {
		deliver(message);
	} else {
		message->manager->copies->kind->perform(unit, message);
	}
}

static void on_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct sim_manager *manager = manager_of(units);
	struct sim_message *message = sim_alloc(sizeof *message);
	int number = manager->copies->kind->number(call->unit);

	PRE(number >= 0);
	message->manager = manager;
	message->unit = (unsigned)number;
	message->verb = call->verb;
	message->stop_ns = call->setup != NULL ? call->setup->stop_timeout_ms * SIM_MS : SIM_S;
	message->exclusive = call->setup == NULL || call->setup->exclusive;
	message->epoch = call->setup != NULL ? call->setup->epoch : 0;
	message->call = call;
	blx__list_init(&message->link);
	blx__list_push_back(&manager->messages, &message->link);
	sim_event_init(&message->event, on_message, message);
	if (is_lost(manager)) {
		sim_message_reply(message, BLX_ECONNECT);
		return;
	}
	sim_event_after(sim_manager_world(manager), &message->event,
		sim_spread(&manager->rng, 10 * SIM_US, 20 * SIM_MS));
}

static int on_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	struct sim_manager *manager = manager_of(units);
	int number = manager->copies->kind->number(watch->unit);

	if (number < 0) {
		return blx__error_set(error, BLX_EPERM, "%s: none of this host's", watch->unit);
	}
	manager->list[number].watch = watch;
	manager->list[number].gated |= watch->gated;
	if (manager->list[number].stop_ns == 0 && watch->gated) {
		manager->list[number].stop_ns = watch->stop_timeout_ms * SIM_MS;
	}
	sim_unit_tell_soon(&manager->list[number]);
	return 0;
}

static void on_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	struct sim_manager *manager = manager_of(units);
	struct sim_unit *unit = &manager->list[manager->copies->kind->number(watch->unit)];

	if (unit->watch == watch) {
		unit->watch = NULL;
		sim_event_cancel(sim_manager_world(manager), &unit->tell);
	}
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
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i].watch = NULL;
		sim_event_cancel(sim_manager_world(manager), &manager->list[i].tell);
	}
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
		if (manager->list[i].env_epoch != 0) {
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
	.close = on_close};

static void lose_units(struct sim_manager *manager)
{
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];

		sim_event_cancel(sim_manager_world(manager), &unit->next);
		sim_event_cancel(sim_manager_world(manager), &unit->crash);
		unit->waits = NULL;
		unit->again = false;
		unit->held = false;
		unit->next_held = false;
		manager->copies->kind->lose(unit);
	}
	while (!blx__list_empty(&manager->messages)) {
		sim_message_free(
			blx__container_of(manager->messages.next, struct sim_message, link));
	}
	manager->hold_until = 0;
	manager->holding.is_sent = false;
	sim_event_cancel(sim_manager_world(manager), &manager->holding.event);
	sim_event_cancel(sim_manager_world(manager), &manager->guard);
}

void sim_manager_on_end(struct sim_manager *manager, bool power)
{
	struct blx__list *link;
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i].watch = NULL;
		sim_event_cancel(sim_manager_world(manager), &manager->list[i].tell);
	}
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
		sim_unit_tell_soon(&manager->list[i]);
	}
	blx__list_foreach_safe (link, tmp, &manager->messages) {
		struct sim_message *message = blx__container_of(link, struct sim_message, link);
		struct sim_message *word;

		if (message->call == NULL || message->told_next) {
			continue;
		}
		word = sim_alloc(sizeof *word);
		*word = *message;
		message->call = NULL;
		blx__list_init(&word->link);
		blx__list_push_front(&manager->messages, &word->link);
		sim_event_init(&word->event, on_message, word);
		sim_message_reply(word, BLX_ECONNECT);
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
		manager->copies->kind->by_hand(unit);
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
	sim_guard_init(manager);
	sim_event_init(&manager->chance, on_chance, manager);
	sim_event_init(&manager->back, on_back, manager);
	sim_event_init(&manager->closed, on_closed, manager);
	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i] = (struct sim_unit){
			.manager = manager, .number = i, .active = BLX_UNIT_INACTIVE};
		sim_event_init(&manager->list[i].tell, on_tell, &manager->list[i]);
		copies->kind->init(&manager->list[i]);
	}
	sim_event_after(
		env->world, &manager->chance, sim_spread(&manager->rng, 200, 6000) * SIM_MS);
}

void sim_manager_finish(struct sim_manager *manager)
{
	sim_manager_on_end(manager, true);
	sim_event_cancel(sim_manager_world(manager), &manager->chance);
	sim_event_cancel(sim_manager_world(manager), &manager->back);
	free(manager->list);
}
