/* SPDX-License-Identifier: Apache-2.0 */
/* A simulated host for the table unit_kinds.txt. Each row has a world of its own. */
#include "systemd.h"

#include "../support/unit_table.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define LIMIT_NS (300 * SIM_S)

static struct host {
	struct sim_world world;
	struct sim_net net;
	struct sim_env env;
	struct sim_copies copies;
	struct sim_manager manager;
	struct sim_unit *unit;
	const struct unit_kind *kind;
	int condition;
} host;

/* ---- the program ---------------------------------------------------------------- */

static void load(const struct sim_unit *unit, struct sim_unit_file *ret_file)
{
	const struct unit_kind *kind = host.kind;

	*ret_file = (struct sim_unit_file){.restart_ns = kind->restart_ms * SIM_MS,
		.start_ns = kind->start_ms * SIM_MS,
		.interval_ns = LIMIT_NS,
		.burst = kind->burst,
		.remains = kind->remains || (kind->is_job && kind->is_command),
		.has_condition = kind->has_condition,
		.has_separate_gate = kind->has_directory};
	while (ret_file->type < SIM_TYPE_ONESHOT &&
		strcmp(sim_type_names[ret_file->type], kind->type) != 0) {
		ret_file->type++;
	}
	if (!kind->is_job && strcmp(kind->restart, "no") != 0) {
		ret_file->restarts = strcmp(kind->restart, "always") == 0 ? SIM_RESTARTS_ALWAYS
									  : SIM_RESTARTS_ON_FAILURE;
	}
}

static int condition(struct sim_unit *unit)
{
	return host.condition;
}

static void begin(struct sim_unit *unit)
{
	if (sim_service_of(unit)->file.type == SIM_TYPE_EXEC) {
		sim_event_after(&host.world, &unit->crash, SIM_MS);
	}
}

static uint64_t terminate(struct sim_unit *unit)
{
	if (!host.kind->is_slow) {
		sim_event_after(&host.world, &unit->crash, SIM_MS);
	}
	return host.kind->stop_ms * SIM_MS;
}

static void wake(struct sim_unit *unit)
{
	if (sim_service_of(unit)->state == SIM_SUB_STOP) {
		sim_systemd_see_exit(unit, CLD_KILLED, SIGTERM);
	} else {
		sim_systemd_see_ready(unit);
	}
}

static const struct sim_program puppet = {
	.load = load, .condition = condition, .begin = begin, .terminate = terminate, .wake = wake};

/* ---- the host ------------------------------------------------------------------- */

static bool act(struct unit_row *row, const char *event)
{
	static const struct {
		const char *event;
		struct blx__unit_exit end;
		enum sim_unit_job job;
	} events[] = {{"ready"}, {"exit-0", {CLD_EXITED, 0}}, {"exit-1", {CLD_EXITED, 1}},
		{"sigkill", {CLD_KILLED, SIGKILL}}, {"sigterm", {CLD_KILLED, SIGTERM}},
		{"other-start", .job = SIM_UNIT_JOB_START},
		{"other-stop", .job = SIM_UNIT_JOB_STOP},
		{"other-restart", .job = SIM_UNIT_JOB_RESTART}};

	if (strncmp(event, "condition-", strlen("condition-")) == 0) {
		host.condition = (int)strtol(event + strlen("condition-"), NULL, 10);
		return true;
	}
	for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
		if (strcmp(event, events[i].event) != 0) {
			continue;
		}
		if (events[i].job != SIM_UNIT_JOB_NONE) {
			sim_unit_systemctl(host.unit, events[i].job);
		} else if (!host.unit->has_process) {
			return false;
		} else if (events[i].end.code != 0) {
			sim_systemd_see_exit(host.unit, events[i].end.code, events[i].end.status);
		} else {
			sim_systemd_see_ready(host.unit);
		}
		return true;
	}
	return false;
}

static unsigned count_runs(const struct unit_row *row)
{
	return (unsigned)host.copies.starts;
}

static void host_init(struct unit_row *row, unsigned version)
{
	unsigned number = row->kind.is_command; /* see sim_unit_is_transient() */

	host = (struct host){.kind = &row->kind};
	sim_world_init(&host.world, row->line, NULL);
	sim_net_init(&host.net, &host.world);
	sim_env_init(&host.env, &host.net, 0, "A");
	sim_copies_init(&host.copies, &host.world);
	host.copies.count = number + 1;
	host.copies.of_jobs = (unsigned)row->kind.is_job << number;
	sim_manager_init(&host.manager, &host.env, &host.copies, 0);
	sim_manager_calm(&host.manager);
	host.unit = &host.manager.list[number];
	host.unit->lacks = row->kind.is_missing;
	host.copies.kind->name(number, row->unit);
	sim_service_of(host.unit)->program = &puppet;
	sim_service_of(host.unit)->version = version;
	load(host.unit, &sim_service_of(host.unit)->file);
	row->argv[0] = "/bin/puppet";
}

static void host_finish(void)
{
	sim_env_end(&host.env, SIM_END_POWER);
	sim_manager_finish(&host.manager);
	sim_copies_finish(&host.copies);
	sim_env_finish(&host.env);
	sim_net_finish(&host.net);
	sim_world_finish(&host.world);
}

static void row_run(struct unit_trial *trial)
{
	host_init(trial->rows, trial->version);
	trial->env = &host.env.env;
	trial->units = &host.manager.units;
	sim_env_enter(&host.env, false);
	unit_trial_begin(trial);
	sim_env_leave(&host.env);
	while (!trial->is_over && sim_world_step(&host.world, LIMIT_NS)) {
	}
	if (!trial->is_over) {
		(void)printf("%s:%u: does not end: %s\n", trial->path, trial->rows->line,
			host.world.failure);
		trial->differences++;
	}
	host_finish();
}

int sim_unit_kinds_run(const char *path)
{
	static const unsigned versions[] = {252, 257};
	static struct unit_table table;
	unsigned differences = 0;
	unsigned steps = 0;

	if (!unit_table_read(&table, path)) {
		return EXIT_FAILURE;
	}
	for (size_t i = 0; i < 2 * table.count; i++) {
		struct unit_row row = table.rows[i / 2];
		struct unit_trial trial = {.path = path,
			.rows = &row,
			.count = 1,
			.version = versions[i % 2],
			.act = act,
			.count_runs = count_runs};

		row_run(&trial);
		steps += trial.steps;
		differences += trial.differences;
	}
	(void)printf(
		"models of systemd 252 and 257: %u steps, %u differences\n", steps, differences);
	return differences == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
