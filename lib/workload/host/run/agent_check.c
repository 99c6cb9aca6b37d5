/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the health checks of this host's services. decide/readiness.h judges their probes. */
#include "workload/host/run/agent_check.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "workload/host/check/prober.h"
#include "store/record/service/health_check.h"
#include "store/record/service/port_variables.h"
#include "store/record/service/state_variable.h"
#include "store/record/service/ports.h"
#include "store/record/cluster/settings.h"
#include "store/record/table/words.h"
#include "workload/host/run/agent_record.h"

#include <stdio.h>
#include <string.h>

/* How long systemd may take to start and to end a command, beyond the check's timeout. */
#define COMMAND_SLACK_MS 10000

/* The ports of a service without probes are inspected this often while its server may be starting.
 */
#define STARTING_EVERY_MS 500
#define STARTING_NS       (30 * BLX__NS_PER_S)

/* A probe by a command. It may outlive its check. */
struct command {
	struct blx__unit_call call;
	struct blx__unit_setup setup;
	struct blx__agent *agent;       /* borrowed */
	struct blx__agent_check *check; /* borrowed; NULL: it no longer waits for the outcome */
	const char **argv;              /* owned */
	char service[BLX_NAME_SIZE];
	char manager[BLX__MANAGER_SIZE];
	char unit[BLX_UNIT_NAME_SIZE];
	char user[BLX__RUN_USER_SIZE];
	char program[sizeof((struct blx__program *)0)->sha256];
};

struct blx__agent_check {
	int64_t digest; /* 0: the service has no probes, so only its ports are inspected */
	uint32_t ports_digest;
	size_t ports_count;
	uint16_t ports[BLX__PORTS_MAX];
	struct blx__check rules; /* with their defaults */
	const char *fault;       /* of the rules; NULL: none */
	uint16_t port;
	bool is_port_assigned;                 /* so a restart gets away from another server */
	char guest_address[BLX__IP_TEXT_SIZE]; /* empty: the host has the port */
	/* The run of the unit that is probed. Without one, only run.state is valid. */
	bool has_run;
	uint32_t main_pid;
	uint32_t restarts;
	struct blx__readiness run;
	struct blx__probe_memory memory;
	bool has_result;
	bool has_answered; /* as in a result, in this run */
	bool is_blocked;   /* by another server or a dead link, at the last failure */
	bool is_alive;     /* as in the result of that failure */
	struct blx__reach reach;
	int64_t narrowings; /* passes in a row that have reached less than that */
	int64_t failures;   /* in the record, when the run was last alive */
	/* A probe by these rules has passed in this run, or did before this member started. */
	bool has_passed;
	bool is_forbidden; /* by the host's list, since the last probe */
	/* At most one is in flight. */
	struct blx__probe *probe; /* owned */
	struct command *command;
};

static uint64_t now_ns(const struct blx__agent *agent)
{
	return agent->ops->mono_ns(agent->data);
}

static void check_note(struct blx__agent *agent, struct blx__agent_check *check,
	enum blx__probe_outcome outcome, const char *text)
{
	agent->measures.probes[outcome] += check->digest != 0;
	check->has_result = true;
	check->has_passed = check->has_passed || outcome == BLX__PROBE_PASSED;
	check->is_forbidden = check->is_forbidden && outcome == BLX__PROBE_LOST;
	blx__readiness_note(&check->run, &check->rules, outcome, text, now_ns(agent));
}

/* A line that the host's list has lost says nothing about the service, so a ready one stays in
 * use. The host reports that. */
static void check_note_forbidden(
	struct blx__agent *agent, struct blx__agent_check *check, const char *text)
{
	bool keeps = check->has_passed && check->run.state == BLX_READINESS_READY;

	check_note(agent, check, keeps ? BLX__PROBE_LOST : BLX__PROBE_IMPOSSIBLE, text);
	check->is_forbidden = keeps;
}

bool blx__agent_is_unchecked(const struct blx__agent_entry *entry)
{
	return entry->check != NULL && entry->check->has_run && entry->check->is_forbidden;
}

bool blx__agent_is_blocked(const struct blx__agent_entry *entry)
{
	const struct blx__agent_check *check = entry->check;

	return check != NULL && check->has_run && check->has_result && check->is_blocked &&
	       check->run.state != BLX_READINESS_READY;
}

