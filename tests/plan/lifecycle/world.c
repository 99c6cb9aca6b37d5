/* SPDX-License-Identifier: Apache-2.0 */
#include "plan/lifecycle/world.h"

#include "store/record/service/waiver.h"

#include <stdio.h>

#define S         ((uint64_t)BLX__NS_PER_S)
#define TICKS_MAX 100
/* TimeoutStopSec= of a shared unit. */
#define OWN_TIMEOUT_NS (600 * S)

const char *const kind_names[] = {
	"exclusive", "dependent", "restarting", "shared", "data", "vm", "job", "waived"};
const char *const event_names[] = {"start", "stop", "restart", "move", "maintenance", "crash",
	"stop-by-hand", "start-by-hand", "check-fails", "start-fails", "stop-hangs", "bus", "lease",
	"member", "upgrade", "dependency", "port-taken", "program"};

static void require(struct world *world, bool holds, const char *violation)
{
	if (!holds && world->violation == NULL) {
		world->violation = violation;
	}
}

static bool has_process(const struct world *world)
{
	enum unit_state state = world->unit.state;

	return state == UNIT_STARTING || state == UNIT_UP || state == UNIT_STOPPING;
}

static bool has_ended(const struct blx__agent_wish *record)
{
	return record->seen == BLX_SERVICE_STOPPED || record->seen == BLX_SERVICE_FAILED;
}

static void send(
	struct world *world, struct blx__lifecycle_event event, struct blx__agent_step *ret_effects)
{
	struct blx__agent_step effects;

	event.now_ns = world->now_ns;
	event.wish = &world->wish;
	blx__lifecycle_step(&world->state, &event, ret_effects != NULL ? ret_effects : &effects);
}

/* ---- systemd --------------------------------------------------------------------- */

static void send_status(struct world *world)
{
	static const int actives[] = {BLX_UNIT_INACTIVE, BLX_UNIT_HAS_FAILED, BLX_UNIT_ACTIVATING,
		BLX_UNIT_ACTIVE, BLX_UNIT_DEACTIVATING, BLX_UNIT_ACTIVATING};
	const struct unit *unit = &world->unit;
	blx_unit_status *status = &world->status;

	*status = (blx_unit_status){.load = BLX_UNIT_LOADED};
	if (world->has_bus) {
		status->active = actives[unit->state];
		status->job = unit->state == UNIT_STARTING || unit->state == UNIT_STOPPING;
		status->main_pid = has_process(world) ? unit->pid : 0;
		status->restarts = unit->restarts;
		status->ended = unit->state == UNIT_FAILED;
		(void)snprintf(status->sub, sizeof status->sub, "%s",
			unit->state == UNIT_WAITING ? "auto-restart" : "");
	}
	send(world, (struct blx__lifecycle_event){.kind = BLX__ON_STATUS, .status = status}, NULL);
}

static void set_unit(struct world *world, enum unit_state state)
{
	world->unit.state = state;
	if (world->has_bus) {
		send_status(world);
	}
}

static void end_call(struct world *world, struct call *call, int code)
{
	const blx_error error = {.code = code};
	bool has_lease = world->lease == BLX__HOST_LEASE_VALID;

	if (call->verb == 0) {
		return;
	}
	call->verb = 0;
	send(world,
		(struct blx__lifecycle_event){
			.kind = call == &world->start ? BLX__ON_START_DONE : BLX__ON_STOP_DONE,
			.done = {.error = &error, .is_covered = has_lease, .has_lease = has_lease}},
		NULL);
	send_status(world);
}

static void end_delivered(struct world *world, struct call *call, int code)
{
	if (call->is_delivered) {
		end_call(world, call, code);
	}
}

static bool passes_gate(const struct world *world)
{
	return world->record.shared ||
	       (world->is_gate_open && (world->has_quorum || world->unit.is_unbound));
}

