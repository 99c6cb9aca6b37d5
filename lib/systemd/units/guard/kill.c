/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The last command of the guard's unit. It stands in for the killer if that has died, or if the
 * guard is of release 0.1 and has none: one thread runs the countdown. Another thread asks the
 * manager for the bound units, waits until they are down, and has those killed that the fence list
 * lacks.
 */
#include "core/base/mem.h"
#include "core/base/time.h"
#include "core/os/thread.h"
#include "systemd/units/guard/killer.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/guard/sweep.h"
#include "systemd/units/hold.h"
#include "systemd/units/start_permit.h"
#include "systemd/units/unit_impl.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Interval between checks of the units. */
#define LOOK_US 20000

/* How long systemd may take to answer. */
#define ANSWER_US 2000000

struct asker {
	sd_bus *bus;
	const struct blx__guard_scope *scope; /* NULL: no countdown runs */
	uint64_t from_ns;                     /* when the lease or the guard ended */
	uint64_t last_ns;                     /* the latest time at which a unit is killed */
	size_t running;
};

static int connect_to(const char *address, sd_bus **ret_bus)
{
	sd_bus *bus = NULL;
	int rv = sd_bus_new(&bus);

	rv = rv < 0 ? rv : sd_bus_set_address(bus, address);
	rv = rv < 0 ? rv : sd_bus_set_method_call_timeout(bus, ANSWER_US);
	rv = rv < 0 ? rv : sd_bus_start(bus);
	if (rv < 0) {
		(void)sd_bus_close_unref(bus);
		return rv;
	}
	*ret_bus = bus;
	return 0;
}

/* Returns a negative code only if the connection is lost. Any other failure concerns one
 * unit, and is tried again. */
static int of_connection(int rv)
{
	return rv == -ENOTCONN || rv == -ECONNRESET || rv == -EPIPE ? rv : 0;
}

/* Returns whether the countdown takes care of the unit. */
static bool is_listed(const struct asker *asker, const char *unit, uint64_t *ret_stop_ns)
{
	return asker->scope != NULL &&
	       blx__fence_list_get(asker->scope->list_dir, unit, ret_stop_ns);
}

static int kill_unit(struct asker *asker, const char *unit)
{
	uint64_t stop_ns;

	if (is_listed(asker, unit, &stop_ns)) {
		return 0;
	}
	return of_connection(sd_bus_call_method(asker->bus, BLX__SD_DEST, BLX__SD_PATH,
		BLX__SD_MANAGER, "KillUnit", NULL, NULL, "ssi", unit, "all", SIGKILL));
}

/* Kills the unit if its time to stop is over. A unit without a limit is killed at once, because the
 * cluster relies on one. Only services have processes. */
static int look_at(struct asker *asker, const char *unit, const char *path)
{
	uint64_t stop_us = 0;
	uint64_t stop_ns;
	uint64_t at_ns;
	int rv = 0;

	if (is_listed(asker, unit, &stop_ns)) {
		stop_us = stop_ns / 1000;
	} else {
		rv = sd_bus_get_property_trivial(asker->bus, BLX__SD_DEST, path, BLX__SD_SERVICE,
			"TimeoutStopUSec", NULL, 't', &stop_us);
	}
	if (rv < 0) {
		return of_connection(rv);
	}
	at_ns = asker->from_ns + (stop_us < UINT64_MAX / 4000 ? 2 * stop_us * 1000 : 0);
	asker->running++;
	asker->last_ns = at_ns > asker->last_ns ? at_ns : asker->last_ns;
	return blx__hold_boot_ns() >= at_ns ? kill_unit(asker, unit) : 0;
}

static bool is_down(const char *active)
{
	return strcmp(active, "inactive") == 0 || strcmp(active, "failed") == 0;
}

/* Reads the whole reply while it makes further calls. sd-bus allows that. */
static int look_at_all(struct asker *asker, char **names)
{
	sd_bus_message *m = NULL;
	sd_bus_message *reply = NULL;
	const char *unit;
	const char *active;
	const char *path;
	int rv = sd_bus_message_new_method_call(
		asker->bus, &m, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER, "ListUnitsByNames");

	asker->running = 0;
	rv = rv < 0 ? rv : sd_bus_message_append_strv(m, names);
	rv = rv < 0 ? rv : sd_bus_call(asker->bus, m, 0, NULL, &reply);
	rv = rv < 0 ? rv : sd_bus_message_enter_container(reply, 'a', "(ssssssouso)");
	while (rv >= 0 && (rv = sd_bus_message_read(reply, "(ssssssouso)", &unit, NULL, NULL,
				   &active, NULL, NULL, &path, NULL, NULL, NULL)) > 0) {
		rv = is_down(active) ? 0 : look_at(asker, unit, path);
	}
	(void)sd_bus_message_unref(m);
	(void)sd_bus_message_unref(reply);
	return rv;
}

/* Processes that a stopped unit leaves behind (KillMode=) belong to the unit, so they are
 * killed too. */
