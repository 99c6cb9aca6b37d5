/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/command/supervisor.h"

#include "core/base/backoff.h"
#include "ops/base/timeout.h"
#include "ops/command/process_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* SIGKILL is repeated, for processes that were forked meanwhile. The interval grows, because a
 * process of another user, or one that waits for a disk, may stay for long. */
#define KILL_INTERVAL_MIN_MS 2
#define KILL_INTERVAL_MAX_MS 500

/* Above the numbers that scripts use in redirections. */
#define TRIPWIRE_FD_MIN 19

/* From the holder to the supervisor. */
struct order {
	int forward; /* a signal; 0: the deadline is meant */
	struct supervisor_deadline deadline;
};

/* From the supervisor to the holder: one after the start, and one at the end. */
struct report {
	int code; /* a negative errno: the command did not start */
	pid_t command_pid;
	int status;
	int end; /* enum supervisor_end */
};

/* ---- the supervisor ------------------------------------------------------------- */

struct supervision {
	int holder_fd; /* -1: the holder has died */
	int child_fd;  /* a signalfd for SIGCHLD */
	bool has_group;
	bool holder_adopts;
	bool is_running; /* the command's first process is not reaped yet */
	struct supervisor_deadline deadline;
	int64_t grace_end_ms; /* 0: SIGTERM is not sent yet */
	uint32_t kill_interval_ms;
	struct report report;
};

static bool has_terminal(void)
{
	int fd = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0) {
		(void)close(fd);
	}
	return fd >= 0;
}

/* The command inherits the reading end of a pipe, and only holder and supervisor have the writing
 * end. When both have died, the kernel signals the owner of the reading end (fcntl(2)). A shared
 * group is the owner only if it is the holder's own job, and not that of a calling script. A
 * holder that does not adopt closes its end while the command runs, and would kill itself. */
static void tripwire_arm(int fd, const struct supervision *run, pid_t holder)
{
	pid_t owner = run->report.command_pid;

	if (run->has_group) {
		owner = -owner;
	} else if (run->holder_adopts && getpgrp() == holder) {
		owner = -holder;
	}
	(void)fcntl(fd, F_SETOWN, owner);
	(void)fcntl(fd, F_SETSIG, SIGKILL);
	(void)fcntl(fd, F_SETFL, O_ASYNC | O_NONBLOCK);
}

static int command_start(struct supervision *run, struct child_spec spec, int tripwire_fd)
{
	int inherited = fcntl(tripwire_fd, F_DUPFD, TRIPWIRE_FD_MIN);
	pid_t holder = getppid();
	int rv;

	if (inherited < 0 || run->child_fd < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1UL) != 0) {
		return -errno;
	}
	spec.own_group = run->has_group = !has_terminal();
	rv = blx__child_start(&spec, &run->report.command_pid);
	if (rv == 0) {
		run->is_running = true;
		tripwire_arm(inherited, run, holder);
	}
	(void)close(inherited);
	(void)close(tripwire_fd);
	return rv;
}

/* Keeps no connection of the holder open, and no pipe that the command has closed. The descriptors
 * are copied first, because they may be below 3 if the holder has closed its standard ones. */
static void keep_only_own_fds(struct supervision *run, int tripwire_fd)
{
	int fds[] = {run->holder_fd, run->child_fd, tripwire_fd};

	for (int i = 0; i < 3; i++) {
		fds[i] = fds[i] < 3 ? fcntl(fds[i], F_DUPFD, 3) : fds[i];
	}
	for (int i = 0; i < 3; i++) {
		/* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): they are open */
		(void)dup2(fds[i], i);
	}
	run->holder_fd = 0;
	run->child_fd = 1;
	(void)syscall(SYS_close_range, 3U, UINT_MAX, 0U);
}

/* Without /proc, only the first process and its group are known. */
static void signal_all(const struct supervision *run, int number)
{
	pid_t pid = run->report.command_pid;

	if (blx__process_tree_signal(number, 0) < 0 && (run->has_group || run->is_running)) {
		(void)kill(run->has_group ? -pid : pid, number);
	}
}