static void spawn(struct world *world)
{
	if (!passes_gate(world)) {
		world->unit.job_request = 0;
		set_unit(world, UNIT_DOWN);
		end_delivered(world, &world->start, BLX_ESKIPPED);
		return;
	}
	world->unit.pid++;
	world->unit.version = world->version;
	world->unit.is_of_member = world->start.verb != 0 && world->start.is_delivered;
	if (world->unit.job_request > world->fulfilled) {
		world->fulfilled = world->unit.job_request;
	}
	world->unit.is_sick = false;
	set_unit(world, UNIT_STARTING);
}

static void begin_stop(struct world *world, bool starts_again)
{
	if (world->unit.state != UNIT_STOPPING) {
		world->unit.stop_began_ns = world->now_ns;
	}
	world->unit.starts_again = starts_again;
	world->unit.is_stopped_by_hand = !starts_again;
	world->unit.job_request = starts_again ? world->unit.job_request : 0;
	set_unit(world, has_process(world) ? UNIT_STOPPING : UNIT_DOWN);
}

static void deliver_start(struct world *world)
{
	struct call *call = &world->start;

	call->is_delivered = true;
	world->unit.is_unbound = world->wish.stays;
	if (call->verb == BLX_UNIT_START && (world->unit.state == UNIT_UP || !call->may_start)) {
		end_call(world, call, 0);
		return;
	}
	require(world, world->kind != KIND_DATA || call->is_checked,
		"a start without the data check");
	require(world, world->kind != KIND_JOB || world->job_epoch != world->wish.epoch,
		"a run of a job is started twice");
	world->job_epoch = world->wish.epoch;
	if (call->verb == BLX_UNIT_RESTART && world->unit.state == UNIT_UP) {
		require(world,
			call->request > world->fulfilled || world->unit.is_sick ||
				world->unit.version != world->version,
			"a restart that nobody has asked for");
	}
	world->unit.job_request = call->request;
	world->unit.restarts = 0;
	if (!has_process(world)) {
		spawn(world);
	} else if (call->verb == BLX_UNIT_RESTART) {
		begin_stop(world, true);
	} else if (world->unit.state == UNIT_STOPPING) { /* a stop by hand remains one */
		world->unit.starts_again = true;
	}
}

/* A kill leaves systemd's job, so a restart goes on. */
static void deliver_stop(struct world *world)
{
	struct call *call = &world->stop;

	call->is_delivered = true;
	end_call(world, &world->start, BLX_ECANCELED);
	world->unit.stop_hangs = world->unit.stop_hangs && call->verb != BLX_UNIT_KILL;
	begin_stop(world, call->verb == BLX_UNIT_KILL && world->unit.starts_again);
	if (!has_process(world)) {
		end_call(world, call, 0);
	}
}

static void step_unit(struct world *world)
{
	struct unit *unit = &world->unit;
	bool fails = unit->start_fails;

	if (unit->state == UNIT_STARTING) {
		unit->start_fails = false;
		set_unit(world, fails ? UNIT_FAILED : UNIT_UP);
		end_delivered(world, &world->start, fails ? BLX_EFAILED : 0);
	} else if (unit->state == UNIT_STOPPING && !unit->stop_hangs) {
		if (unit->starts_again) {
			unit->starts_again = false;
			spawn(world);
		} else {
			set_unit(world, UNIT_DOWN);
		}
		end_delivered(world, &world->stop, 0);
	} else if (unit->state == UNIT_WAITING) {
		unit->restarts++;
		spawn(world);
	}
}

/* Only the stop by hand of a unit that is to run may wait for systemd's kill. The host must end all
 * other stops. */
static bool is_killed_by_systemd(const struct world *world)
{
	return world->unit.state == UNIT_STOPPING && world->record.wanted == BLX_SERVICE_RUNNING &&
	       world->unit.is_stopped_by_hand && !world->is_leaving &&
	       world->now_ns - world->unit.stop_began_ns >= OWN_TIMEOUT_NS;
}