bool blx__agent_check_is_starting(const struct blx__agent_entry *entry)
{
	const struct blx__agent_check *check = entry->check;

	return check != NULL && check->digest != 0 && check->has_run && !check->run.was_ready &&
	       !check->has_answered &&
	       now_ns(entry->agent) - check->run.began_ns <
		       (uint64_t)check->rules.grace * BLX__NS_PER_MS;
}

static void check_drop_probe(struct blx__agent_check *check)
{
	blx__probe_release(check->probe);
	check->probe = NULL;
	if (check->command != NULL) {
		check->command->check = NULL;
		check->command = NULL;
	}
}

/* ---- probes --------------------------------------------------------------------- */

static enum blx__probe_outcome outcome_of(int code)
{
	switch (code) {
	case 0:
		return BLX__PROBE_PASSED;
	case BLX_EFAILED:
		return BLX__PROBE_FAILED;
	case BLX_ECONNECT:
	case BLX_ETIMEOUT: /* of systemd, which ends a command that takes too long */
	case BLX_ECANCELED:
	case BLX_ECONFLICT:
	case BLX_EBUSY:
	case BLX_ENOMEM:
		return BLX__PROBE_LOST;
	default:
		return BLX__PROBE_IMPOSSIBLE;
	}
}

/* The driver's message is "check UNIT: CAUSE". */
static void explain_failure(
	const struct command *command, const blx_error *error, char ret_text[BLX__PROBE_TEXT_SIZE])
{
	size_t skip = strlen("check : ") + strlen(command->unit);

	(void)snprintf(ret_text, BLX__PROBE_TEXT_SIZE, "%.90s has failed: %.93s", command->argv[0],
		error->message + (strlen(error->message) > skip ? skip : 0));
}

static void on_command_done(struct blx__unit_call *call, const blx_error *error)
{
	struct command *command = call->data;
	struct blx__agent *agent = command->agent;
	char text[BLX__PROBE_TEXT_SIZE];

	INVARIANT(agent->under_way > 0);
	agent->under_way--;
	if (command->check != NULL) {
		explain_failure(command, error, text);
		command->check->command = NULL;
		if (error->code == BLX_EPERM) {
			check_note_forbidden(agent, command->check, error->message);
		} else {
			check_note(agent, command->check, outcome_of(error->code),
				error->code == BLX_EFAILED ? text : error->message);
		}
	}
	blx__free((void *)command->argv);
	blx__free(command);
}

/* False: out of memory. */
static bool begin_command(struct blx__agent_entry *entry, struct blx__agent_check *check)
{
	struct blx__agent *agent = entry->agent;
	struct command *command = blx__calloc(1, sizeof *command);

	if (command == NULL) {
		return false;
	}
	command->argv = blx__state_expand_argv(entry->watch.privileges.state_directory,
		check->rules.command, check->rules.command_count);
	if (command->argv == NULL) {
		blx__free(command);
		return false;
	}
	memcpy(command->service, entry->service, sizeof command->service);
	memcpy(command->manager, entry->manager, sizeof command->manager);
	memcpy(command->unit, entry->unit, sizeof command->unit);
	memcpy(command->user, entry->user.wanted, sizeof command->user);
	memcpy(command->program, entry->delivery.started, sizeof command->program);
	command->agent = agent;
	command->check = check;
	command->setup = (struct blx__unit_setup){.service = command->service,
		.node = agent->node,
		.epoch = (uint64_t)entry->wish.epoch,
		.argv = command->argv,
		.user = command->user[0] != '\0' ? command->user : NULL,
		.program_sha256 = command->program[0] != '\0' ? command->program : NULL,
		.stop_timeout_ms = (uint32_t)check->rules.timeout};
	command->call = (struct blx__unit_call){.verb = BLX__UNIT_CHECK,
		.manager = command->manager,
		.unit = command->unit,
		.setup = &command->setup,
		.timeout_ms = (uint32_t)check->rules.timeout + COMMAND_SLACK_MS,
		.done = on_command_done,
		.data = command};
	check->command = command;
	agent->under_way++;
	agent->units->ops->call(agent->units, &command->call);
	return true;
}

/* Returns whether the service has a floating address. The watch may still have that of a former
 * definition, but a start takes that of the record. */
static bool find_floating(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	char ret_address[BLX__IP_TEXT_SIZE])
{
	struct blx__service *service = entry->watches_former ? blx__agent_read(entry, tree) : NULL;

	memcpy(ret_address, service != NULL ? service->address : entry->address, BLX__IP_TEXT_SIZE);
	blx__agent_record_destroy(service);
	return ret_address[0] != '\0' && !entry->wish.shared;
}

