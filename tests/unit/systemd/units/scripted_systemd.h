/* SPDX-License-Identifier: Apache-2.0 */
/* The peer that plays systemd in test_unit_bus.c, which alone includes this file. */
#ifndef BLX_TESTS_SCRIPTED_SYSTEMD_H
#define BLX_TESTS_SCRIPTED_SYSTEMD_H

#include "support/scratch.h"
#include "systemd/units/unit_impl.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <systemd/sd-bus.h>

#define DEST "org.freedesktop.systemd1"
#define JOB  "/org/freedesktop/systemd1/job/1"

/* How the peer behaves: changed by the test while it does not run the loop, looked at by the
 * peer while it does. */
static pthread_mutex_t script_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	const char *error;  /* of what is asked; NULL: it gives a job */
	const char *result; /* of the job; NULL: it never ends */
	const char *active; /* afterwards */
	const char *load;
	const char *unit_result;
	bool condition;
	bool silent;    /* no answer to what is asked */
	bool garbage;   /* an answer that is none */
	bool bad_read;  /* properties that are none */
	bool hang_up;   /* instead of an answer */
	const char *id; /* its first name */
	bool triggers;  /* it has a socket that failed, and a timer that did not */
	bool walled;    /* it has files of its own */
	int success;    /* its SuccessExitStatus= */
	const char *kill_mode;
	uint64_t tried;           /* when its conditions were looked at */
	int gate;                 /* what the gate exits with */
	int condition_of_its_own; /* likewise */
} script;

static char dir[SCRATCH_SIZE];
static char run[SCRATCH_SIZE + 64];
static int listener;
static atomic_int served; /* the peer's end of the connection */
static atomic_bool ending;
static atomic_int reloads;
static atomic_int guards;
static char noted[512]; /* under the lock of the script */

static char loaded[4096]; /* the drop-in at the last reload; the unit is never unloaded */
static const char *guard_path;

static const char *drop_in(void)
{
	static char text[4096];
	char path[256];
	FILE *file;
	size_t len = 0;

	(void)snprintf(path, sizeof path, "%s/units/web.service.d/zz-blixard.conf", dir);
	file = fopen(path, "re");
	if (file != NULL) {
		len = fread(text, 1, sizeof text - 1, file);
		(void)fclose(file);
	}
	text[len] = '\0';
	return text;
}

/* ---- the peer ------------------------------------------------------------------- */

static int add_command(sd_bus_message *m, const char *path, const char *word, int status)
{
	uint64_t at = 1;

	return sd_bus_message_append(m, "(sasbttttuii)", path, 4, path, word, "--run-dir", run, 0,
		at, at, at, at, 7u, CLD_EXITED, status);
}

static int add_unit(sd_bus_message *m)
{
	if (script.triggers) {
		return sd_bus_message_append(m, "{sv}{sv}{sv}{sv}", "LoadState", "s", script.load,
			"ActiveState", "s", script.active, "Id", "s", script.id, "TriggeredBy",
			"as", 2, "web.socket", "web.timer");
	}
	return sd_bus_message_append(m, "{sv}{sv}{sv}{sv}{sv}{sv}{sv}{sv}{sv}{sv}", "BindsTo", "as",
		1, loaded[0] != '\0' ? BLX__GUARD_UNIT : "x.service", "Requires", "as", 1,
		strstr(loaded, "Requires=") != NULL ? "blixard-gate@web.service.service"
						    : "x.service",
		"ConditionTimestampMonotonic", "t", script.tried, "LoadState", "s", script.load,
		"ActiveState", "s", script.active, "SubState", "s", "x", "ConditionResult", "b",
		(int)script.condition, "Job", "(uo)", 0u, "/", "Id", "s", script.id, "Conditions",
		"a(sbbsi)", strstr(loaded, "/permits/") != NULL ? 2 : 1, "ConditionPathExists", 0,
		0, "/x", script.condition ? 1 : -1, "ConditionPathExists", 0, 0,
		"/run/permits/web.service", 1);
}