static void step_systemd(struct world *world)
{
	world->unit.stop_hangs = world->unit.stop_hangs && !is_killed_by_systemd(world);
	if (!world->has_bus) {
		end_call(world, &world->start, BLX_ECONNECT);
		end_call(world, &world->stop, BLX_ECONNECT);
	}
	if (world->stop.verb != 0 && !world->stop.is_delivered) {
		deliver_stop(world);
	} else if (world->start.verb != 0 && !world->start.is_delivered) {
		deliver_start(world);
	} else {
		step_unit(world);
	}
	if (world->unit.state == UNIT_STOPPING && world->unit.stop_hangs) {
		if (world->now_ns >= world->stop.timeout_ns) {
			end_call(world, &world->stop, BLX_ETIMEOUT);
		}
		if (world->now_ns >= world->start.timeout_ns) {
			end_call(world, &world->start, BLX_ETIMEOUT);
		}
	}
}

/* ---- the cluster ----------------------------------------------------------------- */

/* By the product's function, on the few fields that matter here. */
static void apply_report(struct world *world)
{
	static struct blx__service service;
	struct blx__agent_wish *record = &world->record;
	const struct blx__agent_step *step = &world->report;

	record->said_awaits_program = world->reports_awaited;
	world->port = world->reported_port;
	if (step->action == BLX__DO_REFUSE) {
		record->restarted = record->restart;
		world->outdated_pid = 0;
	}
	if (step->restart_digest != 0) {
		record->restart_digest = step->restart_digest;
		record->restart_pid = step->restart_pid;
	}
	if (step->has_left || !blx__agent_step_reports(step)) {
		record->left = record->left && !step->has_left;
		return;
	}
	service.seen = record->seen;
	service.failures = record->failures;
	service.restart = record->restart;
	service.restarted = record->restarted;
	service.job_state = record->job_state;
	service.readiness = record->readiness;
	service.reason = record->said_unready ? BLX_REASON_CHECK_FAILED : BLX_REASON_NONE;
	blx__agent_report(step, (int64_t)world->now_ns, &service);
	record->seen = service.seen;
	record->failures = service.failures;
	record->failed_at = service.failed_at;
	record->restarted = service.restarted;
	record->job_state = service.job_state;
	record->readiness = service.readiness;
	blx__agent_wish_decode_said(record, service.reason, step->detail);
	if (step->action == BLX__DO_REPORT_ERROR) { /* the request has its answer */
		world->outdated_pid = 0;
	}
}

static void step_store(struct world *world)
{
	blx_error error = {.code = world->report_revision == world->revision ? 0 : BLX_ECONFLICT};

	if (world->report_revision == 0) {
		return;
	}
	if (error.code == 0) {
		apply_report(world);
		world->revision++;
	}
	world->report_revision = 0;
	send(world,
		(struct blx__lifecycle_event){.kind = BLX__ON_REPORT_DONE,
			.done = {.error = &error, .is_up = blx__unit_is_up(&world->status)}},
		NULL);
}

static void hand_over(struct world *world)
{
	world->record.left = world->record.shared;
	world->record.owned = world->record.here = world->record.stays = false;
	world->record.is_suspended = false;
	world->record.seen = BLX_SERVICE_RUNNING;
	world->record.epoch++;
	world->runs_elsewhere = true;
	world->revision++;
}

static void step_leader(struct world *world)
{
	struct blx__agent_wish *record = &world->record;
	bool is_wanted = record->wanted == BLX_SERVICE_RUNNING;
	bool is_free = !record->owned && record->here && (record->shared || has_ended(record));

	if (record->job_state >= BLX__JOB_SUCCEEDED && is_wanted) {
		record->wanted = BLX_SERVICE_STOPPED;
	} else if (record->owned && (!is_wanted || world->is_leaving)) {
		record->owned = record->is_suspended = record->stays = false;
		record->seen = BLX_SERVICE_UNKNOWN; /* an earlier report proves no stop */
	} else if (is_free && world->is_leaving) {
		hand_over(world);
	} else if (is_free && is_wanted) {
		record->owned = true;
		record->stays = world->kind == KIND_WAIVED;
		record->epoch++;
		record->seen = BLX_SERVICE_UNKNOWN;
		record->restarted = record->restart;
		world->outdated_pid = 0;
	} else {
		return;
	}
	world->revision++;
}

