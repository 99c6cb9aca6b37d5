/* SPDX-License-Identifier: Apache-2.0 */
#include "manager.h"

#include "base/assert.h"
#include "base/error.h"
#include "sim/memory.h"
#include "mutate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef unsigned long long ull;

static struct sim_manager *manager_of(struct blx__units *units)
{
	return (struct sim_manager *)units;
}

static struct sim_world *world_of(const struct sim_manager *manager)
{
	return manager->env->world;
}

static uint64_t mono_of(struct sim_manager *manager)
{
	return blx__mono_ns(&manager->env->env);
}

int sim_unit_number(const char *unit)
{
	return unit[0] == 'u' && unit[1] >= '0' && unit[1] < '0' + SIM_UNITS ? unit[1] - '0' : -1;
}

/* ---- copies --------------------------------------------------------------------- */

static bool has_copy(const struct sim_unit *unit)
{
	return unit->active != BLX_UNIT_INACTIVE && unit->active != BLX_UNIT_HAS_FAILED;
}

/* Returns how many copies run that an operator has said to be off. */
static unsigned written_off(const struct sim_copies *copies, unsigned i)
{
	unsigned count = 0;
	unsigned host;

	for (host = 0; host < SIM_HOSTS_MAX; host++) {
		const struct sim_manager *manager = copies->managers[host];

		count += manager != NULL && manager->written_off && has_copy(&manager->list[i]) &&
			 !manager->list[i].bound;
	}
	return count;
}

static void copy_begins(struct sim_unit *unit)
{
	struct sim_copies *copies = unit->manager->copies;
	unsigned host = unit->manager->env->host.number;
	unsigned i = unit->number;

	copies->starts++;
	unit->bound = unit->gated;
	if (copies->bound[i] > 0 || (unit->bound && copies->running[i] > written_off(copies, i))) {
		sim_fail(copies->world, "u%u runs on %c, and now on %c, too", i,
			'A' + (int)copies->where[i], 'A' + (int)host);
	}
	if (unit->bound && unit->epoch < copies->epoch[i]) {
		sim_fail(copies->world, "u%u is started on %c with epoch %llu after %llu", i,
			'A' + (int)host, (ull)unit->epoch, (ull)copies->epoch[i]);
	}
	if (unit->bound && unit->epoch == copies->epoch[i] && unit->epoch != 0 &&
		copies->where[i] != host) {
		sim_fail(copies->world, "u%u is started on %c with epoch %llu, which %c had", i,
			'A' + (int)host, (ull)unit->epoch, 'A' + (int)copies->where[i]);
	}
	copies->epoch[i] = unit->epoch > copies->epoch[i] ? unit->epoch : copies->epoch[i];
	copies->running[i]++;
	copies->bound[i] += unit->bound;
	copies->where[i] = host;
}

/* One from a command line: it is loaded while it runs. */
static bool is_transient(const struct sim_unit *unit)
{
	return unit->number % 2 == 1;
}

/* ---- telling -------------------------------------------------------------------- */

static bool is_lost(const struct sim_manager *manager)
{
	return world_of(manager)->now_ns < manager->lost_until_ns;
}

void sim_unit_tell_soon(struct sim_unit *unit)
{
	if (unit->watch != NULL && !sim_event_pending(&unit->tell)) {
		sim_event_after(world_of(unit->manager), &unit->tell,
			sim_spread(&unit->manager->rng, 10 * SIM_US, 20 * SIM_MS));
	}
}

