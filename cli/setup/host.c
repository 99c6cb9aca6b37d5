/* SPDX-License-Identifier: Apache-2.0 */
/* The report of setup, and the programs that it runs. */
#include "setup.h"

#include <fcntl.h>
#include <pwd.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/wait.h>

#define LOCK_FILE   "/run/blixard-setup.lock"
#define LINE_SIZE   1024
#define OUTPUT_SIZE 8192
#define ERROR_LINE  "\nblixard: "
/* A unit that systemd has restarted so often will not come up by itself. */
#define RESTARTS_MAX 5

bool setup_change(struct setup *setup, const char *format, ...)
{
	char line[LINE_SIZE];

	FORMAT_INTO(line, format);
	ctx_append_new(setup->ctx, setup->changes, out_json_text(line));
	if (!setup->ctx->json) {
		out_printf("%s%s\n", setup->is_dry ? "would " : "", line);
		(void)fflush(stdout); /* the change may take long, or fail */
	}
	return !setup->is_dry;
}

void setup_note(struct setup *setup, const char *format, ...)
{
	char line[LINE_SIZE];

	FORMAT_INTO(line, format);
	ctx_append_new(setup->ctx, setup->notes, out_json_text(line));
}

void setup_must(struct setup *setup, bool has_worked, const char *operation, const char *object)
{
	if (!has_worked) {
		SETUP_FAIL(setup, BLX_EIO, "%s %s: %s", operation, object, strerror(errno));
	}
}

/* ---- programs ------------------------------------------------------------------- */

/* Standard output is for the report, and standard input may have the key. */
static bool run(const char *const *argv, bool is_quiet, int output_fd)
{
	posix_spawn_file_actions_t actions;
	int status = -1;
	pid_t pid = 0;
	int rv = posix_spawn_file_actions_init(&actions);

	if (rv != 0) {
		return false;
	}
	rv = posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDWR, 0);
	if (rv == 0 && is_quiet) {
		rv = posix_spawn_file_actions_adddup2(&actions, STDIN_FILENO, STDERR_FILENO);
	}
	if (rv == 0) {
		rv = posix_spawn_file_actions_adddup2(&actions, output_fd, STDOUT_FILENO);
	}
	if (rv == 0) {
		rv = posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)argv, environ);
	}
	(void)posix_spawn_file_actions_destroy(&actions);
	while (rv == 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
	}
	return status == 0;
}

bool setup_try(const char *const *argv)
{
	return run(argv, true, STDERR_FILENO);
}

void setup_run(struct setup *setup, const char *const *argv)
{
	const char *line = argv[0];

	if (run(argv, false, STDERR_FILENO)) {
		return;
	}
	for (size_t i = 1; argv[i] != NULL; i++) {
		line = ctx_format(setup->ctx, "%s %s", line, argv[i]);
	}
	SETUP_FAIL(
		setup, BLX_EIO, "\"%s\" has failed; correct that, and repeat this command", line);
}

/* ---- the host ------------------------------------------------------------------- */

void host_check(struct setup *setup)
{
	int fd;

	if (geteuid() != 0) {
		SETUP_FAIL(setup, BLX_EPERM,
			"only root can set a host up; put sudo before the word blixard");
	}
	if (access("/run/systemd/system", F_OK) != 0) {
		SETUP_FAIL(setup, BLX_EIO,
			"systemd does not run this host; see \"blixard cluster init --help\" for a "
			"member without it");
	}
	if (!SETUP_TRY("systemctl", "cat", SETUP_UNIT)) {
		SETUP_FAIL(setup, BLX_EIO,
			"systemd has no unit " SETUP_UNIT "; install the package blixard");
	}
	if (setup->is_dry) {
		return;
	}
	/* The lock ends with the process: a shell starts one for this verb. */
	fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	setup_must(setup, fd >= 0, "create", LOCK_FILE);
	if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
		SETUP_FAIL(setup, BLX_EINUSE, "another \"blixard setup\" runs on this host");
	}
}

void host_ensure_user(struct setup *setup)
{
	const struct passwd *user = getpwnam("blixard");

	if (user == NULL && setup_change(setup, "create the user blixard")) {
		SETUP_RUN(setup, "systemd-sysusers", "blixard.conf");
		user = getpwnam("blixard");
		if (user == NULL) {
			SETUP_FAIL(setup, BLX_EIO,
				"systemd-sysusers has not created the user blixard");
		}
	}
	if (user != NULL) {
		setup->uid = user->pw_uid;
		setup->gid = user->pw_gid;
	}
}