/* ---- the member ------------------------------------------------------------------ */

static void take_record(struct world *world)
{
	struct blx__agent_wish before = world->wish;
	bool is_first = world->wish_revision == 0;

	world->wish = world->record;
	world->wish_port = world->port;
	world->wish_revision = world->revision;
	send(world,
		(struct blx__lifecycle_event){.kind = BLX__ON_RECORD,
			.record = {&before, is_first, (int64_t)world->now_ns}},
		NULL);
}

static void send_call(struct world *world, const struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = &world->wish;
	bool starts = step->verb == BLX_UNIT_START || step->verb == BLX_UNIT_RESTART;
	bool has_lease = world->lease == BLX__HOST_LEASE_VALID;
	bool is_new_run = step->verb == BLX_UNIT_RESTART || !blx__unit_is_up(&world->status);

	if (starts) {
		require(world,
			blx__agent_wish_is_to_run(wish) &&
				(has_lease || wish->shared || world->unit.is_unbound),
			"a start without permission");
		require(world,
			!is_new_run || !wish->said_awaits_program || !has_process(world) ||
				wish->restart == wish->restarted,
			"a restart that the record hides");
		require(world,
			!is_new_run || world->upgrade == UPGRADE_NONE || world->state.ran ||
				wish->restart > wish->restarted ||
				wish->seen != BLX_SERVICE_STOPPED || !wish->said_upgrading,
			"a start in the middle of an upgrade");
		require(world,
			!is_new_run || world->kind != KIND_DEPENDENT ||
				(world->wish_port > world->taken_port &&
					world->wish_port == world->chosen_port),
			"a start with a port that is taken or not recorded");
	} else {
		require(world,
			!blx__agent_wish_is_to_run(wish) || world->unit.state != UNIT_UP ||
				wish->job_state == BLX__JOB_PENDING ||
				(world->lease == BLX__HOST_LEASE_EXPIRED && !wish->shared &&
					!world->unit.is_unbound),
			"a unit is stopped that may run");
	}
	/* The driver checks the data unless the unit is up and is only to be bound. Without a
	 * quorum, a start under a waiver cannot note that it fulfils a restart. */
	*(starts ? &world->start : &world->stop) = (struct call){.verb = step->verb,
		.may_start = step->action != BLX__DO_BIND || world->kind != KIND_DATA,
		.is_checked = is_new_run,
		.request = is_new_run && (has_lease || wish->shared) ? wish->restart : 0,
		.timeout_ns = world->now_ns + (starts ? 600 : 6) * S};
	send(world,
		(struct blx__lifecycle_event){
			.kind = starts ? BLX__ON_START_SENT : BLX__ON_STOP_SENT,
			.sent = {.verb = step->verb, .is_covered = has_lease}},
		NULL);
}

/* As agent_delivery.c. */
static bool awaits_program(const struct world *world)
{
	return world->wish.owned && world->program != PROGRAM_PRESENT &&
	       world->state.restarted <= world->wish.restarted &&
	       (world->wish.said_awaits_program || world->start.verb == 0);
}

/* As agent_assign.c. A process that runs keeps its number. */
static bool assign_port(struct world *world, enum blx__action action)
{
	if (action == BLX__DO_BIND) {
		return true;
	}
	world->chosen_port = world->taken_port + 1;
	return world->chosen_port == world->wish_port;
}

static void judge_order(struct world *world, const struct blx__agent_step *step)
{
	bool begins = world->kind == KIND_JOB
			      ? step->action == BLX__DO_CLAIM
			      : step->verb == BLX_UNIT_START && !blx__unit_is_up(&world->status);

	require(world, !begins || !world->lacks_dependency, "a start before its dependency");
}

