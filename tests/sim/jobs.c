/* SPDX-License-Identifier: Apache-2.0 */
/*
 * PID 1 of a simulated host does one thing at a time. While it reloads or hangs, it runs no job,
 * notices no exit and answers no call. While only D-Bus is stopped, jobs go on, and calls, answers
 * and signals wait. Calls that have waited are performed in the order of their arrival.
 */
#include "manager.h"

/* The longest time in which the real table notices a hang. */
#define NOTICE_NS (6 * SIM_S)

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Returns false, and lets the event come again, if that time has not come. */
static bool event_is_due(struct sim_manager *manager, struct sim_event *event, uint64_t at_ns)
{
	if (sim_manager_world(manager)->now_ns >= at_ns) {
		return true;
	}
	sim_event_at(sim_manager_world(manager), event, at_ns);
	return false;
}

static uint64_t silent_until_ns(const struct sim_jobs *jobs)
{
	return later(jobs->busy_until_ns, jobs->bus_until_ns);
}

static struct sim_message *message_pop(struct blx__list *list)
{
	struct blx__list *link = blx__list_pop_front(list);

	return link != NULL ? blx__container_of(link, struct sim_message, queued) : NULL;
}

/* ---- reloads -------------------------------------------------------------------- */

static void reload_begin(struct sim_manager *manager)
{
	struct sim_world *world = sim_manager_world(manager);
	struct sim_jobs *jobs = &manager->jobs;
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i].loading = manager->list[i].written;
	}
	manager->copies->reloads++;
	jobs->is_reload_due = false;
	sim_jobs_stall(
		manager, false, later(world->now_ns, silent_until_ns(jobs)) + jobs->reload_ns);
	sim_event_at(world, &jobs->reload, jobs->busy_until_ns);
}

/* The member has one reload in flight at most, and one pending. */
void sim_jobs_write_gate(struct sim_unit *unit, struct sim_gate gate)
{
	struct sim_manager *manager = unit->manager;

	if (!sim_gate_is(unit->written, gate)) {
		unit->written = gate;
		manager->jobs.is_reload_due = true;
	}
	if (manager->jobs.is_reload_due && !sim_event_pending(&manager->jobs.reload)) {
		reload_begin(manager);
	}
}

/* Returns whether the call has to wait. A transient unit brings its gate along. */
static bool message_must_wait(struct sim_message *message)
{
	struct sim_unit *unit = &message->manager->list[message->unit];
	bool starts = message->verb == BLX_UNIT_START || message->verb == BLX_UNIT_RESTART ||
		      message->verb == BLX__UNIT_PREPARE;
	struct sim_gate gate = {0};

	if (starts && message->exclusive) {
		gate = (struct sim_gate){
			.exists = true, .stays = message->stays, .stop_ns = message->stop_ns};
	}
	if (!starts && message->verb != BLX__UNIT_RELEASE) {
		return false;
	}
	if (gate.exists && !gate.stays && sim_guard_is_ending(message->manager)) {
		return true;
	}
	if (message->call != NULL) {
		unit->note = gate.stays ? message->epoch : 0;
	} else if (sim_unit_is_active(unit) && unit->loaded.exists) {
		gate.stays = unit->loaded.stays; /* only the caller changes that */
	}
	if (message->is_transient) {
		unit->written = unit->loading = unit->loaded = gate;
		return false;
	}
	if (sim_gate_is(unit->loaded, gate) && sim_gate_is(unit->written, gate)) {
		return false;
	}
	if (message->call != NULL) {
		sim_jobs_write_gate(unit, gate);
	}
	return true;
}

/* A start that has to wait has not reached PID 1 yet, so a stop can take it back. */
static void cancel_gating(struct sim_manager *manager, unsigned unit)
{
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &manager->jobs.gating) {
		struct sim_message *message = blx__container_of(link, struct sim_message, queued);

		if (message->unit == unit) {
			blx__list_remove(link);
			sim_message_reply(message, BLX_ECANCELED);
		}
	}
}

static void message_perform(struct sim_message *message)
{
	struct sim_manager *manager = message->manager;
	const struct blx__unit_watch *watch = manager->list[message->unit].watches[0];

	if (message->verb == BLX_UNIT_STOP || message->verb == BLX_UNIT_KILL ||
		message->verb == BLX__UNIT_HALT) {
		cancel_gating(manager, message->unit);
	} else if (message->verb == BLX__UNIT_RELEASE && watch != NULL && watch->gated) {
		sim_message_reply(message, BLX_EBUSY);
		return;
	} else if (message->verb != BLX__UNIT_RELEASE && sim_manager_shuts_down(manager)) {
		sim_message_reply(message, BLX_EFAILED);
		return;
	}
	if (!message_must_wait(message)) {
		if (message->verb == BLX__UNIT_RELEASE) {
			sim_message_reply(message, 0);
		} else {
			manager->copies->kind->perform(&manager->list[message->unit], message);
		}
	} else if (message->call != NULL) {
		blx__list_push_back(&manager->jobs.gating, &message->queued);
	} else {
		sim_message_free(message); /* nobody is there to take its next step */
	}
}

static void queue_flush(struct sim_manager *manager)
{
	struct sim_jobs *jobs = &manager->jobs;

	while (!blx__list_empty(&jobs->queue) &&
		event_is_due(manager, &jobs->resume, silent_until_ns(jobs))) {
		message_perform(message_pop(&jobs->queue));
	}
}

static void on_resume(struct sim_event *event)
{
	queue_flush(event->data);
}

