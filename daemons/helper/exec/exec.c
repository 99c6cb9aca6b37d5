/* SPDX-License-Identifier: Apache-2.0 */
#include "exec.h"

#include "relay.h"

#include "core/base/buf.h"
#include "store/record/table/names.h"
#include "store/request/exec.h"
#include "systemd/units/unit_list.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <syslog.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#define START_TIMEOUT_MS 30000
#define JOURNAL_SOCKET   "/run/systemd/journal/socket"

struct session {
	struct request *request; /* borrowed, like the next two */
	const char *name;
	const char *unit;
	uint8_t start[BLX__EXEC_PAYLOAD_MAX]; /* the command borrows its strings */
	struct command command;
	struct blx__buf shown; /* the command for the journal, with a NUL */
	struct service service;
	struct process process;
};

/* ---- the audit ------------------------------------------------------------------ */

/* Each word is in quotes and has no control characters, so no command can pass for another. */
static void show_word(struct blx__buf *shown, const char *word)
{
	blx__buf_append(shown, " \"", 2);
	for (const unsigned char *at = (const unsigned char *)word; *at != '\0'; at++) {
		char text[8] = {(char)*at};

		if (*at < ' ' || *at > '~') {
			(void)snprintf(text, sizeof text, "\\x%02x", *at);
		} else if (*at == '"' || *at == '\\') {
			blx__buf_append(shown, "\\", 1);
		}
		blx__buf_append(shown, text, strlen(text));
	}
	blx__buf_append(shown, "\"", 1);
}

static const char *field_of(const struct session *session, const char *name)
{
	const char *text = request_text(session->request, name);

	return text != NULL ? text : "unknown";
}

/* Returns false if the journal has not taken the entry. libsystemd reports success if the socket is
 * missing. */
static bool audit(const struct session *session, const char *what)
{
	const char *subject = field_of(session, "subject");
	const char *origin = field_of(session, "origin");

	return sd_journal_send("MESSAGE=%s at %s in %s: %s:%s", subject, origin, session->name,
		       what, (const char *)session->shown.data, "PRIORITY=%d", LOG_NOTICE,
		       "SYSLOG_IDENTIFIER=" EXEC_TAG, "SUBJECT=%s", subject, "ORIGIN=%s", origin,
		       "SERVICE=%s", session->name, NULL) >= 0 &&
	       access(JOURNAL_SOCKET, F_OK) == 0;
}

static void on_end(void *data, enum relay_end end)
{
	const struct session *session = data;
	char what[32];

	(void)snprintf(what, sizeof what, "exit status %d", session->process.status);
	(void)audit(session, end == RELAY_EXITED ? what
			     : end == RELAY_CUT  ? "killed, as the connection has ended"
						 : "killed, as the service has stopped");
}

/* ---- the request ---------------------------------------------------------------- */

static bool read_exactly(int fd, uint8_t *to, size_t len)
{
	struct pollfd in = {fd, POLLIN, 0};

	for (size_t at = 0; at < len;) {
		ssize_t got = poll(&in, 1, START_TIMEOUT_MS) == 1 ? read(fd, to + at, len - at) : 0;

		if (got <= 0) {
			return false;
		}
		at += (size_t)got;
	}
	return true;
}

/* Returns false if the frame has no word. */
static bool command_decode(struct session *session, size_t len)
{
	struct command *command = &session->command;
	char *end = (char *)session->start + len;
	char *at = (char *)session->start + BLX__EXEC_START_STRINGS_AT;
	size_t count = 0;

	command->size = blx__exec_u32_decode(session->start);
	command->has_terminal = session->start[BLX__EXEC_START_STRINGS_AT - 1] != 0;
	command->term = at;
	for (at += strlen(at) + 1; at < end; at += strlen(at) + 1) {
		command->argv[count++] = at;
		show_word(&session->shown, at);
	}
	blx__buf_append(&session->shown, "", 1);
	return count > 0;
}