static void poll_machine(struct world *world, struct blx__agent_step *ret_step)
{
	static const blx_error not_found = {.code = BLX_EDEPENDENCY, .message = "not found"};
	struct blx__agent_view view = {.wish = &world->wish,
		.lease = world->lease,
		.is_reporting = world->report_revision != 0,
		.restart_digest = world->wish.epoch + world->wish.restart,
		.times = {.lease_until_ns = world->now_ns + (world->has_quorum ? 1000 * S : 0),
			.guard_until_ns = UINT64_MAX},
		.status = &world->status,
		.gate = world->is_gate_open ? BLX__GATE_IS_OPEN : BLX__GATE_IS_CLOSED,
		.is_unbound = world->unit.is_unbound,
		.is_upgrading = world->upgrade != UPGRADE_NONE,
		.is_replaced =
			world->unit.state == UNIT_UP && world->unit.version != world->version,
		.has_data = world->kind == KIND_DATA,
		.lacks_program = world->program != PROGRAM_PRESENT,
		.program_error = world->program == PROGRAM_FAILED ? &not_found : NULL,
		.awaits_dependency = world->lacks_dependency,
		.dependency = "db",
		.dependency_state = BLX__DEPENDENCY_STOPPED,
		.lacks_numbers = world->kind == KIND_DEPENDENT,
		.unready = "sick"};
	const struct blx__lifecycle_event poll = {.kind = BLX__ON_POLL, .view = &view};

	if (world->unit.is_sick && world->unit.state == UNIT_UP) {
		view.health = world->wish.failures > world->sick_failures ? BLX__CHECK_REPORTED
									  : BLX__CHECK_GAVE_UP;
	}
	send(world, poll, ret_step);
	if (ret_step->awaited == BLX__IF_NUMBERED && assign_port(world, ret_step->row->action)) {
		view.lacks_numbers = false;
		send(world, poll, ret_step);
	}
}

static void poll_member(struct world *world)
{
	struct blx__agent_step step;
	unsigned port;

	poll_machine(world, &step);
	port = world->chosen_port != 0 ? world->chosen_port : world->wish_port;
	judge_order(world, &step);
	if (step.verb != 0) {
		send_call(world, &step);
	}
	if ((blx__agent_step_reports(&step) || step.restart_digest != 0 ||
		    step.action == BLX__DO_REFUSE ||
		    (world->wish.owned &&
			    (awaits_program(world) != world->wish.said_awaits_program ||
				    port != world->wish_port))) &&
		world->report_revision == 0) {
		world->report = step;
		world->reported_port = port;
		world->reports_awaited = awaits_program(world);
		world->report_revision = world->wish_revision;
		send(world,
			(struct blx__lifecycle_event){.kind = BLX__ON_REPORT_SENT,
				.report = {.step = &step, .failures = world->wish.failures + 1}},
			NULL);
	}
}

/* A hold precedes each poll that has a lease. */
static void run_member(struct world *world)
{
	if (world->has_quorum && world->wish_revision != world->revision) {
		take_record(world);
	}
	if (world->lease == BLX__HOST_LEASE_VALID) {
		world->is_gate_open = blx__agent_wish_is_to_run(&world->wish) &&
				      world->wish.job_state != BLX__JOB_PENDING;
	}
	poll_member(world);
	require(world, world->record.shared || !world->runs_elsewhere || !has_process(world),
		"an exclusive service runs twice");
}

/* The replica, the unit and the last hold survive. A report in flight may still be applied. */
static void restart_member(struct world *world)
{
	struct blx__agent_wish none = {.epoch = 0};

	if (world->has_quorum) {
		step_store(world);
	}
	world->state = (struct blx__lifecycle){.set_up = 0};
	world->start.verb = world->stop.verb = 0;
	world->unit.is_of_member = false;
	world->chosen_port = 0;
	world->report_revision = 0;
	world->lease = BLX__HOST_LEASE_AWAITED;
	send(world,
		(struct blx__lifecycle_event){
			.kind = BLX__ON_RECORD, .record = {&none, true, (int64_t)world->now_ns}},
		NULL);
	send_status(world);
}

/* ---- events ---------------------------------------------------------------------- */

