/* SPDX-License-Identifier: Apache-2.0 */
/* The state of the resource in the kernel, DRBD's programs, and the log. */
#include "drbd.h"

#include "core/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

void drbd_finish(struct drbd *drbd)
{
	blx_record_free(drbd->record);
	free(drbd->output);
}

int64_t drbd_now_ms(void)
{
	return blx__read_clock_ms(CLOCK_MONOTONIC);
}

bool drbd_fail(struct drbd *drbd, const char *format, ...)
{
	char why[sizeof drbd->why]; /* an argument may be the last cause */
	va_list args;

	va_start(args, format);
	(void)vsnprintf(why, sizeof why, format, args);
	va_end(args);
	memcpy(drbd->why, why, strlen(why) + 1);
	return false;
}

bool drbd_log(struct drbd *drbd, const char *format, ...)
{
	char line[sizeof drbd->logged];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(line, sizeof line, format, args);
	va_end(args);
	if (drbd_is(line, drbd->logged)) {
		return false;
	}
	memcpy(drbd->logged, line, strlen(line) + 1);
	if (drbd->uses_syslog) {
		syslog(LOG_WARNING, "DRBD %s: %s", drbd->resource, line);
	}
	drbd->print(drbd, line);
	return true;
}

void drbd_report(struct drbd *drbd)
{
	char option[sizeof "--status=" + sizeof drbd->why];

	if (drbd_log(drbd, "%s", drbd->why) && getenv("NOTIFY_SOCKET") != NULL) {
		(void)snprintf(option, sizeof option, "--status=%s", drbd->why);
		(void)DRBD_RUN(drbd, "systemd-notify", option); /* the journal has it anyway */
		memcpy(drbd->why, drbd->logged, sizeof drbd->why);
	}
}

/* ---- programs ------------------------------------------------------------------- */

/* Returns 0 or an errno. The caller may have blocked signals, which the program must not inherit.
 */
static int program_spawn(const char *const *argv, int output_fd, pid_t *ret_pid)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t none;
	int rv = posix_spawn_file_actions_init(&actions);

	if (rv != 0) {
		return rv;
	}
	rv = posix_spawnattr_init(&attributes);
	if (rv == 0) {
		(void)sigemptyset(&none);
		(void)posix_spawnattr_setsigmask(&attributes, &none);
		(void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
		rv = posix_spawn_file_actions_adddup2(&actions, output_fd, STDOUT_FILENO);
		if (rv == 0) {
			rv = posix_spawn_file_actions_adddup2(&actions, output_fd, STDERR_FILENO);
		}
		if (rv == 0) {
			rv = posix_spawnp(ret_pid, argv[0], &actions, &attributes,
				(char *const *)argv, environ);
		}
		(void)posix_spawnattr_destroy(&attributes);
	}
	(void)posix_spawn_file_actions_destroy(&actions);
	return rv;
}

/* Reads the text to its end, and closes the descriptor. NULL: out of memory. */
static char *output_read(int fd)
{
	FILE *file = fdopen(fd, "r");
	char *text = NULL;
	size_t size = 0;

	if (file == NULL) {
		(void)close(fd);
		return NULL;
	}
	if (getdelim(&text, &size, '\0', file) < 0) {
		free(text);
		text = feof(file) ? strdup("") : NULL;
	}
	(void)fclose(file);
	return text;
}

static bool program_fail(struct drbd *drbd, const char *const *argv)
{
	size_t len;

	for (char *at = drbd->output; (at = strchr(at, '\n')) != NULL;) {
		*at = ' ';
	}
	len = strlen(drbd->output);
	while (len > 0 && drbd->output[len - 1] == ' ') {
		drbd->output[--len] = '\0';
	}
	return drbd_fail(drbd, "\"%s %s\" failed: %s", argv[0], argv[1], drbd->output);
}

bool drbd_run(struct drbd *drbd, const char *const *argv)
{
	int status = -1;
	int fds[2];
	pid_t pid = 0;
	int rv;

	if (pipe2(fds, O_CLOEXEC) != 0) {
		return drbd_fail(drbd, "run %s: %s", argv[0], strerror(errno));
	}
	rv = program_spawn(argv, fds[1], &pid);
	(void)close(fds[1]);
	free(drbd->output);
	drbd->output = output_read(fds[0]);
	if (rv != 0) {
		return drbd_fail(drbd, "run %s: %s%s", argv[0], strerror(rv),
			rv == ENOENT ? "; install drbd-utils" : "");
	}
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
	}
	if (drbd->output == NULL) {
		return drbd_fail(drbd, "run %s: out of memory", argv[0]);
	}
	return status == 0 || program_fail(drbd, argv);
}

/* ---- the state ------------------------------------------------------------------ */

