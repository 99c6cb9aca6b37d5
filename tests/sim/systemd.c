/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd.h"

#include "datasets.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#define EXIT_EXEC          203
#define EXIT_CONDITION_BAD 255

const char *const sim_type_names[] = {"simple", "exec", "notify", "forking", "oneshot"};

static const struct {
	const char *name;
	int active;
} states[] = {
	[SIM_SUB_DEAD] = {"dead", BLX_UNIT_INACTIVE},
	[SIM_SUB_CONDITION] = {"condition", BLX_UNIT_ACTIVATING},
	[SIM_SUB_START] = {"start", BLX_UNIT_ACTIVATING},
	[SIM_SUB_RUNNING] = {"running", BLX_UNIT_ACTIVE},
	[SIM_SUB_EXITED] = {"exited", BLX_UNIT_ACTIVE},
	[SIM_SUB_STOP] = {"stop-sigterm", BLX_UNIT_DEACTIVATING},
	[SIM_SUB_FAILED] = {"failed", BLX_UNIT_HAS_FAILED},
	[SIM_SUB_AUTO_RESTART] = {"auto-restart", BLX_UNIT_ACTIVATING},
	[SIM_SUB_AUTO_RESTART_QUEUED] = {"auto-restart-queued", BLX_UNIT_ACTIVATING},
};

static struct sim_world *world_of(const struct sim_unit *unit)
{
	return sim_manager_world(unit->manager);
}

/* ---- states --------------------------------------------------------------------- */

static void state_set(struct sim_unit *unit, enum sim_substate state)
{
	struct sim_service *service = sim_service_of(unit);
	bool is_up = states[state].active == BLX_UNIT_ACTIVE;

	if (is_up != (unit->active == BLX_UNIT_ACTIVE)) {
		*(is_up ? &service->facts.up_from : &service->facts.up_to) = ++service->clock;
	}
	service->state = state;
	sim_event_cancel(world_of(unit), &unit->next);
	sim_unit_set_active(unit, states[state].active);
}

static bool result_is(const struct sim_service *service, const char *result)
{
	return strcmp(service->facts.result, result) == 0;
}

static void result_set(struct sim_service *service, const char *result)
{
	(void)snprintf(service->facts.result, sizeof service->facts.result, "%s", result);
}

/* The first failure of a run is its result. */
static void result_note(struct sim_service *service, const char *result)
{
	if (result_is(service, "success")) {
		result_set(service, result);
	}
}

static void facts_clear(struct sim_service *service)
{
	service->facts = (struct blx__unit_facts){.result = "success"};
}

/* systemd unloads a unit that is inactive and has no job. The driver recalls the end of a job's. */
static void collect(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	if (service->state == SIM_SUB_DEAD && service->job == SIM_UNIT_JOB_NONE) {
		service->restarts = service->starts = 0;
		if (!sim_unit_is_of_job(unit)) {
			facts_clear(service);
		}
	}
}

static void job_finish(struct sim_unit *unit, int code)
{
	struct sim_service *service = sim_service_of(unit);

	service->job = SIM_UNIT_JOB_NONE;
	service->is_starting = service->is_repeated = false;
	sim_unit_settle(unit, code);
	sim_unit_tell_soon(unit);
}

static bool has_failed(const struct sim_service *service)
{
	return !result_is(service, "success") && !result_is(service, "exec-condition");
}

static bool shall_restart(const struct sim_service *service)
{
	return !service->forbids_restart && !result_is(service, "exec-condition") &&
	       (service->file.restarts == SIM_RESTARTS_ALWAYS ||
		       (service->file.restarts == SIM_RESTARTS_ON_FAILURE && has_failed(service)));
}

/* The run is over. A start job that has begun it ends with it, also if systemd restarts the unit.
 */
static void enter_dead(struct sim_unit *unit, const char *result)
{
	struct sim_service *service = sim_service_of(unit);

	result_note(service, result);
	if (shall_restart(service)) {
		state_set(unit, SIM_SUB_AUTO_RESTART);
		sim_event_after(world_of(unit), &unit->next, service->file.restart_ns);
	} else {
		state_set(unit, has_failed(service) ? SIM_SUB_FAILED : SIM_SUB_DEAD);
		service->flushes_restarts = true;
	}
	if (service->is_starting) {
		job_finish(unit, has_failed(service)                    ? BLX_EFAILED
				 : result_is(service, "exec-condition") ? BLX_ESKIPPED
									: 0);
	}
}