/* Returns whether a descendant is left. */
static bool reap(struct supervision *run)
{
	struct signalfd_siginfo info;
	int status;
	pid_t pid;

	while (read(run->child_fd, &info, sizeof info) > 0) {
	}
	while ((pid = waitpid(-1, &status, WNOHANG | __WALL)) > 0) {
		if (run->is_running && pid == run->report.command_pid) {
			run->is_running = false;
			run->report.status = blx__child_status(status);
		}
	}
	return pid == 0;
}

static void take_orders(struct supervision *run)
{
	struct order order;
	ssize_t len;

	if (run->holder_fd < 0) {
		return;
	}
	while ((len = recv(run->holder_fd, &order, sizeof order, MSG_DONTWAIT)) == sizeof order) {
		if (order.forward == 0) {
			run->deadline = order.deadline;
		} else if (run->is_running) {
			(void)kill(run->report.command_pid, order.forward);
		}
	}
	if (len >= 0 || errno != EAGAIN) {
		run->holder_fd = -1;
	}
}

/* Sends the signals that are due, and returns the time until the next one. */
static int64_t enforce(struct supervision *run)
{
	int64_t now = blx__timeout_clock_ms();
	int64_t kill_ms = run->deadline.kill_ms;

	if (run->grace_end_ms == 0) {
		if (run->is_running && run->holder_fd >= 0 && now < run->deadline.term_ms) {
			return run->deadline.term_ms - now;
		}
		run->report.end = run->is_running ? SUPERVISOR_EXPIRED : SUPERVISOR_EXITED;
		run->grace_end_ms = now + SUPERVISOR_GRACE_MS;
		signal_all(run, SIGTERM);
		signal_all(run, SIGCONT); /* a stopped process could not act on it */
		now = blx__timeout_clock_ms();
	}
	kill_ms = kill_ms < run->grace_end_ms ? kill_ms : run->grace_end_ms;
	if (now < kill_ms) {
		return kill_ms - now;
	}
	signal_all(run, SIGKILL);
	(void)blx__backoff_next(&run->kill_interval_ms, KILL_INTERVAL_MAX_MS);
	return run->kill_interval_ms;
}

static void supervise(struct supervision *run)
{
	while (reap(run)) {
		struct pollfd fds[2] = {
			{.fd = run->child_fd, .events = POLLIN}, {.events = POLLIN}};
		int timeout_ms;

		take_orders(run);
		timeout_ms = (int)enforce(run);
		fds[1].fd = run->holder_fd;
		(void)poll(fds, 2, timeout_ms);
	}
}

/* Begins with all signals blocked. */
static _Noreturn void supervisor_main(const struct child_spec *spec,
	struct supervisor_deadline deadline, bool adopts, int holder_fd, const int tripwire[2])
{
	struct supervision run = {.holder_fd = holder_fd,
		.holder_adopts = adopts,
		.deadline = deadline,
		.kill_interval_ms = KILL_INTERVAL_MIN_MS,
		.report.end = SUPERVISOR_EXITED};
	sigset_t signals;

	(void)signal(SIGCHLD, SIG_DFL); /* if it is ignored, no exit status is kept */
	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGCHLD);
	run.child_fd = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
	(void)prctl(PR_SET_NAME, "lock-supervisor"); /* "killall blixard" spares it */
	run.report.code = command_start(&run, *spec, tripwire[0]);
	(void)setsid();
	(void)send(holder_fd, &run.report, sizeof run.report, MSG_NOSIGNAL);
	if (run.report.code == 0) {
		keep_only_own_fds(&run, tripwire[1]);
		supervise(&run);
		(void)send(run.holder_fd, &run.report, sizeof run.report, MSG_NOSIGNAL);
	}
	_exit(0);
}

/* ---- the holder ----------------------------------------------------------------- */

static bool receive_report(const struct supervisor *supervisor, struct report *ret_report)
{
	ssize_t len;

	/* ECONNRESET comes before the report, if the supervisor has left an order unread. */
	do {
		len = recv(supervisor->fd, ret_report, sizeof *ret_report, 0);
	} while (len < 0 && (errno == EINTR || errno == ECONNRESET));
	return len == sizeof *ret_report;
}