static int read_start(struct session *session)
{
	struct request *request = session->request;
	uint8_t head[BLX__EXEC_HEAD_SIZE] = {0};
	size_t len =
		read_exactly(request->in, head, sizeof head) ? blx__exec_u32_decode(head + 1) : 0;

	if (head[0] != BLX__EXEC_START || len <= BLX__EXEC_START_STRINGS_AT ||
		len > sizeof session->start || !read_exactly(request->in, session->start, len) ||
		session->start[len - 1] != '\0') {
		return request_fail(request, BLX_EPROTO, "read request: no command");
	}
	session->command.argv = (char **)calloc(len, sizeof *session->command.argv);
	if (session->command.argv != NULL && !command_decode(session, len)) {
		return request_fail(request, BLX_EPROTO, "read request: the command has no word");
	}
	return session->command.argv != NULL && blx__buf_ok(&session->shown)
		       ? 0
		       : request_fail(request, BLX_ENOMEM, "read request: out of memory");
}

static int check_list(struct session *session, const char *dir)
{
	blx_error why = BLX_ERROR_INIT;
	char list[PATH_MAX];
	int rv;

	(void)snprintf(list, sizeof list, "%s/blixard.units", dir);
	rv = blx__unit_list_allows_exec(list, strcmp(dir, "/etc") == 0 ? BLX__KEPT_LIST : NULL,
		session->unit, session->name, session->service.user, &why);
	return rv == 0 ? 0 : request_fail(session->request, rv, "%s", why.message);
}

/* ---- the command ---------------------------------------------------------------- */

/* A stop of the helper's unit must not leave the command, which is outside of that unit. */
static int open_stop_fd(void)
{
	sigset_t signals;

	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigaddset(&signals, SIGINT);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL);
	return signalfd(-1, &signals, SFD_CLOEXEC);
}

static int run_command(struct session *session)
{
	struct request *request = session->request;
	struct relay_fds fds = {request->in, session->service.pid_fd, -1};
	char what[96];
	int rv;

	(void)snprintf(what, sizeof what, "runs as %.64s", session->service.user);
	if (!audit(session, what)) {
		return request_fail(request, BLX_EIO, "the journal does not take the audit entry");
	}
	fds.stop = open_stop_fd();
	rv = process_start(request, &session->service, &session->command, &session->process);
	if (rv == 0) {
		(void)request_answer(request, 0); /* the relay notices a client that has gone */
		relay_run(fds, &session->process, on_end, session);
	}
	process_finish(&session->process);
	fd_close(&fds.stop);
	return rv;
}

static int serve(struct session *session, const char *dir)
{
	struct request *request = session->request;
	char what[sizeof request->error.message + 16];
	int rv = service_find(request, session->unit, &session->service);

	rv = rv != 0 ? rv : check_list(session, dir);
	rv = rv != 0 ? rv : run_command(session);
	if (rv != 0) {
		(void)snprintf(what, sizeof what, "refused (%s)", request->error.message);
		(void)audit(session, what);
	}
	service_finish(&session->service);
	return rv;
}

int exec_serve(struct request *request, const char *dir)
{
	const char *verb = request_text(request, "verb");
	const char *name = request_text(request, "name");
	const char *unit = request_text(request, "unit");
	struct session *session;
	int rv;

	if (verb == NULL || strcmp(verb, "exec") != 0) {
		return request_fail(
			request, BLX_ENOSYS, "this helper only knows the verb \"exec\"");
	}
	if (name == NULL || unit == NULL || !blx__unit_name_ok(unit) || request->in < 0) {
		return request_fail(request, BLX_EINVAL,
			"read request: it needs a name, a unit and a connection");
	}
	session = calloc(1, sizeof *session);
	if (session == NULL) {
		return request_fail(request, BLX_ENOMEM, "read request: out of memory");
	}
	session->request = request;
	session->name = name;
	session->unit = unit;
	blx__buf_init(&session->shown);
	rv = read_start(session);
	rv = rv != 0 ? rv : serve(session, dir);
	free((void *)session->command.argv);
	blx__buf_finish(&session->shown);
	free(session);
	return rv;
}
