/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hold of a simulated host, and the gate and the guard that obey it, as in units/hold.c and
 * sys/guard/. When the lease ends, PID 1 stops the bound units as soon as it can. The guard's
 * countdown does not wait for that: it kills each gated unit twice its stop timeout after the
 * lease. No later hold ends a countdown, and exclusive units start only after it.
 *
 * The guard's clock counts a suspension. Its countdown goes on during one, which stands for a kill
 * in the moment when the host resumes.
 */
#include "manager.h"

#include "address.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "member.h"
#include "mutate.h"
#include "systemd.h"

/* Clocks change their rate, so no event is planned further ahead. */
#define POLL_NS (20 * SIM_MS)

/* As in units/hold.c. */
#define STALE_LEASES_MAX 3

typedef unsigned long long ull;

/* ---- clocks --------------------------------------------------------------------- */

static uint64_t mono_of(struct sim_manager *manager)
{
	return blx__mono_ns(&manager->env->env);
}

uint64_t sim_manager_boot_ns(struct sim_manager *manager)
{
	const struct sim_suspension *suspension = &manager->suspension;
	uint64_t gone_ns = sim_manager_world(manager)->now_ns - suspension->began_ns;

	if (suspension->rate_ppm == 0 || sim_mutations.which == SIM_MUTATE_NO_BOOTTIME) {
		return mono_of(manager) + suspension->offset_ns;
	}
	return suspension->boot_ns + gone_ns * suspension->rate_ppm / 1000000;
}

uint64_t __wrap_blx__suspended_ns(struct blx__env *env);

uint64_t __wrap_blx__suspended_ns(struct blx__env *env)
{
	struct sim_manager *manager = &blx__container_of(env, struct sim_member, env.env)->manager;
	uint64_t boot_ns = sim_manager_boot_ns(manager);

	return boot_ns > mono_of(manager) ? boot_ns - mono_of(manager) : 0;
}

uint64_t sim_manager_by_clock(struct sim_manager *manager, uint64_t ns)
{
	uint64_t rate_ppm = manager->suspension.rate_ppm;

	return ns * 1000000 / (rate_ppm != 0 ? rate_ppm : manager->env->rate_ppm);
}

void sim_manager_suspend(struct sim_manager *manager, uint64_t for_ns)
{
	struct sim_world *world = sim_manager_world(manager);
	struct sim_suspension *suspension = &manager->suspension;

	if (suspension->rate_ppm != 0) {
		return;
	}
	suspension->boot_ns = sim_manager_boot_ns(manager);
	suspension->began_ns = world->now_ns;
	suspension->rate_ppm = manager->env->rate_ppm;
	sim_event_after(world, &suspension->end, for_ns);
	sim_env_drift(manager->env, 1);
	sim_env_pause(manager->env, for_ns);
	sim_jobs_stall(manager, false, world->now_ns + for_ns);
}

void sim_manager_resume(struct sim_manager *manager)
{
	struct sim_suspension *suspension = &manager->suspension;
	uint64_t boot_ns = sim_manager_boot_ns(manager);

	if (suspension->rate_ppm == 0) {
		return;
	}
	if (boot_ns > mono_of(manager) + suspension->offset_ns) {
		suspension->offset_ns = boot_ns - mono_of(manager);
	}
	sim_env_drift(manager->env, suspension->rate_ppm);
	suspension->rate_ppm = 0;
	sim_event_cancel(sim_manager_world(manager), &suspension->end);
}

static void on_resume(struct sim_event *event)
{
	sim_manager_resume(event->data);
}

/* ---- the gate ------------------------------------------------------------------- */

bool sim_unit_may_run(struct sim_unit *unit)
{
	return unit->held && (sim_manager_boot_ns(unit->manager) < unit->manager->guard.until_ns ||
				     (unit->note != 0 && unit->note == unit->env_epoch));
}

bool sim_unit_may_start(struct sim_unit *unit)
{
	if (unit->loaded.stays) {
		return sim_unit_may_run(unit) &&
		       (unit->note != 0 || sim_mutations.which == SIM_MUTATE_NO_CONDITION);
	}
	return unit->held && sim_manager_boot_ns(unit->manager) < unit->manager->guard.until_ns &&
	       !sim_guard_is_ending(unit->manager);
}

void sim_unit_judge_binding(struct sim_unit *unit)
{
	if (unit->leased_epoch != 0 && unit->leased_epoch == unit->env_epoch &&
		unit->loaded.stays && sim_unit_may_start(unit)) {
		sim_fail(unit->manager->copies->world, "unit %u is unbound on %c without a waiver",
			unit->number, 'A' + (int)unit->manager->env->host.number);
	}
}