static bool apply_request(struct world *world, enum event event)
{
	struct blx__agent_wish *record = &world->record;
	bool is_wanted = record->wanted == BLX_SERVICE_RUNNING;
	bool is_job = world->kind == KIND_JOB;

	if (world->is_leaving || is_wanted == (event == EVENT_START) ||
		(event == EVENT_START ? is_job && (record->owned || !has_ended(record))
				      : event != EVENT_STOP && (is_job || !record->owned))) {
		return false;
	}
	if (event == EVENT_START || event == EVENT_STOP) {
		record->wanted = is_wanted ? BLX_SERVICE_STOPPED : BLX_SERVICE_RUNNING;
		record->job_state = is_job && !is_wanted ? BLX__JOB_PENDING : record->job_state;
	} else if (event == EVENT_RESTART) {
		record->restart++;
		world->outdated_pid = world->unit.state == UNIT_UP ? world->unit.pid : 0;
	} else if (event == EVENT_MAINTENANCE) {
		record->is_suspended = !record->is_suspended;
	} else {
		world->is_leaving = true;
		if (!world->has_quorum && !has_process(world) && !world->unit.is_unbound &&
			!record->stays) {
			hand_over(world); /* after the fence */
		}
	}
	world->revision++;
	return true;
}

static bool apply_to_unit(struct world *world, enum event event)
{
	struct unit *unit = &world->unit;
	bool restarts = world->kind == KIND_RESTARTING || world->kind == KIND_VM;

	if (event == EVENT_CRASH && unit->state == UNIT_UP) {
		set_unit(world, restarts ? UNIT_WAITING : UNIT_FAILED);
	} else if (event == EVENT_STOP_BY_HAND && has_process(world)) {
		begin_stop(world, false);
		end_delivered(world, &world->start, BLX_ECANCELED);
	} else if (event == EVENT_START_BY_HAND && !has_process(world) && world->record.owned &&
		   world->kind != KIND_JOB) {
		spawn(world);
	} else if (event == EVENT_CHECK_FAILS && unit->state == UNIT_UP && !unit->is_sick &&
		   world->kind != KIND_JOB) {
		unit->is_sick = true;
		world->sick_failures = world->record.failures;
	} else if (event == EVENT_START_FAILS && !unit->start_fails) {
		unit->start_fails = true;
	} else if (event == EVENT_STOP_HANGS && !unit->stop_hangs && world->kind == KIND_SHARED) {
		unit->stop_hangs = true;
	} else {
		return false;
	}
	return true;
}

static void toggle_lease(struct world *world)
{
	world->has_quorum = !world->has_quorum;
	if (world->has_quorum) {
		return;
	}
	if (world->lease == BLX__HOST_LEASE_VALID) {
		world->lease = BLX__HOST_LEASE_EXPIRED;
	}
	if (!world->record.shared && !world->unit.is_unbound) { /* the guard */
		world->is_gate_open = false;
		if (world->unit.state != UNIT_DOWN && world->unit.state != UNIT_FAILED) {
			begin_stop(world, false);
			end_delivered(world, &world->start, BLX_ECANCELED);
		}
	}
}

/* The package skips the start, as it does for a disabled unit. */
static void step_upgrade(struct world *world)
{
	world->upgrade = (world->upgrade + 1) % (UPGRADE_UNPACKED + 1);
	if (world->upgrade == UPGRADE_STOPS) {
		world->unit.is_of_member = false;
		(void)apply_to_unit(world, EVENT_STOP_BY_HAND);
	}
	world->version += world->upgrade == UPGRADE_UNPACKED;
}

bool world_apply(struct world *world, enum event event)
{
	if (event == EVENT_BUS) {
		world->has_bus = !world->has_bus;
		send_status(world);
	} else if (event == EVENT_LEASE) {
		toggle_lease(world);
	} else if (event == EVENT_MEMBER) {
		restart_member(world);
	} else if (event == EVENT_UPGRADE) {
		step_upgrade(world);
	} else if (event == EVENT_DEPENDENCY) {
		if (!world->record.has_after) {
			return false;
		}
		world->lacks_dependency = !world->lacks_dependency;
	} else if (event == EVENT_PORT_TAKEN) {
		if (has_process(world) || world->port <= world->taken_port) {
			return false;
		}
		world->taken_port = world->port;
	} else if (event == EVENT_PROGRAM) {
		if (world->kind == KIND_VM) {
			return false;
		}
		world->program = (world->program + 1) % (PROGRAM_FAILED + 1);
	} else if (!(event <= EVENT_MAINTENANCE ? apply_request : apply_to_unit)(world, event)) {
		return false;
	}
	run_member(world);
	return true;
}