/* " 0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----". A device without a
 * connection has a space for its protocol, so the flags are found from the end. */
static bool state_parse(struct drbd *drbd, const char *line)
{
	struct drbd_state state = {0};

	if (sscanf(line, " %*[0-9]: cs:%23s ro:%23[^/]/%23s ds:%23[^/]/%23s", state.connection,
		    state.role, state.peer_role, state.disk, state.peer_disk) == 5) {
		state.is_suspended = strrchr(line, ' ')[1] == 's';
		drbd->state = state;
		return true;
	}
	return drbd_is(state.connection, "Unconfigured") ||
	       drbd_fail(drbd, "%s has an unknown line for minor %s", drbd->proc_file, drbd->minor);
}

static bool replicates(const struct drbd_state *state)
{
	return (drbd_is(state->connection, "Connected") || drbd_is(state->connection, "VerifyS") ||
		       drbd_is(state->connection, "VerifyT")) &&
	       drbd_is(state->disk, "UpToDate") && drbd_is(state->peer_disk, "UpToDate");
}

/* The line after the state ends with "oos:", the KiB that are out of sync. A verify only counts
 * them there: both disks stay UpToDate. */
static void counters_read(struct drbd *drbd, FILE *file)
{
	char line[256];
	const char *count = fgets(line, sizeof line, file) != NULL ? strstr(line, " oos:") : NULL;

	drbd->state.has_differences = count != NULL && replicates(&drbd->state) &&
				      strtoull(count + strlen(" oos:"), NULL, 10) > 0;
}

/* /proc/drbd has role, connection and both disks of one instant, and a poll costs no process. */
bool drbd_read_state(struct drbd *drbd)
{
	FILE *file = fopen(drbd->proc_file, "re");
	size_t len = strlen(drbd->minor);
	char line[256];
	bool ok = true;

	memset(&drbd->state, 0, sizeof drbd->state);
	if (file == NULL) {
		return errno == ENOENT ||
		       drbd_fail(drbd, "read %s: %s", drbd->proc_file, strerror(errno));
	}
	while (ok && fgets(line, sizeof line, file) != NULL) {
		const char *text = line + strspn(line, " ");

		if (strncmp(text, "version: ", 9) == 0 && strncmp(text + 9, "8.4.", 4) != 0) {
			ok = drbd_fail(drbd, "the kernel has DRBD %.*s, and only 8.4 is supported",
				(int)strcspn(text + 9, " \n"), text + 9);
		} else if (len > 0 && strncmp(text, drbd->minor, len) == 0 && text[len] == ':') {
			ok = state_parse(drbd, text);
			counters_read(drbd, file);
		}
	}
	(void)fclose(file);
	return ok;
}

bool drbd_find(struct drbd *drbd)
{
	drbd->minor[0] = '\0';
	if (!drbd_read_state(drbd)) {
		return false;
	}
	if (access(drbd->proc_file, F_OK) != 0) {
		return true; /* the module is not loaded */
	}
	return DRBD_RUN(drbd, "drbdsetup", "show", "all") && drbd_parse_minor(drbd) &&
	       drbd_read_state(drbd);
}

bool drbd_read_uuid(struct drbd *drbd, uint64_t *ret_uuid)
{
	uint64_t uuid;
	char *end;

	if (!DRBD_RUN(drbd, "drbdsetup", "get-gi", drbd->minor)) {
		return false;
	}
	uuid = strtoull(drbd->output, &end, 16);
	if (end != drbd->output + 16 || *end != ':') {
		return drbd_fail(drbd, "\"drbdsetup get-gi %s\" printed no UUID", drbd->minor);
	}
	*ret_uuid = uuid & ~(uint64_t)1; /* the lowest bit is the role */
	return true;
}

bool drbd_is_up(const struct drbd_state *state)
{
	return state->connection[0] != '\0';
}

bool drbd_needs_adjust(const struct drbd_state *state)
{
	return !drbd_is_up(state) || drbd_is(state->connection, "StandAlone");
}

bool drbd_is_primary(const struct drbd_state *state)
{
	return drbd_is(state->role, "Primary");
}

/* The kernel forgets the peer's role in each state below Connected. */
bool drbd_is_connected(const struct drbd_state *state)
{
	return drbd_is_up(state) && !drbd_is(state->peer_role, "Unknown");
}

bool drbd_is_in_sync(const struct drbd_state *state)
{
	return replicates(state) && !state->has_differences;
}

bool drbd_awaits_fencing(const struct drbd_state *state)
{
	return drbd_is_primary(state) && state->is_suspended && drbd_is(state->disk, "UpToDate") &&
	       drbd_is(state->peer_disk, "DUnknown");
}