static void request_aim(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	struct blx__probe_request *request)
{
	const struct blx__agent_check *check = entry->check;
	char floating[BLX__IP_TEXT_SIZE];

	if (check->rules.loopback) {
		request->place = BLX__PROBE_AT_LOOPBACK;
	} else if (check->guest_address[0] != '\0') {
		request->place = BLX__PROBE_AT_GUEST;
		memcpy(request->address, check->guest_address, sizeof check->guest_address);
	} else if (find_floating(entry, tree, floating)) {
		request->place = BLX__PROBE_AT_FLOATING;
		memcpy(request->address, floating, sizeof floating);
	} else {
		request->place = BLX__PROBE_AT_NODE;
		blx__agent_published_address(entry->agent, tree, request->address);
	}
	/* A unit without a main process only stands for others, which have its ports. */
	if (!entry->wish.vm && !entry->wish.is_workload && entry->status.main_pid != 0) {
		memcpy(request->unit, entry->status.id[0] != '\0' ? entry->status.id : entry->unit,
			sizeof request->unit);
	}
}

/* False: the host lacks memory, a descriptor or a thread. */
static bool begin_request(const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent *agent = entry->agent;
	struct blx__agent_check *check = entry->check;
	const struct blx__check *rules = &check->rules;
	struct blx__probe_request request = {
		.kind = check->digest != 0 ? BLX__PROBE_TCP : BLX__PROBE_SOCKETS,
		.port = check->port,
		.ports_count = check->ports_count,
		.timeout_ms = (uint32_t)rules->timeout,
		.memory = check->memory};

	request_aim(entry, tree, &request);
	memcpy(request.ports, check->ports, sizeof request.ports);
	if (rules->http[0] != '\0' || rules->https[0] != '\0') {
		request.kind = rules->http[0] != '\0' ? BLX__PROBE_HTTP : BLX__PROBE_HTTPS;
		memcpy(request.path, request.kind == BLX__PROBE_HTTP ? rules->http : rules->https,
			sizeof request.path);
		memcpy(request.headers, rules->headers, sizeof request.headers);
	}
	if (agent->prober == NULL) {
		agent->prober = blx__prober_create(agent->own_address);
	}
	check->probe = agent->prober != NULL ? blx__probe_begin(agent->prober, &request) : NULL;
	return check->probe != NULL;
}

/* Like readiness, a port of a ready service is lost only after "fall" probes. */
static void check_note_reach(struct blx__agent_check *check, struct blx__reach reach)
{
	bool is_narrower = (reach.unreachable_ports & ~check->reach.unreachable_ports) != 0 ||
			   (reach.loopback_only && !check->reach.loopback_only);

	check->narrowings = is_narrower ? check->narrowings + 1 : 0;
	if (!is_narrower || check->run.state != BLX_READINESS_READY ||
		check->narrowings >= check->rules.fall) {
		check->reach = reach;
		check->narrowings = 0;
	}
}

static void check_take_result(struct blx__agent *agent, struct blx__agent_check *check,
	const struct blx__probe_result *result)
{
	check->memory = result->memory;
	if (result->outcome == BLX__PROBE_PASSED) {
		check_note_reach(check,
			(struct blx__reach){result->loopback_only, result->unreachable_ports});
	} else if (result->outcome == BLX__PROBE_FAILED) {
		check->is_blocked =
			(result->is_taken && !check->is_port_assigned) || result->is_cut_off;
		check->is_alive = result->is_alive;
		check->has_answered |= result->has_answered;
	}
	if (check->digest == 0) {
		check->rules.every = now_ns(agent) - check->run.began_ns < STARTING_NS
					     ? STARTING_EVERY_MS
					     : BLX__CHECK_EVERY_MS;
	}
	check_note(agent, check, result->outcome, result->text);
	if (check->digest == 0 && result->outcome == BLX__PROBE_FAILED) {
		(void)snprintf(check->run.cause, sizeof check->run.cause, "%s", result->text);
	}
}