static void enter_up(struct sim_unit *unit, enum sim_substate state)
{
	state_set(unit, state);
	if (sim_service_of(unit)->is_starting) {
		job_finish(unit, 0);
	}
}

static void enter_stop(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);
	uint64_t limit_ns;

	if (!unit->has_process && !sim_event_pending(&service->reap)) {
		enter_dead(unit, "success");
		return;
	}
	state_set(unit, SIM_SUB_STOP);
	limit_ns = unit->has_process ? service->program->terminate(unit) : 0;
	if (limit_ns != 0) {
		sim_event_after(world_of(unit), &unit->next, limit_ns);
	}
}

/* ---- processes ------------------------------------------------------------------ */

/* The first process of Type=forking is not the main one. SIGTERM is a clean end only for the main
 * process of a daemon. */
static void reap(struct sim_unit *unit, int code, int status)
{
	struct sim_service *service = sim_service_of(unit);
	enum sim_type type = service->file.type;
	bool is_main = type != SIM_TYPE_FORKING || service->facts.up_from > service->facts.tried_at;
	bool is_clean =
		code == CLD_EXITED ? status == 0 : status == SIGTERM && type != SIM_TYPE_ONESHOT;

	if (is_main) {
		service->facts.main = (struct blx__unit_exit){code, status};
		service->facts.main_exited = ++service->clock;
	}
	if (!is_clean) {
		enter_dead(unit, code == CLD_EXITED ? "exit-code" : "signal");
	} else if (service->state == SIM_SUB_START && type == SIM_TYPE_NOTIFY) {
		enter_dead(unit, "protocol");
	} else if (service->state != SIM_SUB_STOP && service->file.remains) {
		enter_up(unit, SIM_SUB_EXITED);
	} else {
		enter_dead(unit, "success");
	}
}

static void condition_fail(struct sim_unit *unit, int status)
{
	struct blx__unit_facts *facts = &sim_service_of(unit)->facts;

	(void)snprintf(facts->helper, sizeof facts->helper, "ExecCondition");
	(void)snprintf(facts->helper_path, sizeof facts->helper_path, "/bin/sh");
	facts->helper_exit = (struct blx__unit_exit){CLD_EXITED, status};
	enter_dead(unit, status == EXIT_CONDITION_BAD ? "exit-code" : "exec-condition");
}

static void spawn(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);
	int status = service->file.has_condition ? service->program->condition(unit) : 0;

	unit->is_admitted = false;
	if (status != 0) {
		condition_fail(unit, status);
	} else if (sim_unit_is_frozen(unit)) {
		reap(unit, CLD_KILLED, SIGKILL);
	} else if (unit->lacks != 0 || !sim_data_helper_admits(unit)) {
		reap(unit, CLD_EXITED, unit->lacks != 0 ? EXIT_EXEC : 1);
	} else {
		state_set(unit, SIM_SUB_START);
		sim_event_after(world_of(unit), &unit->next, service->file.start_ns);
		sim_unit_begin_process(unit);
		if (service->file.type == SIM_TYPE_SIMPLE) {
			enter_up(unit, SIM_SUB_RUNNING);
		}
		service->program->begin(unit);
	}
}

/* ---- jobs ----------------------------------------------------------------------- */

static bool hits_start_limit(struct sim_service *service, uint64_t now_ns)
{
	if (service->starts == 0 ||
		now_ns - service->interval_began_ns > service->file.interval_ns) {
		service->interval_began_ns = now_ns;
		service->starts = 0;
	}
	return ++service->starts > service->file.burst;
}

/* From version 254 on, an automatic restart keeps the unit "activating". If a separate gate fails
 * that job, nothing ends the state. */
static void start_refuse(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	if (!service->file.has_separate_gate) {
		service->facts.was_tried = service->facts.unmet = true;
		service->facts.lacked_permit = true;
		if (service->state == SIM_SUB_AUTO_RESTART_QUEUED) {
			state_set(unit, SIM_SUB_DEAD);
		}
	}
	job_finish(unit, BLX_ESKIPPED);
}