static void describe(const struct sim_unit *unit, blx_unit_status *status)
{
	status->load = is_transient(unit) && !has_copy(unit) ? BLX_UNIT_NOT_FOUND : BLX_UNIT_LOADED;
	status->job = unit->active == BLX_UNIT_ACTIVATING || unit->active == BLX_UNIT_DEACTIVATING;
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

static void set_active(struct sim_unit *unit, int active)
{
	bool had = has_copy(unit);
	bool unloaded = active == BLX_UNIT_HAS_FAILED && is_transient(unit);

	unit->active = unloaded ? BLX_UNIT_INACTIVE : active;
	if (!had && has_copy(unit)) {
		copy_begins(unit);
	} else if (had && !has_copy(unit)) {
		unit->manager->copies->running[unit->number]--;
		unit->manager->copies->bound[unit->number] -= unit->bound;
	}
	sim_tell(world_of(unit->manager), unit->manager->env->host.name, "  u%u is %s, epoch %llu",
		unit->number, blx_unit_active_text(active), (ull)unit->epoch);
	sim_unit_tell_soon(unit);
}

static void message_free(struct sim_message *message)
{
	sim_event_cancel(world_of(message->manager), &message->event);
	blx__list_remove(&message->link);
	free(message);
}

/* On its way back. */
void sim_message_reply(struct sim_message *message, int code)
{
	message->code = code;
	message->told_next = true;
	sim_event_after(world_of(message->manager), &message->event,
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
		message_free(message);
		call->done(call, &error);
		sim_env_leave(manager->env);
		return;
	}
	message_free(message);
}

/* ---- units ---------------------------------------------------------------------- */

bool sim_unit_may_run(struct sim_unit *unit)
{
	return unit->held && mono_of(unit->manager) < unit->manager->hold_until;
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

static void begin_start(struct sim_unit *unit, struct sim_message *message)
{
	struct sim_manager *manager = unit->manager;
	uint64_t took_ns;

	if (unit->gated && !sim_unit_may_run(unit)) {
		manager->copies->denied++;
		unit->waits = message;
		sim_unit_settle(unit, BLX_ESKIPPED);
		return;
	}
	unit->waits = message;
	unit->epoch = message != NULL && !unit->gated ? message->epoch : unit->env_epoch;
	unit->ends = !manager->calm && sim_chance(&manager->rng, 60) ? BLX_EFAILED : 0;
	took_ns = sim_spread(&manager->rng, 1, 300) * SIM_MS;
	if (!manager->calm && sim_chance(&manager->hangs, 30)) {
		manager->copies->hung++;
		unit->ends = BLX_ETIMEOUT;
		took_ns = sim_spread(&manager->hangs, 500, 8000) * SIM_MS;
	}
	set_active(unit, BLX_UNIT_ACTIVATING);
	sim_event_after(world_of(manager), &unit->next, took_ns);
}

static void begin_stop(struct sim_unit *unit)
{
	struct sim_manager *manager = unit->manager;
	uint64_t most = 2 * unit->stop_ns;

	if (!has_copy(unit) || unit->active == BLX_UNIT_DEACTIVATING) {
		return;
	}
	sim_unit_settle(unit, BLX_ECANCELED);
	set_active(unit, BLX_UNIT_DEACTIVATING);
	sim_event_after(world_of(manager), &unit->next,
		sim_manager_by_clock(
			manager, sim_chance(&manager->rng, 200)
					 ? most
					 : sim_spread(&manager->rng, 1 * SIM_MS, most)));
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
	if (unit->ends == 0 && sim_chance(&unit->manager->crashes, 100)) {
		sim_event_after(world_of(unit->manager), &unit->crash,
			sim_spread(&unit->manager->crashes, 1, 3000) * SIM_MS);
	}
}

static void crash(struct sim_unit *unit)
{
	if (unit->active == BLX_UNIT_ACTIVE && !unit->manager->calm) {
		unit->manager->copies->crashed++;
		set_active(unit, BLX_UNIT_HAS_FAILED);
	}
}

static void on_crash(struct sim_event *event)
{
	crash(event->data);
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

	if (unit->active == BLX_UNIT_DEACTIVATING) {
		on_stopped(unit);
	} else {
		on_started(unit);
	}
}

/* ---- calls ---------------------------------------------------------------------- */

/* One that runs already is bound to the guard, or not any more. */
static void bind(struct sim_unit *unit, bool exclusive)
{
	unit->gated = exclusive;
	if (has_copy(unit) && unit->bound != exclusive) {
		unit->manager->copies->bound[unit->number] += exclusive ? 1u : -1u;
		unit->bound = exclusive;
	}
}

static void perform_start(struct sim_unit *unit, struct sim_message *message)
{
	bind(unit, message->exclusive);
	if (unit->active == BLX_UNIT_ACTIVE && message->verb == BLX_UNIT_START) {
		sim_message_reply(message, 0); /* it is as it is to be */
		return;
	}
	if (unit->waits != NULL || unit->active == BLX_UNIT_ACTIVATING) {
		sim_unit_settle(unit, BLX_ECANCELED);
	}
	unit->stop_ns = message->stop_ns;
	if (has_copy(unit)) {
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

	if (!has_copy(unit)) {
		sim_message_reply(message, 0);
		return;
	}
	begin_stop(unit);
	sim_unit_settle(unit, BLX_ECANCELED);
	unit->again = false;
	unit->waits = message;
	if (message->verb == BLX_UNIT_KILL) {
		sim_event_after(world_of(manager), &unit->next, SIM_MS);
	}
}

static void perform(struct sim_unit *unit, struct sim_message *message)
{
	if (message->verb == BLX_UNIT_START || message->verb == BLX_UNIT_RESTART) {
		perform_start(unit, message);
	} else {
		perform_stop(unit, message);
	}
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
	sim_event_after(world_of(manager), &message->event,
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
		sim_event_cancel(world_of(manager), &unit->tell);
	}
}

/* ---- the guard ------------------------------------------------------------------ */

/* Clocks change their rate: it looks again. */
static void guard_arm(struct sim_manager *manager)
{
	uint64_t now = mono_of(manager);
	uint64_t left = manager->hold_until > now ? manager->hold_until - now : 0;

	sim_event_after(world_of(manager), &manager->guard,
		sim_manager_by_clock(manager, left) < 20 * SIM_MS
			? sim_manager_by_clock(manager, left) + SIM_US
			: 20 * SIM_MS);
}

static void expire(struct sim_unit *unit)
{
	if (has_copy(unit) && unit->bound && unit->active != BLX_UNIT_DEACTIVATING) {
		unit->manager->copies->guarded++;
		unit->again = false;
		begin_stop(unit);
	}
}

static void on_guard(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	unsigned i;

	if (mono_of(manager) < manager->hold_until) {
		guard_arm(manager);
		return;
	}
	for (i = 0; i < manager->copies->count; i++) {
		manager->copies->kind->expire(&manager->list[i]);
	}
}

/* A start by hand seldom comes just now, so this does not wait for one. */
static void check_gates(struct sim_manager *manager)
{
	unsigned i;

	for (i = 0; i < manager->copies->count && i < SIM_UNITS; i++) {
		struct sim_unit *unit = &manager->list[i];

		if (unit->gated && !unit->env_incoming && sim_unit_may_run(unit) &&
			unit->env_epoch < manager->copies->epoch[i]) {
			sim_fail(manager->copies->world,
				"the gate of %c allows u%u with epoch %llu after %llu",
				'A' + (int)manager->env->host.number, i, (ull)unit->env_epoch,
				(ull)manager->copies->epoch[i]);
		}
	}
}

static void hold_apply(struct sim_manager *manager)
{
	struct sim_holding *holding = &manager->holding;
	size_t i;

	if (!holding->is_sent) {
		return;
	}
	holding->is_sent = false;
	for (i = 0; i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];
		bool was_held = unit->held;

		unit->held = unit->next_held;
		unit->next_held = false;
		if (unit->held) {
			unit->env_epoch = unit->next_epoch;
			unit->env_incoming = unit->next_incoming;
		}
		if (unit->held && !was_held && manager->copies->kind->allowed != NULL) {
			manager->copies->kind->allowed(unit);
		}
	}
	manager->hold_until = holding->until;
	check_gates(manager);
	if (sim_mutations.which != SIM_MUTATE_NO_GUARD) {
		guard_arm(manager);
	}
}

/* It takes effect, whatever became of the process. The word that it has may be lost. */
static void on_holding(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	struct sim_holding *holding = &manager->holding;
	blx_error error = BLX_ERROR_INIT;

	hold_apply(manager);
	if (!holding->is_awaited || !sim_env_wake(manager->env, event)) {
		return;
	}
	holding->is_awaited = false;
	if (sim_chance(&manager->holds, 10)) {
		(void)blx__error_set(&error, BLX_ECONNECT, "hold: no answer");
	}
	holding->done(holding->data, &error);
	sim_env_leave(manager->env);
}

static int on_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	struct sim_manager *manager = manager_of(units);
	struct sim_holding *holding = &manager->holding;
	size_t i;

	(void)error;
	PRE(!holding->is_awaited);
	hold_apply(manager); /* that of the process before */
	*holding = (struct sim_holding){.event = holding->event,
		.is_sent = true,
		.until = hold->until_ns,
		.done = hold->done,
		.data = hold->data};
	for (i = 0; i < hold->count; i++) {
		int number = manager->copies->kind->number(hold->units[i].unit);

		if (number >= 0) {
			manager->list[number].next_held = true;
			manager->list[number].next_epoch = hold->units[i].epoch;
			manager->list[number].next_incoming = hold->units[i].incoming;
		}
	}
	if (sim_chance(&manager->holds, 500)) {
		hold_apply(manager);
		return 0;
	}
	holding->is_awaited = true;
	sim_event_after(world_of(manager), &holding->event,
		sim_spread(&manager->holds, 10 * SIM_US, 20 * SIM_MS));
	return BLX__HOLD_LATER;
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
		sim_event_cancel(world_of(manager), &manager->list[i].tell);
	}
	manager->holding.is_awaited = false;
	manager->close_cb = cb;
	manager->close_data = data;
	sim_event_after(world_of(manager), &manager->closed, SIM_MS);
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
	.hold = on_hold,
	.close = on_close};