void sim_unit_judge_promise(const struct sim_unit *unit)
{
	if (unit->promised_epoch != 0 && unit->promised_epoch == unit->epoch && unit->has_process &&
		unit->bound && sim_unit_fence_ns(unit, unit->written.stop_ns) > unit->promised_ns) {
		sim_fail(unit->manager->copies->world,
			"unit %u has more time on %c than is promised", unit->number,
			'A' + (int)unit->manager->env->host.number);
	}
}

void sim_unit_judge_stop(struct sim_unit *unit, const char *who)
{
	if (unit->must_stay && unit->note != 0 && unit->active == BLX_UNIT_ACTIVE) {
		sim_fail(unit->manager->copies->world, "unit %u stays on %c, but its %s stops it",
			unit->number, 'A' + (int)unit->manager->env->host.number, who);
	}
}

/* A start by hand seldom comes just now, so this does not wait for one. */
static void check_gates(struct sim_manager *manager)
{
	unsigned i;

	for (i = 0; i < manager->copies->count && i < SIM_PLAIN_UNITS; i++) {
		struct sim_unit *unit = &manager->list[i];

		sim_unit_judge_binding(unit);
		sim_unit_judge_promise(unit);
		if (unit->written.exists && !unit->env_incoming &&
			!manager->copies->is_excused[i] && sim_unit_may_run(unit) &&
			unit->env_epoch < manager->copies->epoch[i]) {
			sim_fail(manager->copies->world,
				"the gate of %c allows u%u with epoch %llu after %llu",
				'A' + (int)manager->env->host.number, i, (ull)unit->env_epoch,
				(ull)manager->copies->epoch[i]);
		}
	}
}

/* ---- the guard ------------------------------------------------------------------ */

static void guard_arm(struct sim_manager *manager, uint64_t at_ns)
{
	uint64_t now_ns = sim_manager_boot_ns(manager);
	uint64_t left_ns = sim_manager_by_clock(manager, at_ns > now_ns ? at_ns - now_ns : 0);

	if (sim_mutations.which != SIM_MUTATE_NO_GUARD) {
		sim_event_after(sim_manager_world(manager), &manager->guard.poll,
			left_ns < POLL_NS ? left_ns + SIM_US : POLL_NS);
	}
}

/* Of four hosts, one has a slow watchdog, and one an old guard. */
uint32_t sim_guard_floor_ms(const struct sim_manager *manager)
{
	static const uint32_t floors_ms[] = {10, 10, 40, 0};

	return floors_ms[manager->env->host.number % 4];
}

uint64_t sim_unit_fence_ns(const struct sim_unit *unit, uint64_t stop_ns)
{
	uint64_t limit_ns = unit->limit_ms * SIM_MS;

	return limit_ns != 0 && limit_ns < stop_ns && sim_mutations.which != SIM_MUTATE_NO_LIMIT
		       ? limit_ns
		       : stop_ns;
}

/* A reset leaves the processes time to die. */
static uint64_t kill_time_ns(const struct sim_unit *unit)
{
	return unit->manager->guard.ended_ns +
	       (sim_parts_reset(unit) ? 3 : 4) * sim_unit_fence_ns(unit, unit->written.stop_ns) / 2;
}

bool sim_unit_is_frozen(struct sim_unit *unit)
{
	return unit->written.exists && !unit->written.stays && sim_guard_is_ending(unit->manager) &&
	       sim_manager_boot_ns(unit->manager) >= kill_time_ns(unit) &&
	       sim_mutations.which != SIM_MUTATE_LATE_START;
}

static void unit_kill(struct sim_unit *unit)
{
	struct sim_manager *manager = unit->manager;

	if (sim_mutations.which == SIM_MUTATE_NO_KERNEL_KILL &&
		sim_manager_world(manager)->now_ns < manager->jobs.busy_until_ns) {
		return;
	}
	sim_unit_judge_stop(unit, "guard");
	sim_unit_note_stop(unit, 0);
	if (manager->copies->kind->kill(unit)) {
		manager->copies->killed++;
		sim_tell(sim_manager_world(manager), manager->env->host.name,
			"  the guard kills unit %u", unit->number);
	}
}

/* Returns when the host is reset for the note of a unit; UINT64_MAX: never. */
static uint64_t notes_scan(struct sim_manager *manager)
{
	uint64_t next_ns = UINT64_MAX;

	for (unsigned i = 0; i < manager->copies->count && !manager->is_off; i++) {
		struct sim_unit *unit = &manager->list[i];
		uint64_t reset_ns = manager->guard.ended_ns +
				    2 * sim_unit_fence_ns(unit, unit->parts.reset_stop_ns);

		unit->parts.is_fenced = unit->parts.is_fenced || !unit->written.stays;
		if (!sim_parts_reset(unit) || sim_mutations.which == SIM_MUTATE_NO_RESET) {
			continue;
		}
		if (sim_manager_boot_ns(manager) >= reset_ns) {
			sim_parts_reset_host(unit);
		}
		next_ns = reset_ns < next_ns ? reset_ns : next_ns;
	}
	return next_ns;
}