static void check_probe(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent_check *check = entry->check;
	const struct blx__probe_result *result =
		check->probe != NULL ? blx__probe_result(check->probe) : NULL;
	struct blx__agent *agent = entry->agent;
	bool is_command = check->rules.command_count > 0;
	/* A unit that the list has dropped since it became ready is still probed. */
	bool is_refused = entry->refused.code != 0 &&
			  !(entry->refused.code == BLX_EPERM && check->has_passed);

	if (result != NULL) {
		check_take_result(agent, check, result);
		check_drop_probe(check);
	}
	if (check->probe != NULL || check->command != NULL ||
		!blx__readiness_ask(&check->run, &check->rules, now_ns(agent))) {
		return;
	}
	if (check->digest != 0 && (check->fault != NULL || is_refused)) {
		check_note(agent, check, BLX__PROBE_IMPOSSIBLE,
			check->fault != NULL ? check->fault : entry->refused.message);
	} else if (!is_command && agent->own_address == NULL) {
		check_note(agent, check, BLX__PROBE_IMPOSSIBLE, "the member has no threads");
	} else if (!(is_command ? begin_command(entry, check) : begin_request(entry, tree))) {
		check_note(agent, check, BLX__PROBE_LOST, "");
	}
}

/* ---- checks --------------------------------------------------------------------- */

void blx__agent_check_end(struct blx__agent_entry *entry)
{
	if (entry->check != NULL) {
		check_drop_probe(entry->check);
		blx__free(entry->check);
		entry->check = NULL;
	}
}

static bool is_assigned(const struct blx__service *service, uint16_t number)
{
	size_t i = 0;

	while (i < service->ports_count && service->ports[i].number != number) {
		i++;
	}
	return number != 0 && i == service->ports_count;
}

static void check_take_rules(struct blx__agent_check *check, const struct blx__service *service)
{
	check->rules = blx__check_has_probe(&service->check)
			       ? service->check
			       : (struct blx__check){.fall = 1, .ready_only = 1};
	blx__check_fill_defaults(&check->rules);
	check->fault = blx__check_fault(service);
	check->port = blx__check_port(service);
	check->ports_count = service->ports_count;
	for (size_t i = 0; i < service->ports_count; i++) {
		check->ports[i] = blx__service_port(service, service->ports[i].name);
	}
	blx__ports_expand_command(service, check->rules.command, check->rules.command_count);
	check->is_port_assigned = is_assigned(service, check->port);
	if (check->fault == NULL && check->port == 0 && check->rules.command_count == 0) {
		check->fault = "its port gets a number only with a restart";
	}
	if (service->vm) {
		memcpy(check->guest_address, service->guest_address, sizeof check->guest_address);
	}
}

/* The inspection of ports has passed no check, and a check that was removed fails no more. */
static int state_to_keep(const struct blx__agent_entry *entry, const struct blx__service *service)
{
	const struct blx__agent_check *last = entry->check;

	if (last == NULL) {
		return service->seen == BLX_SERVICE_RUNNING ? service->readiness
							    : BLX_READINESS_UNKNOWN;
	}
	return (last->digest == 0) == (entry->wish.check_digest == 0) ? last->run.state
								      : BLX_READINESS_UNKNOWN;
}

/* What the record or an earlier check says stays until the probes say otherwise. So neither a new
 * member nor a changed check takes a ready service out of use. False: try again. */
static bool check_configure(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__service *service = blx__agent_read(entry, tree);
	struct blx__agent_check *check = service != NULL ? blx__calloc(1, sizeof *check) : NULL;

	if (check != NULL) {
		check->digest = entry->wish.check_digest;
		check->ports_digest = entry->wish.ports_digest;
		check_take_rules(check, service);
		check->run.state = state_to_keep(entry, service);
		check->has_passed =
			entry->check != NULL
				? entry->check->has_passed && entry->check->digest == check->digest
				: check->run.state == BLX_READINESS_READY;
		if (service->seen == BLX_SERVICE_RUNNING && check->rules.command_count == 0) {
			check->reach = entry->wish.reach;
		}
		blx__agent_check_end(entry);
		entry->check = check;
	}
	blx__agent_record_destroy(service);
	return check != NULL;
}

/* While the service manager is silent, the run counts as the same. */
static void check_follow_run(const struct blx__agent_entry *entry, struct blx__agent_check *check)
{
	const blx_unit_status *status = &entry->status;
	bool is_replaced = entry->start.busy &&
			   (!entry->start.was_up || entry->start.unit.verb == BLX_UNIT_RESTART);
	bool is_up = !is_replaced && blx__unit_is_up(status);

	if (!is_replaced && !blx__agent_is_answered(entry)) {
		return;
	}
	if (!is_up || (check->has_run && (status->main_pid != check->main_pid ||
						 status->restarts != check->restarts))) {
		check_drop_probe(check);
		check->has_run = false;
		check->has_passed = false;
		check->is_forbidden = false;
		check->run.state = BLX_READINESS_UNKNOWN;
		check->reach = (struct blx__reach){.loopback_only = false};
	}
	if (is_up && !check->has_run) {
		blx__readiness_begin(&check->run, check->run.state, now_ns(entry->agent));
		check->has_run = true;
		check->main_pid = status->main_pid;
		check->restarts = status->restarts;
		check->memory = (struct blx__probe_memory){.has_reacted = false};
		check->has_result = false;
		check->has_answered = false;
	}
}