static int kill_left(struct asker *asker, char **names)
{
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && names[i] != NULL; i++) {
		rv = kill_unit(asker, names[i]);
	}
	return rv;
}

static int look(struct asker *asker)
{
	char **names = NULL;
	int rv = sd_bus_get_property_strv(asker->bus, BLX__SD_DEST,
		BLX__SD_PATH "/unit/blixard_2dguard_2eservice", BLX__SD_UNIT, "BoundBy", NULL,
		&names);

	if (rv >= 0 && names != NULL && names[0] != NULL) {
		rv = look_at_all(asker, names);
		if (rv >= 0 && asker->running == 0) {
			rv = kill_left(asker, names);
		}
	}
	blx__bus_texts_free(names);
	return rv;
}

static int ask_manager(const struct blx__guard_scope *scope, uint64_t from_ns, const char *address,
	blx_error *error)
{
	struct asker asker = {.scope = scope, .from_ns = from_ns};
	int rv;

	asker.last_ns = asker.from_ns;
	do {
		asker.running = 0;
		rv = asker.bus == NULL ? connect_to(address, &asker.bus) : 0;
		rv = rv < 0 ? rv : look(&asker);
		if (rv < 0) { /* systemd may be re-executing itself */
			asker.bus = sd_bus_close_unref(asker.bus);
		}
		if (rv >= 0 && asker.running == 0) {
			asker.bus = sd_bus_close_unref(asker.bus);
			return 0;
		}
		(void)usleep(LOOK_US);
	} while (blx__hold_boot_ns() < asker.last_ns + BLX__COUNTDOWN_GIVE_UP_NS);
	asker.bus = sd_bus_close_unref(asker.bus);
	return rv < 0 ? blx__error_set(error, BLX_ECONNECT, "guard: connect to %s: %s", address,
				strerror(-rv))
		      : blx__error_set(error, BLX_ETIMEOUT,
				"guard: %zu units still run after SIGKILL", asker.running);
}

/* ---- the countdown -------------------------------------------------------------- */

struct counter {
	struct blx__countdown countdown;
	atomic_bool is_last; /* the manager is not asked any more */
};

static void *count_down(void *data)
{
	struct counter *counter = data;
	struct blx__countdown *countdown = &counter->countdown;

	for (;;) {
		bool is_last = atomic_load(&counter->is_last);

		blx__countdown_scan(countdown, blx__hold_boot_ns());
		if (is_last && (countdown->running == 0 || blx__countdown_is_stale(countdown))) {
			blx__countdown_finish(countdown);
			return NULL;
		}
		blx__countdown_wait(countdown);
	}
}

/* Stops a hardware watchdog that a dead killer has left running. */
static void stop_watchdog(void)
{
	struct blx__watchdog watchdog;

	if (blx__watchdog_open(&watchdog, NULL) == 0) {
		blx__watchdog_disarm(&watchdog);
		blx__watchdog_close(&watchdog);
	}
}

static int kill_in_scope(const char *run_dir, const struct blx__guard_scope *scope,
	uint64_t from_ns, const char *address, blx_error *error)
{
	struct blx__reset reset = {.now = NULL};
	struct counter counter = {.countdown = {.scope = scope,
					  .from_ns = from_ns,
					  .noticed_ns = blx__hold_boot_ns(),
					  .reset = &reset,
					  .arrivals_fd = -1}};
	pthread_t thread;
	bool has_thread;
	pid_t sweep;
	int rv;

	if (scope->is_system) {
		blx__reset_state_set(scope->notes_run_dir, BLX__RESET_ENDED);
		blx__reset_open(&reset);
	}
	blx__killer_harden();
	if (scope->is_system) {
		blx__permits_lapse(run_dir);
	}
	sweep = blx__sweep_start(scope, from_ns);
	has_thread = blx__thread_start(&thread, "blixard-killer", count_down, &counter) == 0;
	if (!has_thread) {
		atomic_store(&counter.is_last, true);
		(void)count_down(&counter);
	}
	rv = ask_manager(has_thread ? scope : NULL, from_ns, address, error);
	if (has_thread) {
		atomic_store(&counter.is_last, true);
		(void)pthread_join(thread, NULL);
	}
	if (sweep != 0) {
		(void)waitpid(sweep, NULL, 0);
	}
	if (counter.countdown.running > 0) {
		return blx__error_set(error, BLX_ETIMEOUT,
			"guard: %zu units still run after SIGKILL", counter.countdown.running);
	}
	if (scope->is_system) {
		stop_watchdog();
	}
	return rv;
}

int blx__guard_kill(const char *run_dir, const char *address, blx_error *error)
{
	struct blx__hold_term term = {0};
	struct blx__guard_scope scope;
	uint64_t from_ns = blx__hold_boot_ns();

	if (!blx__hold_follow(run_dir, &term) && term.until_ns != 0) {
		from_ns = term.until_ns;
	}
	return blx__guard_scope_find(run_dir, &scope)
		       ? kill_in_scope(run_dir, &scope, from_ns, address, error)
		       : ask_manager(NULL, from_ns, address, error);
}
