/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A program that is no member does things to the units of a real systemd, by the public calls.
 *
 *	units BUS-ADDRESS ALLOW-FILE reexec-command
 *
 * The units are those that units.sh has made. The command executes the manager anew and kills
 * its bus.
 */
#include <blixard/blixard.h>

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define LONG_MS 20000

static blx_units *units;
static blx_error error;
static int failed;

static void expect(const char *what, int is, int should)
{
	if (is == should) {
		printf("ok %s: %s\n", what, is == 0 ? "done" : error.message);
		return;
	}
	failed = 1;
	printf("FAILED %s: %s (%s) instead of %s\n", what, blx_err_name(is), error.message,
		blx_err_name(should));
}

static void expect_text(const char *what, const char *is, const char *should)
{
	if (strcmp(is, should) != 0) {
		failed = 1;
		printf("FAILED %s: \"%s\" instead of \"%s\"\n", what, is, should);
	}
}

/* Between two looks, or as it says where it is called. */
static void pause_ms(long ms)
{
	struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};

	(void)nanosleep(&pause, NULL);
}

static blx_unit_status status_of(const char *unit)
{
	blx_unit_status status = {.size = sizeof status};

	if (blx_unit_status_get(units, unit, LONG_MS, &status, &error) != 0) {
		failed = 1;
		printf("FAILED status of %s: %s\n", unit, error.message);
	}
	return status;
}

static void expect_active(const char *unit, const char *should)
{
	expect_text(unit, blx_unit_active_text(status_of(unit).active), should);
}

/* A kill is done once the signal is sent. systemd notices the death only afterwards. */
static void expect_killed(const char *unit)
{
	int looks = 100;

	while (status_of(unit).active != BLX_UNIT_HAS_FAILED && looks-- > 0) {
		pause_ms(50);
	}
	expect_text("how it ended", status_of(unit).cause, "signal: signal KILL");
}

/* ---- doing ------------------------------------------------------------------------- */

static void does_things(void)
{
	blx_unit_status status;
	uint32_t pid;

	expect("start", blx_unit_start(units, "good.service", LONG_MS, &error), 0);
	status = status_of("good.service");
	pid = status.main_pid;
	expect_text("sub", status.sub, "running");
	expect("start again", blx_unit_start(units, "good.service", LONG_MS, &error), 0);
	if (pid == 0 || status_of("good.service").main_pid != pid) {
		failed = 1;
		printf("FAILED a start of one that runs made it another\n");
	}
	expect("restart", blx_unit_restart(units, "good.service", LONG_MS, &error), 0);
	if (status_of("good.service").main_pid == pid) {
		failed = 1;
		printf("FAILED a restart left it as it was\n");
	}
	expect("reload", blx_unit_reload(units, "good.service", LONG_MS, &error), 0);
	expect("stop", blx_unit_stop(units, "good.service", LONG_MS, &error), 0);
	expect_active("good.service", "inactive");
	expect("stop again", blx_unit_stop(units, "good.service", LONG_MS, &error), 0);
	expect("start to kill", blx_unit_start(units, "good.service", LONG_MS, &error), 0);
	expect("kill", blx_unit_kill(units, "good.service", LONG_MS, &error), 0);
	expect_killed("good.service");
	expect("reset-failed", blx_unit_reset_failed(units, "good.service", LONG_MS, &error), 0);
}

static void is_told_what_is_wrong(void)
{
	expect("start of none", blx_unit_start(units, "none.service", LONG_MS, &error), BLX_ENOENT);
	expect("start of no name", blx_unit_start(units, "no name", LONG_MS, &error), BLX_EINVAL);
	expect("masked", blx_unit_start(units, "masked.service", LONG_MS, &error), BLX_EMASKED);
	expect("a condition", blx_unit_start(units, "condition.service", LONG_MS, &error),
		BLX_ESKIPPED);
	expect("a failure", blx_unit_start(units, "bad.service", LONG_MS, &error), BLX_EFAILED);
	expect_text(
		"why", strstr(error.message, "it failed: "), "it failed: exit-code: exit status 1");
	expect_active("bad.service", "failed");
	expect_text("result", status_of("bad.service").result, "exit-code");
	expect("reset-failed", blx_unit_reset_failed(units, "bad.service", LONG_MS, &error), 0);
	expect_active("bad.service", "inactive");
	expect("a dependency", blx_unit_start(units, "needs-bad.service", LONG_MS, &error),
		BLX_EDEPENDENCY);
	expect("its own limit", blx_unit_start(units, "slow.service", LONG_MS, &error),
		BLX_EFAILED);
	expect_text("why", strstr(error.message, "it failed: "), "it failed: timeout: signal TERM");
	expect("our limit", blx_unit_start(units, "slower.service", 300, &error), BLX_ETIMEOUT);
	expect("reload of one that cannot",
		blx_unit_reload(units, "plain.service", LONG_MS, &error), BLX_EINVAL);
	expect("not on the list", blx_unit_start(units, "secret.service", LONG_MS, &error),
		BLX_EPERM);
}