/* ---- units ---------------------------------------------------------------------- */

bool unit_is_active(const char *unit)
{
	return SETUP_TRY("systemctl", "is-active", "--", unit);
}

bool unit_is_enabled(const char *unit)
{
	return SETUP_TRY("systemctl", "is-enabled", unit);
}

/* Returns the beginning of the output, without its last newline. NULL: the program has failed. The
 * pipe does not block, so a program with more output than its buffer takes fails. */
static const char *output_of(struct setup *setup, const char *const *argv)
{
	char *text = ctx_alloc(setup->ctx, OUTPUT_SIZE);
	ssize_t len = -1;
	int ends[2];

	setup_must(setup, pipe2(ends, O_CLOEXEC | O_NONBLOCK) == 0, "create", "a pipe");
	if (run(argv, false, ends[1])) {
		len = read(ends[0], text, OUTPUT_SIZE - 1);
	}
	(void)close(ends[0]);
	(void)close(ends[1]);
	if (len > 0 && text[len - 1] == '\n') {
		text[len - 1] = '\0';
	}
	return len > 0 ? text : NULL;
}

static const char *unit_property(struct setup *setup, const char *unit, const char *name)
{
	const char *const argv[] = {"systemctl", "show", "-P", name, unit, NULL};
	const char *text = output_of(setup, argv);

	if (text == NULL) {
		SETUP_FAIL(setup, BLX_EIO,
			"\"systemctl show %s\" has failed; correct that, and repeat this command",
			unit);
	}
	return text;
}

pid_t unit_main_pid(struct setup *setup, const char *unit)
{
	return (pid_t)strtol(unit_property(setup, unit, "MainPID"), NULL, 10);
}

void unit_restart(struct setup *setup, const char *unit)
{
	(void)SETUP_TRY("systemctl", "reset-failed", unit); /* and the number of its restarts */
	(void)clock_gettime(CLOCK_REALTIME, &setup->started);
	SETUP_RUN(setup, "systemctl", "restart", "--no-block", unit);
}

/* Returns the error with which the member has ended, or else its last line. NULL: there is none.
 * The journal may not know the unit of a process that has ended at once, but it knows its name. */
static const char *last_words(struct setup *setup)
{
	const char *const argv[] = {"journalctl", "--quiet", "--output=cat", "--reverse",
		"--lines=20", "--identifier=blixard",
		ctx_format(setup->ctx, "--since=@%jd.%06ld", (intmax_t)setup->started.tv_sec,
			setup->started.tv_nsec / 1000),
		NULL};
	const char *lines;
	const char *error;

	(void)SETUP_TRY("journalctl", "--sync");
	lines = output_of(setup, argv);
	if (lines == NULL) {
		return NULL;
	}
	error = strstr(ctx_format(setup->ctx, "\n%s", lines), ERROR_LINE);
	lines = error != NULL ? error + strlen(ERROR_LINE) : lines;
	return ctx_format(setup->ctx, "%.*s", (int)strcspn(lines, "\n"), lines);
}

const char *unit_failure(struct setup *setup, const char *unit)
{
	const char *line;

	if (setup->started.tv_sec == 0 ||
		(!setup_is(unit_property(setup, unit, "ActiveState"), "failed") &&
			strtol(unit_property(setup, unit, "NRestarts"), NULL, 10) < RESTARTS_MAX)) {
		return NULL;
	}
	line = last_words(setup);
	return line != NULL ? line
			    : ctx_format(setup->ctx, "it has logged nothing, and exited with %s",
				      unit_property(setup, unit, "ExecMainStatus"));
}

void unit_enable(struct setup *setup, const char *unit)
{
	if (!(unit_is_enabled(unit) && unit_is_active(unit)) &&
		setup_change(setup, "enable and start %s", unit)) {
		SETUP_RUN(setup, "systemctl", "enable", "--quiet", "--now", unit);
	}
}

void unit_disable(struct setup *setup, const char *unit)
{
	if (setup_change(setup, "stop and disable %s", unit)) {
		SETUP_RUN(setup, "systemctl", "disable", "--quiet", "--now", unit);
	}
}