/* With commands, which sd_bus_reply_method_return() cannot have. */
static int reply_service(sd_bus_message *m)
{
	const char *timeout = strstr(loaded, "TimeoutStopSec=");
	uint64_t stop_us =
		timeout != NULL ? strtoull(strchr(timeout, '=') + 1, NULL, 10) * 1000 : 0;
	sd_bus_message *reply = NULL;
	int rv = sd_bus_message_new_method_return(m, &reply);

	rv = rv < 0 ? rv : sd_bus_message_open_container(reply, 'a', "{sv}");
	rv = rv < 0 ? rv
		    : sd_bus_message_append(reply, "{sv}{sv}{sv}{sv}{sv}", "Result", "s",
			      script.unit_result, "MainPID", "u", 42u, "NRestarts", "u", 2u,
			      "ExecStartEx", "a(sasasttttuii)", 0, "TemporaryFileSystem", "a(ss)",
			      0);
	if (script.walled) {
		rv = rv < 0 ? rv
			    : sd_bus_message_append(reply, "{sv}", "BindPaths", "a(ssbt)", 1, "/a",
				      "/b", 0, UINT64_C(0));
	}
	rv = rv < 0 ? rv
		    : sd_bus_message_append(
			      reply, "{sv}", "SuccessExitStatus", "(aiai)", 1, script.success, 0);
	rv = rv < 0 ? rv : sd_bus_message_append(reply, "{sv}", "KillMode", "s", script.kill_mode);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(reply, "{sv}", "TimeoutStopUSec", "t",
			      stop_us != 0 ? stop_us : UINT64_MAX);
	rv = rv < 0 ? rv : sd_bus_message_open_container(reply, 'e', "sv");
	rv = rv < 0 ? rv : sd_bus_message_append(reply, "s", "ExecCondition");
	rv = rv < 0 ? rv : sd_bus_message_open_container(reply, 'v', "a(sasbttttuii)");
	rv = rv < 0 ? rv : sd_bus_message_open_container(reply, 'a', "(sasbttttuii)");
	rv = rv < 0 ? rv : add_command(reply, "/bin/own", "x", script.condition_of_its_own);
	rv = rv < 0 ? rv : add_command(reply, guard_path, "gate", script.gate);
	rv = rv < 0 ? rv : sd_bus_message_close_container(reply);
	rv = rv < 0 ? rv : sd_bus_message_close_container(reply);
	rv = rv < 0 ? rv : sd_bus_message_close_container(reply);
	rv = rv < 0 ? rv : add_unit(reply);
	rv = rv < 0 ? rv : sd_bus_message_close_container(reply);
	rv = rv < 0 ? rv : sd_bus_send(NULL, reply, NULL);
	(void)sd_bus_message_unref(reply);
	return rv < 0 ? rv : 1;
}

static int reply_properties(sd_bus_message *m)
{
	const char *interface;

	(void)sd_bus_message_read(m, "s", &interface);
	if (script.bad_read || interface[0] != '\0') {
		return sd_bus_reply_method_return(m, "s", "nothing of the kind");
	}
	return reply_service(m);
}

/* What is done beside what was asked for: in the order in which it is. */
static void note(const char *what, sd_bus_message *m)
{
	const char *unit = "";
	size_t len = strlen(noted);

	(void)sd_bus_message_read(m, "s", &unit);
	(void)sd_bus_message_rewind(m, 1);
	(void)snprintf(noted + len, sizeof noted - len, "%s %s;", what, unit);
}

static int reply_triggers(sd_bus_message *m)
{
	return sd_bus_reply_method_return(m, "a(ssssssouso)", 2, "web.socket", "", "loaded",
		"failed", "failed", "", "/x", 0u, "", "/", "web.timer", "", "loaded", "active",
		"waiting", "", "/x", 0u, "", "/");
}

static int reply_done(sd_bus_message *m)
{
	int rv = sd_bus_reply_method_return(m, "o", JOB);

	return rv < 0 ? rv
		      : sd_bus_emit_signal(sd_bus_message_get_bus(m), "/org/freedesktop/systemd1",
				DEST ".Manager", "JobRemoved", "uoss", 1u, JOB,
				"blixard-guard.service", "done");
}