static void on_called(int code, const blx_error *why, const char *unit, void *data)
{
	(void)why;
	(void)unit;
	__atomic_store_n((int *)data, code == 0 ? 1 : code, __ATOMIC_RELEASE);
}

static void is_told_that_another_was_faster(void)
{
	int code = 0;
	int tries;

	expect("end the earlier start", blx_unit_stop(units, "slower.service", LONG_MS, &error), 0);
	expect("begin a start",
		blx_unit_do_async(
			units, BLX_UNIT_START, "slower.service", LONG_MS, on_called, &code, &error),
		0);
	for (tries = 0; tries < 200 && !status_of("slower.service").job; tries++) {
		pause_ms(50);
	}
	expect("stop meanwhile", blx_unit_stop(units, "slower.service", LONG_MS, &error), 0);
	for (tries = 0; tries < 200 && __atomic_load_n(&code, __ATOMIC_ACQUIRE) == 0; tries++) {
		pause_ms(50);
	}
	expect("what the start came to", code, BLX_ECANCELED);
}

static void runs_a_command(void)
{
	const char *argv[] = {"/bin/sh", "-c", "test \"$WHO\" = me && exec sleep 1000", NULL};
	const char *env[] = {"WHO=me", NULL};
	blx_unit_command command = BLX_UNIT_COMMAND_INIT;

	command.unit = "command.service";
	command.argv = argv;
	command.env = env;
	command.stop_timeout_ms = 5000;
	expect("run", blx_unit_run(units, &command, LONG_MS, &error), 0);
	pause_ms(200); /* it would have failed by then, had it not what it asks for */
	expect_active("command.service", "active");
	expect("run again", blx_unit_run(units, &command, LONG_MS, &error), BLX_EEXIST);
	expect("stop it", blx_unit_stop(units, "command.service", LONG_MS, &error), 0);
	if (status_of("command.service").load != BLX_UNIT_NOT_FOUND) {
		failed = 1;
		printf("FAILED it is there still\n");
	}
}

/* ---- ends -------------------------------------------------------------------------- */

static void expect_end(const char *unit, const char *should)
{
	blx_unit_status status = status_of(unit);
	char text[256];

	for (int polls = 0; polls < 400 && status.active != BLX_UNIT_INACTIVE &&
			    status.active != BLX_UNIT_HAS_FAILED;
		polls++) {
		pause_ms(50);
		status = status_of(unit);
	}
	(void)snprintf(text, sizeof text, "%s|%.31s|ended %d, status %d, signal %d", status.result,
		status.cause, status.ended, status.exit_status, status.exit_signal);
	expect_text(unit, text, should);
}

/* The result of the start depends on whether the command has ended by then. */
static void run_script(const char *unit, const char *script)
{
	const char *argv[] = {script != NULL ? "/bin/sh" : "/no/such/program", "-c", script, NULL};
	blx_unit_command command = BLX_UNIT_COMMAND_INIT;
	int rv;

	command.unit = unit;
	command.argv = argv;
	command.stop_timeout_ms = 500;
	rv = blx_unit_run(units, &command, LONG_MS, &error);
	expect("run", rv, script == NULL || rv == BLX_EFAILED ? BLX_EFAILED : 0);
}

/* Each command reuses the name, and no watch is open at its end. */
static void tells_how_commands_end(void)
{
	const char *unit = "ends.service";

	expect_end(unit, "||ended 0, status 0, signal 0");
	run_script(unit, "exit 3");
	expect_end(unit, "exit-code|exit-code: exit status 3|ended 1, status 3, signal 0");
	run_script(unit, "exit 0");
	expect_end(unit, "success|exit status 0|ended 1, status 0, signal 0");
	run_script(unit, "kill -USR1 0");
	expect_end(unit, "signal|signal: signal USR1|ended 1, status 0, signal 10");
	run_script(unit, NULL);
	expect_text(
		"why", strstr(error.message, "203/EXEC") != NULL ? "203" : error.message, "203");
	expect_end(unit, "exit-code|exit-code: exit status 203/EXEC|ended 1, status 203, signal 0");
	run_script(unit, "exec sleep 1000");
	expect("stop", blx_unit_stop(units, unit, LONG_MS, &error), 0);
	expect_end(unit, "success|signal TERM|ended 0, status 0, signal 15");
	run_script(unit, "exec sleep 1000");
	expect("kill", blx_unit_kill(units, unit, LONG_MS, &error), 0);
	expect_end(unit, "signal|signal: signal KILL|ended 1, status 0, signal 9");
}