/* Kills what this process has inherited from a killed supervisor. */
static void kill_orphans(const struct supervisor *supervisor, unsigned long long since)
{
	uint32_t interval_ms = KILL_INTERVAL_MIN_MS;
	int count;

	while ((count = blx__process_tree_signal(SIGKILL, since)) > 0) {
		(void)poll(NULL, 0, (int)blx__backoff_next(&interval_ms, KILL_INTERVAL_MAX_MS));
		while (waitpid(-1, NULL, WNOHANG | __WALL) > 0) {
		}
	}
	if (count < 0 && supervisor->command_pid > 0) {
		(void)kill(-supervisor->command_pid, SIGKILL);
		(void)kill(supervisor->command_pid, SIGKILL);
		(void)waitpid(supervisor->command_pid, NULL, 0);
	}
}

static void supervisor_release(struct supervisor *supervisor, bool was_killed)
{
	unsigned long long since = blx__process_start_time(supervisor->pid);
	int status;

	(void)blx__child_wait(supervisor->pid, &status);
	if (was_killed && supervisor->adopts) {
		kill_orphans(supervisor, since);
	}
	(void)close(supervisor->fd);
	(void)close(supervisor->tripwire_fd);
}

static int supervisor_fork(struct supervisor *supervisor, const struct child_spec *spec,
	struct supervisor_deadline deadline, const int ends[2])
{
	sigset_t all;
	sigset_t before;
	int tripwire[2];
	int rv = 0;

	if ((supervisor->adopts && prctl(PR_SET_CHILD_SUBREAPER, 1UL) != 0) ||
		pipe2(tripwire, O_CLOEXEC) != 0) {
		return -errno;
	}
	supervisor->fd = ends[0];
	supervisor->tripwire_fd = tripwire[1];
	(void)sigfillset(&all); /* no handler of the holder may run in the supervisor */
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	supervisor->pid = fork();
	if (supervisor->pid == 0) {
		(void)close(ends[0]);
		supervisor_main(spec, deadline, supervisor->adopts, ends[1], tripwire);
	}
	if (supervisor->pid < 0) {
		rv = -errno;
		(void)close(tripwire[1]);
	}
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	(void)close(tripwire[0]);
	return rv;
}

int blx__supervisor_start(struct supervisor *supervisor, const struct child_spec *spec,
	struct supervisor_deadline deadline, bool adopts)
{
	struct report report;
	int ends[2];
	int rv;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
		return -errno;
	}
	*supervisor = (struct supervisor){.adopts = adopts};
	rv = supervisor_fork(supervisor, spec, deadline, ends);
	(void)close(ends[1]);
	if (rv != 0) {
		(void)close(ends[0]);
		return rv;
	}
	if (!receive_report(supervisor, &report)) {
		return 0; /* blx__supervisor_finish() deals with a killed supervisor */
	}
	supervisor->command_pid = report.command_pid;
	if (report.code != 0) {
		supervisor_release(supervisor, false);
	}
	return report.code;
}

/* An order that is lost leaves an earlier deadline in force. */
static void send_order(const struct supervisor *supervisor, struct order order)
{
	(void)send(supervisor->fd, &order, sizeof order, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void blx__supervisor_set_deadline(
	const struct supervisor *supervisor, struct supervisor_deadline deadline)
{
	send_order(supervisor, (struct order){.deadline = deadline});
}

void blx__supervisor_forward(const struct supervisor *supervisor, int number)
{
	send_order(supervisor, (struct order){.forward = number});
}

enum supervisor_end blx__supervisor_finish(struct supervisor *supervisor, int *ret_status)
{
	struct report report;
	bool has_report = receive_report(supervisor, &report);

	supervisor_release(supervisor, !has_report);
	if (!has_report) {
		return SUPERVISOR_KILLED;
	}
	*ret_status = report.status;
	return (enum supervisor_end)report.end;
}
