/* SPDX-License-Identifier: Apache-2.0 */
/* The last command of the guard, over a peer that plays systemd with two units. */
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/hold.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

#define MS      UINT64_C(1000000)
#define STOP_MS 150

static char dir[SCRATCH_SIZE];
static char address[SCRATCH_SIZE + 32];
static int listener;
static pthread_t thread;
static uint64_t stop_us;  /* what web.service has as TimeoutStopUSec */
static atomic_bool is_up; /* web.service runs, until it is killed */
static atomic_uint_least64_t killed_ns;
static atomic_uint kills_of_other; /* of other.service, which is down already */

/* ---- the peer ------------------------------------------------------------------- */

static int answer_get(sd_bus_message *m)
{
	const char *interface;
	const char *name;

	(void)sd_bus_message_read(m, "ss", &interface, &name);
	return strcmp(name, "BoundBy") == 0
		       ? sd_bus_reply_method_return(m, "v", "as", 2, "web.service", "other.service")
		       : sd_bus_reply_method_return(m, "v", "t", stop_us);
}

static int answer_kill(sd_bus_message *m)
{
	const char *unit;
	const char *who;
	int signal;

	(void)sd_bus_message_read(m, "ssi", &unit, &who, &signal);
	if (strcmp(who, "all") == 0 && signal == SIGKILL && strcmp(unit, "web.service") == 0 &&
		atomic_exchange(&is_up, false)) {
		atomic_store(&killed_ns, blx__hold_now_ns());
	} else if (strcmp(unit, "other.service") == 0) {
		atomic_fetch_add(&kills_of_other, 1);
	}
	return sd_bus_reply_method_return(m, "");
}

static int on_message(sd_bus_message *m, void *data, sd_bus_error *error)
{
	const char *member = sd_bus_message_get_member(m);

	(void)data;
	(void)error;
	if (member == NULL) {
		return 0;
	}
	if (strcmp(member, "Get") == 0) {
		return answer_get(m);
	}
	if (strcmp(member, "KillUnit") == 0) {
		return answer_kill(m);
	}
	return sd_bus_reply_method_return(m, "a(ssssssouso)", 2, "web.service", "", "loaded",
		atomic_load(&is_up) ? "deactivating" : "failed", "x", "", "/web", 0u, "", "/",
		"other.service", "", "loaded", "inactive", "dead", "", "/other", 0u, "", "/");
}

static void *peer(void *data)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	sd_id128_t id = {.bytes = {1}};
	sd_bus *bus = NULL;
	int rv = fd < 0 ? -1 : sd_bus_new(&bus);

	(void)data;
	rv = rv < 0 ? rv : sd_bus_set_fd(bus, fd, fd);
	rv = rv < 0 ? rv : sd_bus_set_server(bus, 1, id);
	rv = rv < 0 ? rv : sd_bus_set_anonymous(bus, 1);
	rv = rv < 0 ? rv : sd_bus_add_filter(bus, NULL, on_message, NULL);
	rv = rv < 0 ? rv : sd_bus_start(bus);
	while (rv >= 0) {
		rv = sd_bus_process(bus, NULL);
		if (rv == 0) {
			rv = sd_bus_wait(bus, UINT64_MAX);
		}
	}
	(void)sd_bus_flush_close_unref(bus);
	return NULL;
}

static void begin(void)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};

	scratch_make(dir);
	(void)snprintf(at.sun_path, sizeof at.sun_path, "%s/private", dir);
	(void)snprintf(address, sizeof address, "unix:path=%s/private", dir);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	cr_assert_eq(bind(listener, (struct sockaddr *)&at, sizeof at), 0);
	cr_assert_eq(listen(listener, 1), 0);
	cr_assert_eq(pthread_create(&thread, NULL, peer, NULL), 0);
	stop_us = STOP_MS * 1000;
	atomic_store(&is_up, true);
	atomic_store(&killed_ns, 0);
	atomic_store(&kills_of_other, 0);
}

static void end(void)
{
	(void)shutdown(listener, SHUT_RDWR);
	(void)pthread_join(thread, NULL);
	(void)close(listener);
	scratch_remove(dir);
}

static uint64_t kill_all(void)
{
	blx_error error = BLX_ERROR_INIT;
	uint64_t from = blx__hold_now_ns();

	cr_assert_eq(blx__guard_kill(dir, address, &error), 0, "%s", error.message);
	cr_assert_not(atomic_load(&is_up));
	return atomic_load(&killed_ns) - from;
}

/* ---- tests ---------------------------------------------------------------------- */

Test(guard_kill, a_unit_is_killed_when_twice_its_time_to_stop_is_over, .init = begin, .fini = end)
{
	cr_assert_geq(kill_all(), 2 * STOP_MS * MS);
	cr_assert_eq(atomic_load(&kills_of_other), 1, "what it may have left behind");
}

/* The guard may have been paused: then it ends when systemd's watchdog finds that. */
Test(guard_kill, the_time_counts_from_the_end_of_the_lease, .init = begin, .fini = end)
{
	struct blx__hold hold = {.until_ns = blx__hold_now_ns() - 2 * STOP_MS * MS};

	cr_assert_eq(blx__hold_write(dir, &hold, NULL), 0);
	cr_assert_lt(kill_all(), 2 * STOP_MS * MS);
}

Test(guard_kill, a_unit_without_a_limit_is_killed_at_once, .init = begin, .fini = end)
{
	stop_us = UINT64_MAX;
	cr_assert_lt(kill_all(), 2 * STOP_MS * MS);
}
