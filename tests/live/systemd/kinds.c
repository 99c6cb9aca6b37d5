/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the table of kinds of units against a real systemd, through the driver that members use.
 *
 *	kinds TABLE HOST_DIR VERSION PUPPET BLIXARD
 *
 * kinds.sh runs it inside the host of rig/systemd.sh that has that directory.
 */
#include "core/os/uv_env.h"
#include "support/unit_table.h"
#include "systemd/units/drivers.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

#define PATH_SIZE 256

struct puppet {
	char path[PATH_SIZE];
	int fifo;
};

static struct unit_table table;
static struct puppet puppets[UNIT_ROWS_MAX];
static sd_bus *other_user;

static void must(bool ok, const char *what)
{
	if (!ok) {
		(void)printf("%s: %s\n", what, strerror(errno));
		exit(EXIT_FAILURE);
	}
}

/* ---- the units ------------------------------------------------------------------ */

static void condition_write(const struct puppet *puppet, const char *status)
{
	char path[2 * PATH_SIZE];
	FILE *file;

	(void)snprintf(path, sizeof path, "%s.condition", puppet->path);
	file = fopen(path, "we");
	must(file != NULL && fprintf(file, "exit %s\n", status) > 0 && fclose(file) == 0, path);
}

static void file_write(const struct unit_row *row, const char *dir)
{
	const struct unit_kind *kind = &row->kind;
	const struct puppet *puppet = row->data;
	char path[PATH_SIZE];
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/units/%s", dir, row->unit);
	file = fopen(path, "we");
	must(file != NULL, path);
	(void)fprintf(file,
		"[Unit]\nStartLimitIntervalSec=1h\nStartLimitBurst=%u\n"
		"[Service]\nType=%s\nRestart=%s\nRemainAfterExit=%d\n"
		"RestartSec=%ums\nTimeoutStartSec=%ums\nTimeoutStopSec=%ums\n"
		"ExecStart=%s %s %s %s\n%s",
		kind->burst, kind->type, kind->restart, kind->remains, kind->restart_ms,
		kind->start_ms, kind->stop_ms, row->argv[0], row->argv[1], row->argv[2],
		row->argv[3], kind->has_directory ? "WorkingDirectory=/\n" : "");
	if (kind->has_condition) {
		(void)fprintf(file, "ExecCondition=/bin/sh %s.condition\n", puppet->path);
		condition_write(puppet, "0");
	}
	must(fclose(file) == 0, path);
}

static void row_install(
	struct unit_row *row, struct puppet *puppet, const char *dir, const char *program)
{
	(void)snprintf(row->unit, sizeof row->unit, "line%u.service", row->line);
	(void)snprintf(puppet->path, sizeof puppet->path, "%s/state/line%u", dir, row->line);
	must(mkfifo(puppet->path, 0600) == 0, puppet->path);
	puppet->fifo = open(puppet->path, O_RDWR | O_CLOEXEC);
	must(puppet->fifo >= 0, puppet->path);
	row->data = puppet;
	row->argv[0] = row->kind.is_missing ? "/no/such/program" : program;
	row->argv[1] = puppet->path;
	row->argv[2] = row->kind.type;
	row->argv[3] = row->kind.is_slow ? "slow" : "quick";
	if (!row->kind.is_command) {
		file_write(row, dir);
	}
}

static unsigned count_runs(const struct unit_row *row)
{
	char path[2 * PATH_SIZE];
	struct stat runs;

	(void)snprintf(path, sizeof path, "%s.runs", ((struct puppet *)row->data)->path);
	return stat(path, &runs) == 0 ? (unsigned)runs.st_size : 0;
}

/* systemd may refuse another user's job, which then shows in the state of the unit. */
static bool act(struct unit_row *row, const char *event)
{
	static const struct {
		const char *event;
		char command;
		const char *method;
	} events[] = {{"ready", 'r'}, {"exit-0", '0'}, {"exit-1", '1'}, {"sigkill", 'k'},
		{"sigterm", 't'}, {"other-start", .method = "StartUnit"},
		{"other-stop", .method = "StopUnit"}, {"other-restart", .method = "RestartUnit"}};
	const struct puppet *puppet = row->data;

	if (strncmp(event, "condition-", strlen("condition-")) == 0) {
		condition_write(puppet, event + strlen("condition-"));
		return true;
	}
	for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
		if (strcmp(event, events[i].event) != 0) {
			continue;
		}
		if (events[i].method == NULL) {
			return write(puppet->fifo, &events[i].command, 1) == 1;
		}
		(void)sd_bus_call_method(other_user, "org.freedesktop.systemd1",
			"/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager",
			events[i].method, NULL, NULL, "ss", row->unit, "replace");
		return true;
	}
	return false;
}

/* ---- the host ------------------------------------------------------------------- */

static void host_connect(struct unit_trial *trial, const char *dir, const char *blixard)
{
	char address[PATH_SIZE];
	char run_dir[PATH_SIZE];
	struct blx__units_opts opts = {
		.address = address, .run_dir = run_dir, .guard_command = blixard};
	blx_error error = BLX_ERROR_INIT;

	(void)snprintf(address, sizeof address, "unix:path=%s/run/dbus/system_bus_socket", dir);
	(void)snprintf(run_dir, sizeof run_dir, "%s/run/blixard", dir);
	must(sd_bus_new(&other_user) >= 0 && sd_bus_set_address(other_user, address) >= 0 &&
			sd_bus_set_bus_client(other_user, 1) >= 0 && sd_bus_start(other_user) >= 0,
		address);
	must(blx__uv_env_create(&trial->env, &error) == 0 &&
			blx__units_create(trial->env, &opts, &trial->units, &error) == 0,
		error.message);
}

static void loop_turn(struct blx__env *env)
{
	(void)poll(&(struct pollfd){.fd = blx__uv_env_fd(env), .events = POLLIN}, 1,
		blx__uv_env_timeout_ms(env));
	blx__uv_env_process(env);
}

static void on_closed(void *data)
{
	*(bool *)data = true;
}

int main(int argc, char **argv)
{
	static struct unit_trial trial = {.rows = table.rows, .act = act, .count_runs = count_runs};
	bool is_closed = false;

	if (argc != 6 || !unit_table_read(&table, argv[1])) {
		return EXIT_FAILURE;
	}
	for (size_t i = 0; i < table.count; i++) {
		row_install(&table.rows[i], &puppets[i], argv[2], argv[4]);
	}
	trial.path = table.path;
	trial.count = table.count;
	trial.version = (unsigned)strtoul(argv[3], NULL, 10);
	host_connect(&trial, argv[2], argv[5]);
	unit_trial_begin(&trial);
	while (!trial.is_over) {
		loop_turn(trial.env);
	}
	trial.units->ops->close(trial.units, on_closed, &is_closed);
	while (!is_closed) {
		loop_turn(trial.env);
	}
	blx__units_destroy(trial.units);
	blx__uv_env_destroy(trial.env);
	(void)sd_bus_flush_close_unref(other_user);
	(void)printf("systemd %u: %u steps, %u differences\n", trial.version, trial.steps,
		trial.differences);
	return trial.differences == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
