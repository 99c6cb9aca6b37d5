/* SPDX-License-Identifier: Apache-2.0 */
/* The hold of a simulated host, and the guard and the gate that obey it. */
#include "manager.h"

#include "base/assert.h"
#include "base/error.h"
#include "mutate.h"

typedef unsigned long long ull;

static uint64_t mono_of(struct sim_manager *manager)
{
	return blx__mono_ns(&manager->env->env);
}

bool sim_unit_may_run(struct sim_unit *unit)
{
	return unit->held && mono_of(unit->manager) < unit->manager->hold_until;
}

/* Clocks change their rate: it looks again. */
static void guard_arm(struct sim_manager *manager)
{
	uint64_t now = mono_of(manager);
	uint64_t left = manager->hold_until > now ? manager->hold_until - now : 0;

	sim_event_after(sim_manager_world(manager), &manager->guard,
		sim_manager_by_clock(manager, left) < 20 * SIM_MS
			? sim_manager_by_clock(manager, left) + SIM_US
			: 20 * SIM_MS);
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

int sim_guard_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	struct sim_manager *manager = (struct sim_manager *)units;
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
	sim_event_after(sim_manager_world(manager), &holding->event,
		sim_spread(&manager->holds, 10 * SIM_US, 20 * SIM_MS));
	return BLX__HOLD_LATER;
}

void sim_guard_init(struct sim_manager *manager)
{
	sim_event_init(&manager->guard, on_guard, manager);
	sim_event_init(&manager->holding.event, on_holding, manager);
}
