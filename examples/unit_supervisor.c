/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps systemd units running. It starts them, and restarts each one that ends, after a delay that
 * doubles while the unit keeps failing. At SIGTERM or SIGINT it stops them, the last one first. It
 * needs no cluster.
 *
 *	unit_supervisor MANAGER UNIT...
 *
 * MANAGER is "system" or "user".
 *
 * A watch only wakes the main thread, which then asks for the current state of each unit. So the
 * threads share nothing, and a lost connection or a burst of changes needs no code of its own.
 */
#include <blixard/unit.h>

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define UNITS_MAX     64
#define DELAY_MIN_MS  100
#define DELAY_MAX_MS  30000
#define STABLE_MS     10000 /* after a run of this length, the delay is the shortest again */
#define START_WAIT_MS 1000  /* a slower start continues while the other units are served */
#define NEVER         INT64_MAX

struct unit {
	const char *name;
	blx_unit_watch *watch; /* owned */
	uint32_t pid;          /* the main process that was last reported */
	int64_t started_at;
	int64_t start_at; /* of the next start; NEVER: the unit was last seen up */
	int64_t delay_ms; /* before the last restart; 0: there was none */
};

static int64_t now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- one unit -------------------------------------------------------------------------- */

static void schedule_restart(struct unit *unit, const char *cause)
{
	if (unit->delay_ms == 0 || now_ms() - unit->started_at >= STABLE_MS) {
		unit->delay_ms = DELAY_MIN_MS;
	} else {
		unit->delay_ms =
			unit->delay_ms < DELAY_MAX_MS / 2 ? unit->delay_ms * 2 : DELAY_MAX_MS;
	}
	unit->start_at = now_ms() + unit->delay_ms;
	printf("%s: %s; restart in %d ms\n", unit->name, cause, (int)unit->delay_ms);
}

static void start_unit(blx_units *manager, struct unit *unit)
{
	blx_error error = BLX_ERROR_INIT;
	int rv;

	/* This also clears systemd's own limit of starts, which the delay replaces. */
	(void)blx_unit_reset_failed(manager, unit->name, START_WAIT_MS, NULL);
	unit->started_at = now_ms();
	unit->start_at = NEVER;
	rv = blx_unit_start(manager, unit->name, START_WAIT_MS, &error);
	if (rv != 0 && rv != BLX_ETIMEOUT) {
		schedule_restart(unit, error.message);
	}
}

static void reconcile_unit(blx_units *manager, struct unit *unit)
{
	blx_unit_status status = BLX_UNIT_STATUS_INIT;
	bool is_down;

	if (unit->start_at <= now_ms()) {
		start_unit(manager, unit);
	}
	if (blx_unit_status_get(manager, unit->name, 0, &status, NULL) != 0) {
		return; /* the watch reports when the manager is back */
	}
	is_down = status.active == BLX_UNIT_INACTIVE || status.active == BLX_UNIT_HAS_FAILED;
	if (is_down && !status.job && unit->start_at == NEVER) {
		schedule_restart(unit, status.cause[0] != '\0' ? status.cause : "stopped");
	} else if (status.active == BLX_UNIT_ACTIVE && status.main_pid != unit->pid) {
		unit->pid = status.main_pid;
		printf("%s: running as process %u\n", unit->name, (unsigned)unit->pid);
	}
}

/* Runs on the library's thread, where blocking calls are not allowed. */
static void on_unit_change(const char *name, const blx_unit_status *status, void *data)
{
	(void)name, (void)status, (void)data;
	(void)kill(getpid(), SIGUSR1);
}

/* ---- all units ------------------------------------------------------------------------- */

/* Returns at SIGTERM or SIGINT. */
static void supervise(blx_units *manager, struct unit *units, int count, const sigset_t *signals)
{
	int received = 0;

	while (received != SIGTERM && received != SIGINT) {
		int64_t wake_at = now_ms() + DELAY_MAX_MS;
		int64_t wait_ms;

		for (int i = 0; i < count; i++) {
			reconcile_unit(manager, &units[i]);
			wake_at = units[i].start_at < wake_at ? units[i].start_at : wake_at;
		}
		wait_ms = wake_at - now_ms();
		wait_ms = wait_ms > 0 ? wait_ms : 0;
		received = sigtimedwait(signals, NULL,
			&(struct timespec){wait_ms / 1000, wait_ms % 1000 * 1000000});
	}
}

static void stop_units(blx_units *manager, const struct unit *units, int count)
{
	blx_error error = BLX_ERROR_INIT;

	for (int i = count - 1; i >= 0; i--) {
		int rv = blx_unit_stop(manager, units[i].name, 0, &error);

		printf("%s: %s\n", units[i].name, rv == 0 ? "shut down" : error.message);
	}
}

int main(int argc, char **argv)
{
	static struct unit units[UNITS_MAX];
	blx_units_opts opts = BLX_UNITS_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_units *manager = NULL;
	int count = argc - 2;
	sigset_t signals;
	int rv;

	if (count < 1 || count > UNITS_MAX) {
		fprintf(stderr, "usage: unit_supervisor system|user UNIT... (at most 64)\n");
		return 2;
	}
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigaddset(&signals, SIGINT);
	(void)sigaddset(&signals, SIGUSR1);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL); /* they wait for sigtimedwait() */

	opts.manager = strcmp(argv[1], "system") == 0 ? NULL : argv[1];
	rv = blx_units_open(&opts, &manager, &error);
	for (int i = 0; rv == 0 && i < count; i++) {
		units[i].name = argv[i + 2]; /* start_at is 0, so the first pass starts the unit */
		rv = blx_unit_watch_open(
			manager, units[i].name, on_unit_change, NULL, &units[i].watch, &error);
	}
	if (rv == 0) {
		supervise(manager, units, count, &signals);
		stop_units(manager, units, count);
	} else {
		fprintf(stderr, "unit_supervisor: %s: %s\n", blx_strerror(rv), error.message);
	}
	for (int i = 0; i < count; i++) {
		blx_unit_watch_free(units[i].watch);
	}
	blx_units_free(manager);
	return rv != 0;
}
