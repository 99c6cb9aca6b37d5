/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/shell.h"

#include "core/os/fd.h"
#include "core/os/monotonic.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define POLL_MS   50
#define STATUS_FD 3

/* The host program may ignore SIGCHLD or reap all children. So waitpid() may never tell the exit
 * status, and an outer shell writes it to a pipe. */
#define WRAPPER "/bin/sh -c \"$1\" sh \"$2\" 3>&-; echo $? >&3"

struct child {
	pid_t pid;
	int output[2]; /* pipes; -1: closed */
	int status[2];
	char tail[120]; /* the end of the output */
	size_t tail_len;
};

static void close_fd(int *fd)
{
	if (*fd >= 0) {
		(void)close(*fd);
	}
	*fd = -1;
}

/* Returns 0 or a value of errno, like the next two. */
static int make_pipe(int ret_fds[2])
{
	BLX__RESERVE_STDIO;

	if (pipe2(ret_fds, O_CLOEXEC) != 0) {
		return errno;
	}
	ret_fds[0] = blx__fd_raise(ret_fds[0]);
	ret_fds[1] = blx__fd_raise(ret_fds[1]);
	return ret_fds[0] < 0 || ret_fds[1] < 0 ? EMFILE : 0;
}

/* The threads of the library block all signals, and the host may ignore some. */
static int spawn_with(struct child *child, const struct blx__shell_opts *opts,
	const posix_spawn_file_actions_t *actions)
{
	const char *const argv[] = {"sh", "-c", WRAPPER, "sh", opts->command, opts->argument, NULL};
	posix_spawnattr_t attr;
	sigset_t none;
	sigset_t all;
	int rv = posix_spawnattr_init(&attr);

	if (rv != 0) {
		return rv;
	}
	(void)sigemptyset(&none);
	(void)sigfillset(&all);
	(void)posix_spawnattr_setsigmask(&attr, &none);
	(void)posix_spawnattr_setsigdefault(&attr, &all);
	(void)posix_spawnattr_setflags(
		&attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
	rv = posix_spawn(
		&child->pid, "/bin/sh", actions, &attr, (char *const *)(uintptr_t)argv, environ);
	(void)posix_spawnattr_destroy(&attr);
	return rv;
}

static int spawn(struct child *child, const struct blx__shell_opts *opts)
{
	posix_spawn_file_actions_t actions;
	int rv = make_pipe(child->output);

	rv = rv != 0 ? rv : make_pipe(child->status);
	rv = rv != 0 ? rv : posix_spawn_file_actions_init(&actions);
	if (rv != 0) {
		return rv;
	}
	rv = posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	rv = rv != 0 ? rv
		     : posix_spawn_file_actions_adddup2(&actions, child->output[1], STDOUT_FILENO);
	rv = rv != 0 ? rv
		     : posix_spawn_file_actions_adddup2(&actions, child->output[1], STDERR_FILENO);
	rv = rv != 0 ? rv : posix_spawn_file_actions_adddup2(&actions, child->status[1], STATUS_FD);
	rv = rv != 0 ? rv : spawn_with(child, opts, &actions);
	(void)posix_spawn_file_actions_destroy(&actions);
	return rv;
}

/* Keeps the end of the output as one line. */
static void read_output(struct child *child)
{
	char bytes[4096];
	ssize_t len = read(child->output[0], bytes, sizeof bytes);
	size_t room = sizeof child->tail - 1;
	size_t i;

	if (len <= 0) {
		close_fd(&child->output[0]);
		return;
	}
	for (i = (size_t)len > room ? (size_t)len - room : 0; i < (size_t)len; i++) {
		if (child->tail_len == room) {
			memmove(child->tail, child->tail + 1, --child->tail_len);
		}
		child->tail[child->tail_len++] =
			(char)(bytes[i] >= ' ' && bytes[i] <= '~' ? bytes[i] : ' ');
	}
}

static int read_status(struct child *child, blx_error *error)
{
	char text[8] = "";

	while (child->tail_len > 0 && child->tail[child->tail_len - 1] == ' ') {
		child->tail_len--;
	}
	if (read(child->status[0], text, sizeof text - 1) <= 0) {
		return blx__error_set(error, BLX_EFAILED, "the command was killed");
	}
	if (text[0] == '0') {
		return 0;
	}
	return blx__error_set(error, BLX_EFAILED, "the command exited with %ld%s%.*s",
		strtol(text, NULL, 10), child->tail_len > 0 ? ": " : "", (int)child->tail_len,
		child->tail);
}

/* The outer shell lives until the status pipe can be read, so its pid is not that of another. */
static int await_end(struct child *child, const struct blx__shell_opts *opts, blx_error *error)
{
	int64_t until = blx__monotonic_ms() + opts->limit_ms;

	for (;;) {
		struct pollfd fds[] = {{.fd = child->output[0], .events = POLLIN},
			{.fd = child->status[0], .events = POLLIN}};
		bool is_canceled;

		(void)poll(fds, 2, POLL_MS);
		if (fds[0].revents != 0) {
			read_output(child);
		}
		if (fds[1].revents != 0) {
			return read_status(child, error);
		}
		is_canceled = atomic_load(opts->cancel);
		if (is_canceled || blx__monotonic_ms() >= until) {
			(void)kill(-child->pid, SIGKILL);
			return is_canceled ? blx__error_set(error, BLX_ECANCELED,
						     "the command was canceled")
					   : blx__error_set(error, BLX_ETIMEOUT,
						     "the command was killed after %u ms",
						     opts->limit_ms);
		}
	}
}

int blx__shell_run(const struct blx__shell_opts *opts, blx_error *error)
{
	struct child child = {.output = {-1, -1}, .status = {-1, -1}};
	int rv = spawn(&child, opts);

	close_fd(&child.output[1]);
	close_fd(&child.status[1]);
	if (rv != 0) {
		rv = blx__error_set(
			error, blx__code_of_errno(rv), "start /bin/sh: %s", strerror(rv));
	} else {
		rv = await_end(&child, opts, error);
		while (waitpid(child.pid, NULL, 0) < 0 && errno == EINTR) {
		}
	}
	close_fd(&child.output[0]);
	close_fd(&child.status[0]);
	return rv;
}
