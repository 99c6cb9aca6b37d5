/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/command/child_limit.h"

#include "ops/base/timeout.h"
#include "ops/command/child.h"
#include "ops/command/process_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

/* The handler of SIGCHLD belongs to the program, so the wait polls, at most this seldom. */
#define POLL_MAX_MS 50

/* How long a child may still take after a stop was asked for, and after it was killed. */
#define GRACE_MS 2000

/* A child in another group could not ask this terminal for a password, and would miss Ctrl-C. */
static bool is_in_foreground(void)
{
	int fd = open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	bool is = fd >= 0 && tcgetpgrp(fd) == getpgrp();

	if (fd >= 0) {
		(void)close(fd);
	}
	return is;
}

static int await_exit(pid_t pid, uint32_t limit_ms, int stop_fd, int *ret_status)
{
	int64_t began_ms = blx__timeout_clock_ms();

	for (;;) {
		int status = 0;
		pid_t ended = waitpid(pid, &status, WNOHANG);
		int64_t waited_ms = blx__timeout_clock_ms() - began_ms;
		int pause_ms = waited_ms / 8 < POLL_MAX_MS ? 1 + (int)(waited_ms / 8) : POLL_MAX_MS;

		if (ended < 0) {
			return -errno;
		}
		if (ended == pid) {
			*ret_status = blx__child_status(status);
			return 0;
		}
		if (waited_ms >= limit_ms) {
			return -ETIMEDOUT;
		}
		if (poll(&(struct pollfd){.fd = stop_fd, .events = POLLIN}, 1, pause_ms) > 0) {
			return -ECANCELED;
		}
	}
}

int blx__child_run_limited(const char *const *argv, uint32_t limit_ms, int stop_fd, int *ret_status)
{
	static const char *const vars[] = {NULL};
	struct child_spec spec = {.argv = argv, .vars = vars, .own_group = !is_in_foreground()};
	int status;
	pid_t pid;
	int rv = blx__child_start(&spec, &pid);

	if (rv != 0) {
		return rv;
	}
	rv = await_exit(pid, limit_ms, stop_fd, ret_status);
	if (rv == -ECANCELED) {
		rv = await_exit(pid, GRACE_MS, -1, ret_status);
		rv = rv == -ETIMEDOUT ? -ECANCELED : rv;
	}
	if (rv == -ETIMEDOUT || rv == -ECANCELED) {
		blx__process_tree_kill(pid, spec.own_group);
		/* A child that hangs in the kernel, or has changed its user, is left behind. */
		(void)await_exit(pid, GRACE_MS, -1, &status);
	}
	return rv;
}