/* PID 1 stops a bound unit that waits for its restart. Another may wait for ever, and systemd has
 * removed its control group, by which the guard finds it. */
static bool has_cgroup(const struct sim_unit *unit)
{
	return sim_unit_is_active(unit) && (unit->bound || !sim_systemd_awaits_restart(unit));
}

/* Ends when PID 1 has noticed the end of the lease, and has no gated unit left. */
static void countdown_scan(struct sim_manager *manager)
{
	struct sim_guard *guard = &manager->guard;
	uint64_t now_ns = sim_manager_boot_ns(manager);
	uint64_t reset_ns = notes_scan(manager);
	uint64_t next_ns = now_ns + POLL_NS < reset_ns ? now_ns + POLL_NS : reset_ns;
	bool is_over = !sim_event_pending(&guard->notice) && reset_ns == UINT64_MAX;
	unsigned i;

	if (!sim_guard_is_ending(manager)) {
		return; /* the host was reset */
	}
	for (i = 0; i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];

		if (!unit->written.exists || unit->written.stays || !has_cgroup(unit)) {
			continue;
		}
		is_over = false;
		if (now_ns >= kill_time_ns(unit)) {
			unit_kill(unit);
		} else if (kill_time_ns(unit) < next_ns) {
			next_ns = kill_time_ns(unit);
		}
	}
	if (!is_over) {
		guard_arm(manager, next_ns);
		return;
	}
	guard->ended_ns = 0;
	if (now_ns < guard->until_ns) {
		guard_arm(manager, guard->until_ns);
	}
	sim_jobs_retry(manager);
}

/* The stop jobs of BindsTo=. */
static void on_notice(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	unsigned i;

	for (i = 0; i < manager->copies->count && sim_jobs_may_run(manager, event); i++) {
		if (!manager->list[i].loaded.stays) {
			sim_unit_judge_stop(&manager->list[i], "manager");
			manager->copies->kind->expire(&manager->list[i]);
		}
	}
}

static void countdown_begin(struct sim_manager *manager, uint64_t from_ns)
{
	manager->guard.ended_ns = from_ns;
	sim_event_after(sim_manager_world(manager), &manager->guard.notice, 0);
	for (unsigned i = 0; i < manager->copies->count; i++) {
		sim_address_sweep(&manager->list[i]);
	}
}

static void on_poll(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	struct sim_guard *guard = &manager->guard;

	if (!sim_guard_is_ending(manager)) {
		if (sim_manager_boot_ns(manager) < guard->until_ns) {
			guard_arm(manager, guard->until_ns);
			return;
		}
		countdown_begin(manager, guard->until_ns);
	}
	countdown_scan(manager);
}

/* ---- the hold ------------------------------------------------------------------- */

/* The member's clock is paused during a suspension. So each lease that the member may have
 * requested before one keeps the earlier offset. */
static void lease_take(struct sim_manager *manager, uint64_t asked_ns)
{
	struct sim_guard *guard = &manager->guard;

	if (guard->seen_ns != manager->suspension.offset_ns) {
		guard->seen_ns = manager->suspension.offset_ns;
		guard->doubts = STALE_LEASES_MAX + 1;
	}
	if (guard->doubts > 0 && asked_ns != guard->asked_ns && asked_ns > mono_of(manager)) {
		guard->doubts--;
	}
	if (guard->doubts == 0) {
		guard->trusted_ns = guard->seen_ns;
	}
	if (guard->until_ns <= sim_manager_boot_ns(manager)) {
		guard->since_ns = (int64_t)sim_manager_boot_ns(manager);
	}
	guard->asked_ns = asked_ns;
	guard->until_ns = asked_ns + guard->trusted_ns;
}

static int hold_result(struct sim_manager *manager, blx_error *error)
{
	const struct sim_guard *guard = &manager->guard;

	return guard->doubts > 0 && guard->asked_ns > mono_of(manager) &&
			       guard->until_ns <= sim_manager_boot_ns(manager)
		       ? blx__error_set(error, BLX_EBUSY, "hold: the host was suspended")
		       : 0;
}

static uint32_t limit_after_hold(const struct sim_unit *unit)
{
	bool is_shorter = unit->limit_ms != 0 && unit->limit_ms < unit->next_limit_ms;

	return unit->next_limit_ms == 0 || (unit->next_keeps_shorter && is_shorter)
		       ? unit->limit_ms
		       : unit->next_limit_ms;
}

