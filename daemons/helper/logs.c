/* SPDX-License-Identifier: Apache-2.0 */
#include "logs.h"

#include "core/base/clock.h"
#include "store/record/table/names.h"
#include "systemd/units/unit_list.h"

#include <blixard/unit.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORDS_MAX 12

/* The command line of journalctl. */
struct command {
	char words[WORDS_MAX][BLX_UNIT_NAME_SIZE + 32];
	char *argv[WORDS_MAX + 1];
	size_t count;
};

/* Appends the word prefix + value. */
static void add(struct command *command, const char *prefix, const char *value)
{
	char *word = command->words[command->count];

	(void)snprintf(word, sizeof command->words[0], "%s%s", prefix, value);
	command->argv[command->count++] = word;
	command->argv[command->count] = NULL;
}

/* "user" is the manager of the member's own user. */
static int read_manager(struct request *request, char ret_manager[32])
{
	const char *manager = request_text(request, "manager");
	struct ucred peer;
	socklen_t len = sizeof peer;

	if (manager == NULL || manager[0] == '\0') {
		manager = "system";
	}
	if (!blx__manager_name_ok(manager)) {
		return request_fail(request, BLX_EINVAL, "read request: no such service manager");
	}
	if (strcmp(manager, "user") != 0) {
		(void)snprintf(ret_manager, 32, "%s", manager);
	} else if (getsockopt(request->in, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0) {
		(void)snprintf(ret_manager, 32, "user:%u", (unsigned)peer.uid);
	} else {
		return request_fail(
			request, BLX_EINVAL, "find the member's user: %s", strerror(errno));
	}
	return 0;
}

/* A valid name has no pattern, so it selects one unit. */
static int add_unit(struct request *request, const char *dir, struct command *command)
{
	const char *unit = request_text(request, "unit");
	blx_error why = BLX_ERROR_INIT;
	char manager[32];
	char list[PATH_MAX];
	int rv = read_manager(request, manager);

	if (rv != 0) {
		return rv;
	}
	(void)snprintf(list, sizeof list, "%s/blixard.units", dir);
	rv = blx__unit_list_allows(list, strcmp(dir, "/etc") == 0 ? BLX__KEPT_LIST : NULL, manager,
		unit != NULL ? unit : "", &why);
	if (rv != 0) {
		return request_fail(request, rv, "%s", why.message);
	}
	if (strcmp(manager, "system") == 0) {
		add(command, "--unit=", unit);
	} else {
		add(command, "_SYSTEMD_USER_UNIT=", unit);
		add(command, "_UID=", manager + strlen("user:"));
	}
	return 0;
}

/* The request has an age and no time, because the clocks of hosts differ. */
static void add_since(struct command *command, int64_t age_ms)
{
	int64_t ms = blx__read_clock_ms(CLOCK_REALTIME);
	char text[32];

	ms = ms > age_ms ? ms - age_ms : 0;
	(void)snprintf(text, sizeof text, "%" PRId64 ".%03d", ms / 1000, (int)(ms % 1000));
	add(command, "--since=@", text);
}

static int add_range(struct request *request, struct command *command)
{
	char text[24];
	int64_t lines = 0;
	int64_t age_ms = 0;
	int rv = request_number(request, "lines", INT32_MAX, &lines);

	if (rv == 0) {
		rv = request_number(request, "age_ms", INT64_MAX, &age_ms);
	}
	(void)snprintf(text, sizeof text, "%" PRId64, lines);
	add(command, "--lines=", age_ms != 0 ? "all" : text);
	if (age_ms != 0) {
		add_since(command, age_ms);
	}
	if (json_is_true(json_object_get(request->body, "follow"))) {
		add(command, "--follow", "");
	}
	return rv;
}

/* A stream cannot report a failure, so this finds out before whether journalctl works. */
static int try_journalctl(struct request *request)
{
	pid_t pid = fork();
	int status = -1;

	if (pid == 0) {
		(void)dup2(STDERR_FILENO, STDOUT_FILENO);
		(void)execlp("journalctl", "journalctl", "--quiet", "--lines=0", (char *)NULL);
		_exit(127);
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid || status != 0) {
		return request_fail(request, BLX_EFAILED,
			"journalctl cannot read the journal; see \"journalctl -u "
			"'blixard-logs@*'\" there");
	}
	return 0;
}

int logs_serve(struct request *request, const char *dir)
{
	const char *verb = request_text(request, "verb");
	struct command command = {.count = 0};
	int rv;

	if (verb == NULL || strcmp(verb, "logs") != 0) {
		return request_fail(
			request, BLX_ENOSYS, "this helper only knows the verb \"logs\"");
	}
	add(&command, "journalctl", "");
	add(&command, "--quiet", "");
	add(&command, "--no-pager", "");
	add(&command, "--output=",
		json_is_true(json_object_get(request->body, "json")) ? "json" : "short");
	rv = add_range(request, &command);
	if (rv == 0) {
		rv = add_unit(request, dir, &command);
	}
	if (rv == 0) {
		rv = try_journalctl(request);
	}
	if (rv == 0 && request_answer(request, 0) == 0) {
		/* journalctl ends when the member closes the connection, also while it waits. */
		(void)signal(SIGPIPE, SIG_DFL);
		(void)execvp(command.argv[0], command.argv);
	}
	return rv;
}