static void lose(struct sim_unit *unit)
{
	if (has_copy(unit)) {
		set_active(unit, BLX_UNIT_INACTIVE);
	}
}

static void lose_units(struct sim_manager *manager)
{
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];

		sim_event_cancel(world_of(manager), &unit->next);
		sim_event_cancel(world_of(manager), &unit->crash);
		unit->waits = NULL;
		unit->again = false;
		unit->held = false;
		unit->next_held = false;
		manager->copies->kind->lose(unit);
	}
	while (!blx__list_empty(&manager->messages)) {
		message_free(blx__container_of(manager->messages.next, struct sim_message, link));
	}
	manager->hold_until = 0;
	manager->holding.is_sent = false;
	sim_event_cancel(world_of(manager), &manager->holding.event);
	sim_event_cancel(world_of(manager), &manager->guard);
}

void sim_manager_on_end(struct sim_manager *manager, bool power)
{
	struct blx__list *link;
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i].watch = NULL;
		sim_event_cancel(world_of(manager), &manager->list[i].tell);
	}
	blx__list_foreach (link, &manager->messages) {
		blx__container_of(link, struct sim_message, link)->call = NULL;
	}
	sim_event_cancel(world_of(manager), &manager->closed);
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
		world_of(manager)->now_ns + sim_spread(&manager->rng, 20, 1500) * SIM_MS;
	sim_event_at(world_of(manager), &manager->back, manager->lost_until_ns);
	sim_tell(world_of(manager), manager->env->host.name, "  its bus is lost");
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