static void tells_how_installed_units_end(void)
{
	expect_end("never.service", "||ended 0, status 0, signal 0");
	expect("start", blx_unit_start(units, "brief.service", LONG_MS, &error), 0);
	expect_end("brief.service", "success|exit status 0|ended 1, status 0, signal 0");
	/* Its program ends before the start does, so it is never active. */
	(void)blx_unit_start(units, "fleeting.service", LONG_MS, &error);
	expect_end("fleeting.service", "success|exit status 0|ended 1, status 0, signal 0");
	expect("start", blx_unit_start(units, "plain.service", LONG_MS, &error), 0);
	for (int i = 0; i < 2; i++) { /* the second stop loads the unit anew */
		expect("stop", blx_unit_stop(units, "plain.service", LONG_MS, &error), 0);
		expect_end("plain.service", "success|signal TERM|ended 0, status 0, signal 15");
	}
	expect("fail", blx_unit_start(units, "bad.service", LONG_MS, &error), BLX_EFAILED);
	expect_end("bad.service", "exit-code|exit-code: exit status 1|ended 1, status 1, signal 0");
	expect_end("slow.service", "timeout|timeout: signal TERM|ended 0, status 0, signal 15");
	expect_end("condition.service",
		"success|a condition of the unit does no|ended 0, status 0, signal 0");
}

/* ---- seeing ------------------------------------------------------------------------ */

static struct {
	pthread_mutex_t lock;
	char story[256];
	int last;
} seen = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void on_status(const char *unit, const blx_unit_status *status, void *data)
{
	(void)unit;
	(void)data;
	(void)pthread_mutex_lock(&seen.lock);
	if (status->active != seen.last && strlen(seen.story) < sizeof seen.story - 32) {
		(void)strcat(seen.story, status->active == BLX_UNIT_LOST
						 ? "lost"
						 : blx_unit_active_text(status->active));
		(void)strcat(seen.story, " ");
	}
	seen.last = status->active;
	(void)pthread_mutex_unlock(&seen.lock);
}

static int is_seen(const char *word)
{
	int tries;
	int is = 0;

	for (tries = 0; tries < 200 && !is; tries++) {
		pause_ms(50);
		(void)pthread_mutex_lock(&seen.lock);
		is = strstr(seen.story, word) != NULL;
		(void)pthread_mutex_unlock(&seen.lock);
	}
	return is ? 0 : BLX_ETIMEOUT;
}

static void watches(const char *command)
{
	blx_unit_watch *watch = NULL;

	seen.last = -1;
	expect("watch", blx_unit_watch_open(units, "good.service", on_status, NULL, &watch, &error),
		0);
	expect("sees it as it is", is_seen("inactive "), 0);
	expect("start", blx_unit_start(units, "good.service", LONG_MS, &error), 0);
	expect("sees it run", is_seen(" active "), 0);
	if (system(command) != 0) {
		failed = 1;
		printf("FAILED %s\n", command);
	}
	expect("sees that the bus is gone", is_seen("lost"), 0);
	expect("sees it run again", is_seen("lost active "), 0);
	expect("goes on", blx_unit_restart(units, "good.service", LONG_MS, &error), 0);
	expect("and stops it", blx_unit_stop(units, "good.service", LONG_MS, &error), 0);
	blx_unit_watch_free(watch);
	printf("seen: %s\n", seen.story);
}

static void frees_a_watch_after_its_connection(void)
{
	blx_unit_watch *watch = NULL;

	expect("last watch",
		blx_unit_watch_open(units, "good.service", on_status, NULL, &watch, &error), 0);
	blx_units_free(units);
	blx_unit_watch_free(watch);
}

int main(int argc, char **argv)
{
	blx_units_opts opts = BLX_UNITS_OPTS_INIT;

	blx_error_init(&error);
	if (argc != 4) {
		fprintf(stderr, "usage: units ADDRESS ALLOW-FILE COMMAND\n");
		return 2;
	}
	opts.allow_file = argv[2]; /* which has nothing of what opening asks about */
	opts.bus_address = "unix:path=/dev/null/bus";
	expect("open of nothing", blx_units_open(&opts, &units, &error), BLX_ECONNECT);
	opts.bus_address = argv[1];
	expect("open", blx_units_open(&opts, &units, &error), 0);
	if (units == NULL) {
		return 1;
	}
	does_things();
	is_told_what_is_wrong();
	is_told_that_another_was_faster();
	runs_a_command();
	tells_how_commands_end();
	tells_how_installed_units_end();
	watches(argv[3]);
	frees_a_watch_after_its_connection();
	return failed;
}