/* The lease of another holder ends now. */
static void holder_take(struct sim_manager *manager, uint64_t holder)
{
	struct sim_guard *guard = &manager->guard;
	uint64_t now_ns = sim_manager_boot_ns(manager);

	if (blx__hold_displaces(&(struct blx__hold){.holder = holder}, guard->holder) &&
		guard->until_ns > now_ns) {
		sim_tell(sim_manager_world(manager), manager->env->host.name,
			"  the hold has another holder");
		guard->until_ns = now_ns;
		if (!sim_guard_is_ending(manager)) {
			countdown_begin(manager, now_ns);
			guard_arm(manager, now_ns);
		}
	}
	guard->holder = holder;
}

static void hold_apply(struct sim_manager *manager)
{
	struct sim_holding *holding = &manager->holding;
	size_t i;

	if (!holding->is_sent) {
		return;
	}
	holding->is_sent = false;
	holder_take(manager, holding->holder);
	for (i = 0; i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];
		bool was_held = unit->held;

		unit->held = unit->next_held;
		unit->next_held = false;
		if (unit->held) {
			unit->env_epoch = unit->next_epoch;
			unit->env_incoming = unit->next_incoming;
			unit->limit_ms = limit_after_hold(unit);
		}
		if (unit->held && unit->note != unit->env_epoch &&
			sim_mutations.which != SIM_MUTATE_STALE_NOTE) {
			unit->note = 0;
		}
		if (unit->held != was_held && unit->parts.has_note) {
			sim_unit_tell_soon(unit);
		}
		if (unit->held && !was_held && manager->copies->kind->allowed != NULL) {
			manager->copies->kind->allowed(unit);
		}
	}
	lease_take(manager, holding->until);
	check_gates(manager);
	if (!sim_guard_is_ending(manager)) {
		guard_arm(manager, manager->guard.until_ns);
	}
}

/* It takes effect, whatever became of the process. The word that it has may be lost. */
static void on_holding(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	struct sim_holding *holding = &manager->holding;
	blx_error error = BLX_ERROR_INIT;

	if (manager->suspension.rate_ppm != 0) {
		sim_event_after(sim_manager_world(manager), event, POLL_NS);
		return;
	}
	hold_apply(manager);
	if (!holding->is_awaited || !sim_env_wake(manager->env, event)) {
		return;
	}
	holding->is_awaited = false;
	if (hold_result(manager, &error) == 0 && sim_chance(&manager->holds, 10)) {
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

	PRE(!holding->is_awaited);
	hold_apply(manager); /* that of the process before */
	*holding = (struct sim_holding){.event = holding->event,
		.is_sent = true,
		.until = hold->until_ns,
		.holder = hold->holder,
		.done = hold->done,
		.data = hold->data};
	for (i = 0; i < hold->count; i++) {
		int number = manager->copies->kind->number(hold->units[i].unit);

		if (number >= 0) {
			manager->list[number].next_held = true;
			manager->list[number].next_epoch = hold->units[i].epoch;
			manager->list[number].next_incoming = hold->units[i].incoming;
			manager->list[number].next_limit_ms = hold->units[i].fence_ms;
			manager->list[number].next_keeps_shorter = hold->units[i].keeps_shorter;
		}
	}
	if (sim_chance(&manager->holds, 500)) {
		hold_apply(manager);
		return hold_result(manager, error);
	}
	holding->is_awaited = true;
	sim_event_after(sim_manager_world(manager), &holding->event,
		sim_spread(&manager->holds, 10 * SIM_US, 20 * SIM_MS));
	return BLX__HOLD_LATER;
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_guard_init(struct sim_manager *manager)
{
	sim_event_init(&manager->guard.poll, on_poll, manager);
	sim_event_init(&manager->guard.notice, on_notice, manager);
	sim_event_init(&manager->holding.event, on_holding, manager);
	sim_event_init(&manager->suspension.end, on_resume, manager);
}

void sim_guard_lose(struct sim_manager *manager)
{
	struct sim_world *world = sim_manager_world(manager);
	struct sim_guard *guard = &manager->guard;
	unsigned i;

	guard->until_ns = guard->ended_ns = guard->holder = guard->doubts = 0;
	guard->trusted_ns = guard->seen_ns = manager->suspension.offset_ns;
	manager->holding.is_sent = false;
	sim_event_cancel(world, &manager->holding.event);
	sim_event_cancel(world, &guard->poll);
	sim_event_cancel(world, &guard->notice);
	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i].held = manager->list[i].next_held = false;
		manager->list[i].limit_ms = 0;
	}
}