void world_tick(struct world *world, uint64_t ns)
{
	world->now_ns += ns;
	if (world->has_quorum) {
		world->lease = BLX__HOST_LEASE_VALID;
		step_store(world);
		step_leader(world);
	}
	step_systemd(world);
	run_member(world);
}

void world_init(struct world *world, enum kind kind)
{
	*world = (struct world){.kind = kind,
		.now_ns = 1000 * S,
		.record = {.here = true,
			.shared = kind == KIND_SHARED,
			.wanted = BLX_SERVICE_STOPPED,
			.seen = BLX_SERVICE_STOPPED,
			.epoch = 1,
			.vm = kind == KIND_VM,
			.has_after = kind == KIND_DEPENDENT || kind == KIND_VM || kind == KIND_JOB,
			.job_state = kind == KIND_JOB ? BLX__JOB_IDLE : BLX__JOB_NONE,
			.stop_ms = 500},
		.revision = 1,
		.has_quorum = true,
		.has_bus = true,
		.lease = BLX__HOST_LEASE_VALID};
	take_record(world);
	send_status(world);
}

/* ---- the end of a sequence ------------------------------------------------------- */

static bool is_fulfilled(const struct world *world)
{
	const struct blx__agent_wish *record = &world->record;
	bool is_up = world->unit.state == UNIT_UP;

	if (world->start.verb != 0 || world->stop.verb != 0 || world->report_revision != 0 ||
		world->wish_revision != world->revision) {
		return false;
	}
	if (record->wanted == BLX_SERVICE_STOPPED || world->is_leaving) {
		return !record->owned && !has_process(world) && world->unit.state != UNIT_WAITING &&
		       !record->left && (world->is_leaving ? !record->here : has_ended(record));
	}
	if (record->is_suspended &&
		!is_up) { /* the unit is the operator's, but the record is true */
		bool hangs = world->unit.state == UNIT_STOPPING && world->unit.stop_hangs;

		return record->restarted == record->restart &&
		       (has_ended(record) ? hangs || !has_process(world)
					  : hangs && record->readiness == BLX_READINESS_NOT_READY);
	}
	return is_up && record->owned && record->seen == BLX_SERVICE_RUNNING &&
	       record->readiness != BLX_READINESS_NOT_READY &&
	       record->restarted == record->restart &&
	       (world->kind == KIND_JOB || world->state.set_up == record->epoch) &&
	       (record->is_suspended || !world->unit.is_sick);
}

void world_settle(struct world *world)
{
	unsigned ticks = 0;

	world->has_quorum = true;
	world->program = PROGRAM_PRESENT;
	world->lacks_dependency = false;
	while (world->upgrade != UPGRADE_NONE) {
		step_upgrade(world);
	}
	if (!world->has_bus) {
		(void)world_apply(world, EVENT_BUS);
	}
	do {
		world_tick(world, (ticks < 10 ? 1 : 20) * S);
	} while (!is_fulfilled(world) && ++ticks < TICKS_MAX);
	require(world, ticks < TICKS_MAX, "the service is stuck");
	require(world, world->unit.state != UNIT_UP || !world->record.said_awaits_dependency,
		"the record of a service that runs says that it waits");
	require(world, world->unit.state != UNIT_UP || world->unit.pid != world->outdated_pid,
		"a restart is lost");
	require(world,
		world->unit.state != UNIT_UP || world->unit.version == world->version ||
			!world->unit.is_of_member || world->record.is_suspended ||
			world->kind == KIND_VM || world->kind == KIND_JOB,
		"the old program runs on");
}