/* They go first: calls that have come in since may be stops, which must not be overtaken. */
void sim_jobs_retry(struct sim_manager *manager)
{
	struct sim_jobs *jobs = &manager->jobs;

	while (!blx__list_empty(&jobs->gating)) {
		struct sim_message *message =
			blx__container_of(jobs->gating.prev, struct sim_message, queued);

		blx__list_remove(&message->queued);
		if (message->call != NULL) {
			blx__list_push_front(&jobs->queue, &message->queued);
		} else {
			sim_message_free(message);
		}
	}
	queue_flush(manager);
}

static void on_reloaded(struct sim_event *event)
{
	struct sim_manager *manager = event->data;
	struct sim_jobs *jobs = &manager->jobs;
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];

		if (unit->loaded.stays != unit->loading.stays) {
			sim_unit_tell_soon(unit);
		}
		if (unit->loaded.exists != unit->loading.exists) {
			sim_tell(sim_manager_world(manager), manager->env->host.name,
				"  the gate of unit %u is %s", i,
				unit->loading.exists ? "loaded" : "gone");
			sim_unit_tell_soon(unit);
		}
		unit->loaded = unit->loading;
	}
	if (jobs->is_reload_due) {
		reload_begin(manager);
	}
	sim_jobs_retry(manager);
}

/* ---- waiting for PID 1 ---------------------------------------------------------- */

void sim_jobs_submit(struct sim_message *message)
{
	blx__list_push_back(&message->manager->jobs.queue, &message->queued);
	queue_flush(message->manager);
}

bool sim_jobs_may_run(struct sim_manager *manager, struct sim_event *event)
{
	return event_is_due(manager, event, manager->jobs.busy_until_ns);
}

bool sim_jobs_may_answer(struct sim_manager *manager, struct sim_event *event)
{
	queue_flush(manager);
	return event_is_due(manager, event, silent_until_ns(&manager->jobs));
}

/* A stall that begins in the instant in which another ends continues that one, because PID 1 has
 * answered no ping in between. So a hang that the watches know of ends only in on_notice(). */
void sim_jobs_stall(struct sim_manager *manager, bool is_bus_only, uint64_t until_ns)
{
	struct sim_jobs *jobs = &manager->jobs;
	uint64_t *until = is_bus_only ? &jobs->bus_until_ns : &jobs->busy_until_ns;

	if (sim_manager_world(manager)->now_ns > silent_until_ns(jobs)) {
		jobs->hangs_ns = 0;
	}
	*until = later(*until, until_ns);
}

bool sim_jobs_are_known_to_hang(const struct sim_manager *manager)
{
	const struct sim_jobs *jobs = &manager->jobs;
	uint64_t now_ns = sim_manager_world(manager)->now_ns;

	return jobs->hangs_ns != 0 && now_ns >= jobs->hangs_ns && now_ns < silent_until_ns(jobs);
}

static void on_notice(struct sim_event *event)
{
	struct sim_manager *manager = event->data;

	if (sim_jobs_are_known_to_hang(manager)) {
		sim_event_at(sim_manager_world(manager), event, silent_until_ns(&manager->jobs));
	} else {
		manager->jobs.hangs_ns = 0;
	}
	for (unsigned i = 0; i < manager->copies->count; i++) {
		sim_event_cancel(sim_manager_world(manager), &manager->list[i].tell);
		sim_unit_tell_soon(&manager->list[i]);
	}
}

void sim_jobs_hang(struct sim_manager *manager, bool is_bus_only, uint64_t until_ns)
{
	struct sim_world *world = sim_manager_world(manager);
	struct sim_jobs *jobs = &manager->jobs;

	sim_jobs_stall(manager, is_bus_only, until_ns);
	if (jobs->hangs_ns == 0) {
		jobs->hangs_ns = world->now_ns + NOTICE_NS;
		sim_event_at(world, &jobs->notice, jobs->hangs_ns);
	}
}

uint64_t sim_jobs_stop_ns(struct sim_manager *manager, uint64_t own_ns)
{
	struct sim_jobs *jobs = &manager->jobs;
	uint64_t now_ns = sim_manager_world(manager)->now_ns;

	if (!jobs->has_slow_stops || manager->calm) {
		return own_ns;
	}
	if (sim_chance(&jobs->rng, 300)) { /* it asks for more time */
		own_ns += sim_spread(&jobs->rng, 100 * SIM_MS, 3 * SIM_S);
	}
	if (sim_chance(&jobs->rng, 500)) { /* it is ordered after the last one */
		own_ns += later(now_ns, jobs->stopping_until_ns) - now_ns;
	}
	jobs->stopping_until_ns = now_ns + own_ns;
	return own_ns;
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_jobs_init(struct sim_manager *manager, unsigned number)
{
	struct sim_jobs *jobs = &manager->jobs;

	sim_world_rng(sim_manager_world(manager), "jobs", number, &jobs->rng);
	jobs->reload_ns = sim_spread(&jobs->rng, SIM_MS, 10 * SIM_MS);
	blx__list_init(&jobs->queue);
	blx__list_init(&jobs->gating);
	sim_event_init(&jobs->resume, on_resume, manager);
	sim_event_init(&jobs->reload, on_reloaded, manager);
	sim_event_init(&jobs->notice, on_notice, manager);
}

void sim_jobs_lose(struct sim_manager *manager)
{
	struct sim_jobs *jobs = &manager->jobs;
	unsigned i;

	jobs->busy_until_ns = jobs->bus_until_ns = jobs->stopping_until_ns = 0;
	jobs->hangs_ns = 0;
	jobs->is_reload_due = false;
	sim_event_cancel(sim_manager_world(manager), &jobs->notice);
	sim_event_cancel(sim_manager_world(manager), &jobs->resume);
	sim_event_cancel(sim_manager_world(manager), &jobs->reload);
	for (i = 0; i < manager->copies->count; i++) {
		manager->list[i].loaded = manager->list[i].loading = manager->list[i].written;
	}
}