/* A restart frees no port and mends no link, but its failure may move the service. */
static bool check_is_dead(const struct blx__agent_entry *entry)
{
	const struct blx__agent_check *check = entry->check;

	return check->run.is_dead && !check->is_alive &&
	       (!check->is_blocked || entry->wish.has_failures_max);
}

static void observe_check(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	struct blx__agent_check *check = entry->check;

	if ((check == NULL || check->digest != entry->wish.check_digest ||
		    check->ports_digest != entry->wish.ports_digest) &&
		(blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_CHECKS ||
			!check_configure(entry, tree))) {
		view->readiness = entry->wish.seen == BLX_SERVICE_RUNNING ? entry->wish.readiness
									  : view->readiness;
		view->reach = entry->wish.reach;
		return;
	}
	check = entry->check;
	check_follow_run(entry, check);
	if (check->has_run) {
		check->failures = check_is_dead(entry) ? check->failures : entry->wish.failures;
		check_probe(entry, tree);
		/* The host could not restart a unit that its list forbids. */
		if (check_is_dead(entry) && entry->refused.code == 0) {
			view->health = check->failures != entry->wish.failures ? BLX__CHECK_REPORTED
									       : BLX__CHECK_GAVE_UP;
		} else if (check->digest == 0 && !check->has_result) {
			view->health = BLX__CHECK_PENDING;
		}
		view->unready = check->run.cause;
		view->is_in_grace =
			check->run.is_in_grace &&
			blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_STARTING;
	}
	view->readiness = check->run.state;
	if (check->digest == 0) { /* without a check, the report of Running says that it is ready */
		view->readiness = check->run.state == BLX_READINESS_NOT_READY
					  ? BLX_READINESS_NOT_READY
					  : BLX_READINESS_UNKNOWN;
	}
	if (!blx__reach_is_same(check->reach, view->reach) &&
		blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_PROBES) {
		view->reach = check->reach;
	}
}

/* The owner of a socket can be known only for a unit. */
static bool has_ports_to_inspect(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;

	return wish->ports_digest != 0 && !wish->vm && !wish->is_workload &&
	       wish->job_state == BLX__JOB_NONE && entry->agent->own_address != NULL;
}

/* A driver's "not ready" counts also if a check passes. */
static void observe_driver(const struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	if (!blx__agent_is_answered(entry) || !blx__unit_is_up(&entry->status)) {
		view->readiness = entry->wish.readiness == BLX_READINESS_NOT_READY
					  ? BLX_READINESS_NOT_READY
					  : view->readiness;
	} else if (strcmp(entry->status.sub, BLX__SUB_NOT_READY) == 0 &&
		   !blx__check_has_given_up(view->health)) {
		view->readiness = BLX_READINESS_NOT_READY;
		view->unready = entry->status.text;
		view->is_in_grace = false;
	}
}

void blx__agent_check_observe(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	/* The restart of a paused guest would lose what it could not write. */
	if ((entry->wish.check_digest != 0 || has_ports_to_inspect(entry)) &&
		blx__agent_wish_is_to_run(&entry->wish) &&
		(view->paused == NULL || view->is_guest_down)) {
		observe_check(entry, tree, view);
	} else {
		blx__agent_check_end(entry);
	}
	if (entry->wish.is_workload) {
		observe_driver(entry, view);
	}
}

void blx__agent_checks_end(struct blx__agent *agent)
{
	struct blx__list *at;

	blx__list_foreach (at, &agent->entries) {
		blx__agent_check_end(blx__container_of(at, struct blx__agent_entry, link));
	}
	blx__agent_ports_end(agent);
	blx__prober_destroy(agent->prober);
	agent->prober = NULL;
}

size_t blx__agent_count_unready(const struct blx__agent *agent)
{
	const struct blx__list *at;
	size_t count = 0;

	for (at = agent->entries.next; at != &agent->entries; at = at->next) {
		const struct blx__agent_wish *wish =
			&blx__container_of(at, struct blx__agent_entry, link)->wish;

		count += wish->owned && wish->seen == BLX_SERVICE_RUNNING &&
			 wish->readiness == BLX_READINESS_NOT_READY;
	}
	return count;
}
