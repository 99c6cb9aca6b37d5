/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The last command of the guard's unit. When the guard ends, systemd stops the units that are bound
 * to it, but gives each unit the time that the unit asks for. This command kills the units that
 * still run after the agreed time.
 */
#include "base/mem.h"
#include "base/time.h"
#include "sys/hold.h"
#include "sys/unit_impl.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Interval between checks of the units. */
#define LOOK_US 20000

/* A process that SIGKILL does not end within this time hangs in the kernel. */
#define GIVE_UP_NS (10 * BLX__NS_PER_S)

/* How long systemd may take to answer. */
#define ANSWER_US 2000000

struct killer {
	sd_bus *bus;
	uint64_t from_ns; /* when the lease or the guard ended */
	uint64_t last_ns; /* the latest time at which a unit is killed */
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

static int kill_unit(struct killer *killer, const char *unit)
{
	return of_connection(sd_bus_call_method(killer->bus, BLX__SD_DEST, BLX__SD_PATH,
		BLX__SD_MANAGER, "KillUnit", NULL, NULL, "ssi", unit, "all", SIGKILL));
}

/* Kills the unit if its time to stop is over. A unit without a limit is killed at once, because the
 * cluster relies on one. Only services have processes. */
static int look_at(struct killer *killer, const char *unit, const char *path)
{
	uint64_t stop_us = 0;
	uint64_t at_ns;
	int rv = sd_bus_get_property_trivial(killer->bus, BLX__SD_DEST, path, BLX__SD_SERVICE,
		"TimeoutStopUSec", NULL, 't', &stop_us);

	if (rv < 0) {
		return of_connection(rv);
	}
	at_ns = killer->from_ns + (stop_us < UINT64_MAX / 4000 ? 2 * stop_us * 1000 : 0);
	killer->running++;
	killer->last_ns = at_ns > killer->last_ns ? at_ns : killer->last_ns;
	return blx__hold_now_ns() >= at_ns ? kill_unit(killer, unit) : 0;
}

static bool is_down(const char *active)
{
	return strcmp(active, "inactive") == 0 || strcmp(active, "failed") == 0;
}

/* Reads the whole reply while it makes further calls. sd-bus allows that. */
static int look_at_all(struct killer *killer, char **names)
{
	sd_bus_message *m = NULL;
	sd_bus_message *reply = NULL;
	const char *unit;
	const char *active;
	const char *path;
	int rv = sd_bus_message_new_method_call(
		killer->bus, &m, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER, "ListUnitsByNames");

	killer->running = 0;
	rv = rv < 0 ? rv : sd_bus_message_append_strv(m, names);
	rv = rv < 0 ? rv : sd_bus_call(killer->bus, m, 0, NULL, &reply);
	rv = rv < 0 ? rv : sd_bus_message_enter_container(reply, 'a', "(ssssssouso)");
	while (rv >= 0 && (rv = sd_bus_message_read(reply, "(ssssssouso)", &unit, NULL, NULL,
				   &active, NULL, NULL, &path, NULL, NULL, NULL)) > 0) {
		rv = is_down(active) ? 0 : look_at(killer, unit, path);
	}
	(void)sd_bus_message_unref(m);
	(void)sd_bus_message_unref(reply);
	return rv;
}

/* Processes that a stopped unit leaves behind (KillMode=) belong to the unit, so they are
 * killed too. */
static int kill_left(struct killer *killer, char **names)
{
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && names[i] != NULL; i++) {
		rv = kill_unit(killer, names[i]);
	}
	return rv;
}

static int look(struct killer *killer)
{
	char **names = NULL;
	int rv = sd_bus_get_property_strv(killer->bus, BLX__SD_DEST,
		BLX__SD_PATH "/unit/blixard_2dguard_2eservice", BLX__SD_UNIT, "BoundBy", NULL,
		&names);

	if (rv >= 0 && names != NULL && names[0] != NULL) {
		rv = look_at_all(killer, names);
		if (rv >= 0 && killer->running == 0) {
			rv = kill_left(killer, names);
		}
	}
	blx__bus_texts_free(names);
	return rv;
}

int blx__guard_kill(const char *run_dir, const char *address, blx_error *error)
{
	uint64_t now = blx__hold_now_ns();
	uint64_t until = blx__hold_until(run_dir);
	struct killer killer = {.from_ns = until != 0 && until < now ? until : now};
	int rv;

	killer.last_ns = killer.from_ns;
	do {
		killer.running = 0;
		rv = killer.bus == NULL ? connect_to(address, &killer.bus) : 0;
		rv = rv < 0 ? rv : look(&killer);
		if (rv < 0) { /* systemd may be re-executing itself */
			killer.bus = sd_bus_close_unref(killer.bus);
		}
		if (rv >= 0 && killer.running == 0) {
			killer.bus = sd_bus_close_unref(killer.bus);
			return 0;
		}
		(void)usleep(LOOK_US);
	} while (blx__hold_now_ns() < killer.last_ns + GIVE_UP_NS);
	killer.bus = sd_bus_close_unref(killer.bus);
	return rv < 0 ? blx__error_set(error, BLX_ECONNECT, "guard: connect to %s: %s", address,
				strerror(-rv))
		      : blx__error_set(error, BLX_ETIMEOUT,
				"guard: %zu units still run after SIGKILL", killer.running);
}