static void start(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	service->program->load(unit, &service->file);
	if (!sim_unit_admit(unit)) {
		start_refuse(unit);
		return;
	}
	service->is_starting = true;
	service->facts.was_tried = true;
	service->facts.unmet = service->facts.lacked_permit = false;
	service->facts.tried_at = ++service->clock;
	if (hits_start_limit(service, world_of(unit)->now_ns)) {
		service->forbids_restart = true;
		enter_dead(unit, "start-limit-hit");
		return;
	}
	result_set(service, "success");
	service->facts.main = (struct blx__unit_exit){0};
	service->facts.main_exited = 0;
	service->facts.helper[0] = '\0';
	service->restarts = service->flushes_restarts ? 0 : service->restarts;
	service->forbids_restart = service->flushes_restarts = false;
	state_set(unit, SIM_SUB_CONDITION);
	unit->is_admitted = true;
	sim_event_after(world_of(unit), &unit->next,
		sim_spread(&unit->manager->rng, 100 * SIM_US, 10 * SIM_MS));
	sim_unit_note_admitted(unit);
}

/* Version 252 restarts by a job that stops the unit first. */
static void restart_queue(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	service->restarts++;
	service->flushes_restarts = false;
	service->is_repeated = true;
	service->job = service->version < 254 ? SIM_UNIT_JOB_RESTART : SIM_UNIT_JOB_START;
	if (service->version >= 254) {
		state_set(unit, SIM_SUB_AUTO_RESTART_QUEUED);
	}
}

/* The first half of a restart is a stop. */
static void stop_run(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	service->forbids_restart = true;
	if (service->state == SIM_SUB_AUTO_RESTART ||
		service->state == SIM_SUB_AUTO_RESTART_QUEUED) {
		state_set(unit, SIM_SUB_DEAD);
	} else if (sim_unit_is_active(unit) && service->state != SIM_SUB_STOP) {
		enter_stop(unit);
	}
	if (sim_unit_is_active(unit)) {
		return;
	}
	if (service->job == SIM_UNIT_JOB_RESTART) {
		service->job = SIM_UNIT_JOB_START;
	} else {
		job_finish(unit, 0);
	}
}

/* Version 252 lets a start wait for RestartSec=. */
static void start_run(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	if (service->state == SIM_SUB_AUTO_RESTART && service->version >= 254) {
		restart_queue(unit);
	}
	if (unit->active == BLX_UNIT_ACTIVE) {
		job_finish(unit, 0);
	} else if (!sim_unit_is_active(unit) || service->state == SIM_SUB_AUTO_RESTART_QUEUED) {
		start(unit);
	} else if (service->state == SIM_SUB_CONDITION || service->state == SIM_SUB_START) {
		service->is_starting = true;
	}
}

/* Follows each event. */
static void job_run(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	if (service->job == SIM_UNIT_JOB_STOP || service->job == SIM_UNIT_JOB_RESTART) {
		stop_run(unit);
	}
	if (service->job == SIM_UNIT_JOB_START) {
		start_run(unit);
	}
	collect(unit);
}

/* A stop and a start replace each other. A start and a restart merge into a restart. */
void sim_systemd_enqueue(struct sim_unit *unit, enum sim_unit_job job)
{
	struct sim_service *service = sim_service_of(unit);

	if (job != SIM_UNIT_JOB_START || service->job == SIM_UNIT_JOB_NONE ||
		service->job == SIM_UNIT_JOB_STOP) {
		service->job = job;
		service->is_starting = false;
		service->is_repeated = job == SIM_UNIT_JOB_RESTART && sim_unit_is_active(unit);
	}
	sim_unit_tell_soon(unit);
	job_run(unit);
}

/* ---- events --------------------------------------------------------------------- */

void sim_systemd_reset_failed(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	if (service->state == SIM_SUB_FAILED) {
		state_set(unit, SIM_SUB_DEAD);
	}
	result_set(service, "success");
	service->restarts = service->starts = 0;
	service->flushes_restarts = false;
	collect(unit);
}

void sim_systemd_see_ready(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	if (service->state == SIM_SUB_START && service->file.type != SIM_TYPE_ONESHOT) {
		enter_up(unit, SIM_SUB_RUNNING);
		job_run(unit);
	}
}

void sim_systemd_see_exit(struct sim_unit *unit, int code, int status)
{
	sim_unit_end_process(unit);
	reap(unit, code, status);
	job_run(unit);
}

bool sim_systemd_kill(struct sim_unit *unit)
{
	if (!unit->has_process) {
		return false;
	}
	sim_unit_end_process(unit);
	sim_event_after(world_of(unit), &sim_service_of(unit)->reap, SIM_MS);
	return true;
}