/* Somebody on the host does it by hand. */
static void by_hand(struct sim_unit *unit)
{
	unit->manager->copies->behind++;
	if (sim_chance(&unit->manager->rng, 500)) {
		begin_stop(unit);
	} else if (!has_copy(unit) && unit->stop_ns != 0 && unit->gated) {
		/* One that is shared would run on: what is started by hand is nobody's. */
		begin_start(unit, NULL);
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
	sim_event_after(
		world_of(manager), &manager->chance, sim_spread(&manager->rng, 200, 6000) * SIM_MS);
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

void sim_manager_end_shared(struct sim_manager *manager)
{
	struct blx__list *link;
	struct blx__list *tmp;
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];

		if (has_copy(unit) && !unit->bound) {
			sim_event_cancel(world_of(manager), &unit->next);
			sim_unit_settle(unit, BLX_ECANCELED);
			unit->again = false;
			set_active(unit, BLX_UNIT_INACTIVE);
		}
	}
	/* Nor does anything start that was still asked for. */
	blx__list_foreach_safe (link, tmp, &manager->messages) {
		struct sim_message *message = blx__container_of(link, struct sim_message, link);

		if (!message->exclusive) {
			message_free(message);
		}
	}
}

void sim_manager_calm(struct sim_manager *manager)
{
	manager->calm = true;
}

/* ---- the whole ------------------------------------------------------------------ */

/* Earlier members have left some units running, and no record knows them. */
static void init(struct sim_unit *unit)
{
	sim_event_init(&unit->next, on_next, unit);
	sim_event_init(&unit->crash, on_crash, unit);
	if (unit->number == SIM_LEFT + unit->manager->env->host.number) {
		unit->env_epoch = unit->epoch = 1;
		unit->stop_ns = 100 * SIM_MS;
		unit->gated = true;
		set_active(unit, BLX_UNIT_ACTIVE);
	}
}

static void name(unsigned number, char ret_unit[SIM_UNIT_NAME_SIZE])
{
	(void)snprintf(ret_unit, SIM_UNIT_NAME_SIZE, "u%u.service", number);
}

void sim_copies_init(struct sim_copies *copies, struct sim_world *world)
{
	static const struct sim_unit_kind kind = {.number = sim_unit_number,
		.name = name,
		.init = init,
		.describe = describe,
		.perform = perform,
		.expire = expire,
		.by_hand = by_hand,
		.crash = crash,
		.lose = lose};

	*copies = (struct sim_copies){.world = world, .kind = &kind, .count = SIM_UNITS};
}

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
	sim_event_init(&manager->guard, on_guard, manager);
	sim_event_init(&manager->chance, on_chance, manager);
	sim_event_init(&manager->back, on_back, manager);
	sim_event_init(&manager->closed, on_closed, manager);
	sim_event_init(&manager->holding.event, on_holding, manager);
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
	sim_event_cancel(world_of(manager), &manager->chance);
	sim_event_cancel(world_of(manager), &manager->back);
	free(manager->list);
}