static int reply_job(sd_bus_message *m)
{
	sd_bus *bus = sd_bus_message_get_bus(m);
	int rv;

	if (script.hang_up) {
		sd_bus_close(bus);
		return 1;
	}
	if (script.silent) {
		return 1;
	}
	if (script.error != NULL) {
		return sd_bus_reply_method_errorf(m, script.error, "as the script says");
	}
	if (script.garbage) {
		return sd_bus_reply_method_return(m, "u", 7u);
	}
	rv = sd_bus_reply_method_return(m, "o", JOB);
	if (rv >= 0 && script.result != NULL) {
		rv = sd_bus_emit_signal(bus, "/org/freedesktop/systemd1", DEST ".Manager",
			"JobRemoved", "uoss", 1u, JOB, "web.service", script.result);
	}
	return rv;
}

static bool is_guard(sd_bus_message *m)
{
	const char *name = "";

	(void)sd_bus_message_read(m, "s", &name);
	(void)sd_bus_message_rewind(m, 1);
	return strcmp(name, "blixard-guard.service") == 0;
}

static int answer(sd_bus_message *m)
{
	const char *member = sd_bus_message_get_member(m);
	uint8_t type;

	if (sd_bus_message_get_type(m, &type) < 0 || type != SD_BUS_MESSAGE_METHOD_CALL) {
		return 0;
	}
	if (strcmp(member, "GetAll") == 0) {
		return reply_properties(m);
	}
	if (strcmp(member, "Get") == 0) { /* the driver then reads all properties */
		return sd_bus_reply_method_return(m, "v", "s", "activating");
	}
	if (strcmp(member, "Ref") == 0 && script.error == NULL) {
		return sd_bus_reply_method_return(m, "");
	}
	if (strcmp(member, "StartTransientUnit") == 0 && is_guard(m)) {
		atomic_fetch_add(&guards, 1);
		return sd_bus_reply_method_errorf(m, DEST ".UnitExists", "it runs already");
	}
	if (strcmp(member, "StartUnit") == 0 && is_guard(m)) {
		return reply_done(m);
	}
	if (strcmp(member, "Reload") == 0) {
		atomic_fetch_add(&reloads, 1);
		(void)snprintf(loaded, sizeof loaded, "%s", drop_in());
		return sd_bus_reply_method_return(m, "");
	}
	if (strcmp(member, "Subscribe") == 0) {
		return sd_bus_reply_method_return(m, "");
	}
	if (strcmp(member, "ListUnitsByNames") == 0) {
		return reply_triggers(m);
	}
	if (strcmp(member, "ResetFailedUnit") == 0 || strcmp(member, "StartUnit") == 0) {
		note(member, m);
	}
	if (strcmp(member, "ResetFailedUnit") == 0 || strcmp(member, "KillUnit") == 0) {
		return script.error != NULL ? sd_bus_reply_method_errorf(m, script.error, "as told")
					    : sd_bus_reply_method_return(m, "");
	}
	return reply_job(m);
}

static int on_message(sd_bus_message *m, void *data, sd_bus_error *error)
{
	int rv;

	(void)data;
	(void)error;
	(void)pthread_mutex_lock(&script_lock);
	rv = answer(m);
	(void)pthread_mutex_unlock(&script_lock);
	return rv;
}

static void serve(int fd)
{
	sd_id128_t id = {.bytes = {1}};
	sd_bus *bus = NULL;
	int rv = sd_bus_new(&bus);

	rv = rv < 0 ? rv : sd_bus_set_fd(bus, fd, fd);
	rv = rv < 0 ? rv : sd_bus_set_server(bus, 1, id);
	rv = rv < 0 ? rv : sd_bus_set_anonymous(bus, 1);
	rv = rv < 0 ? rv : sd_bus_add_filter(bus, NULL, on_message, NULL);
	rv = rv < 0 ? rv : sd_bus_start(bus);
	while (rv >= 0 && !atomic_load(&ending)) {
		rv = sd_bus_process(bus, NULL);
		if (rv == 0) {
			rv = sd_bus_wait(bus, 10000);
		}
	}
	(void)sd_bus_flush_close_unref(bus);
}

static inline void *peer(void *data)
{
	(void)data;
	for (;;) {
		int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

		if (fd < 0) {
			return NULL; /* the listener is shut down */
		}
		atomic_store(&served, fd);
		serve(fd);
	}
}

#endif