static void on_reap(struct sim_event *event)
{
	struct sim_unit *unit = event->data;

	if (sim_jobs_may_run(unit->manager, event)) {
		reap(unit, CLD_KILLED, SIGKILL);
		job_run(unit);
	}
}

static void on_timer(struct sim_event *event)
{
	struct sim_unit *unit = event->data;
	struct sim_service *service = sim_service_of(unit);

	if (!sim_jobs_may_run(unit->manager, event)) {
		return;
	}
	if (service->state == SIM_SUB_CONDITION) {
		spawn(unit);
	} else if (service->state == SIM_SUB_AUTO_RESTART) {
		restart_queue(unit);
	} else if (service->state == SIM_SUB_START) {
		result_note(service, "timeout");
		enter_stop(unit);
	} else if (unit->has_process) {
		result_note(service, "timeout");
		sim_systemd_see_exit(unit, CLD_KILLED, SIGKILL);
	}
	job_run(unit);
}

static void on_wake(struct sim_event *event)
{
	struct sim_unit *unit = event->data;

	if (sim_jobs_may_run(unit->manager, event)) {
		sim_service_of(unit)->program->wake(unit);
	}
}

void sim_systemd_init(struct sim_unit *unit)
{
	facts_clear(sim_service_of(unit));
	sim_event_init(&sim_service_of(unit)->reap, on_reap, unit);
	sim_event_init(&unit->next, on_timer, unit);
	sim_event_init(&unit->crash, on_wake, unit);
}

void sim_systemd_set_running(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	service->program->load(unit, &service->file);
	service->facts.was_tried = true;
	state_set(unit, SIM_SUB_RUNNING);
	sim_unit_begin_process(unit);
}

void sim_systemd_set_off(struct sim_unit *unit)
{
	struct sim_service *service = sim_service_of(unit);

	sim_event_cancel(world_of(unit), &service->reap);
	sim_unit_end_process(unit);
	result_set(service, "success");
	if (service->state != SIM_SUB_DEAD) {
		state_set(unit, SIM_SUB_DEAD);
		job_finish(unit, BLX_ECANCELED);
	}
	facts_clear(service);
	collect(unit);
}

/* ---- the status ----------------------------------------------------------------- */

bool sim_systemd_awaits_restart(const struct sim_unit *unit)
{
	const struct sim_service *service = sim_service_of(unit);

	return service->state == SIM_SUB_AUTO_RESTART ||
	       service->state == SIM_SUB_AUTO_RESTART_QUEUED;
}

const char *sim_systemd_substate(const struct sim_unit *unit)
{
	return states[sim_service_of(unit)->state].name;
}

/* The library's own code finds the cause, as in units/unit_read.c. */
void sim_systemd_describe(const struct sim_unit *unit, blx_unit_status *status)
{
	const struct sim_service *service = sim_service_of(unit);
	bool is_gone = unit->is_missing ||
		       (sim_unit_is_transient(unit->number) && service->state == SIM_SUB_DEAD);
	bool has_main = service->file.type != SIM_TYPE_FORKING ||
			service->facts.up_from > service->facts.tried_at;
	struct blx__unit_facts facts = service->facts;

	(void)snprintf(facts.type, sizeof facts.type, "%s",
		is_gone ? "" : sim_type_names[service->file.type]);
	(void)snprintf(status->sub, sizeof status->sub, "%s", sim_systemd_substate(unit));
	memcpy(status->result, facts.result, sizeof status->result);
	status->load = is_gone ? BLX_UNIT_NOT_FOUND : BLX_UNIT_LOADED;
	status->job = service->job != SIM_UNIT_JOB_NONE;
	status->restarts = service->restarts;
	if (has_main && (unit->has_process || sim_event_pending(&service->reap))) {
		status->main_pid = (uint32_t)(unit->began_ns / SIM_US) | 1;
	}
	if (unit->active != BLX_UNIT_ACTIVE) {
		blx__unit_cause(&facts, status->cause, sizeof status->cause);
		status->ended = !sim_unit_is_active(unit) && blx__unit_ended_itself(&facts);
	} else if (service->state == SIM_SUB_EXITED && facts.main.code == CLD_KILLED) {
		blx__unit_exit_text(&facts.main, status->cause, sizeof status->cause);
	}
}
