/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/killer.h"

#include "core/base/time.h"
#include "core/os/fd.h"
#include "core/os/thread.h"
#include "systemd/units/guard/sweep.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* How often the killer reads the hold. */
#define POLL_NS ((uint64_t)(100 * BLX__NS_PER_MS))

/* How long the guard may take to end after the lease, before it is killed. */
#define GUARD_GRACE_NS ((uint64_t)BLX__NS_PER_S)

/* The state of the forked process. */
struct process {
	const struct blx__killer *killer;
	int fd;
	pid_t guard;
	int guard_fd; /* its directory in /proc, which is empty when the manager has reaped it */
};

void blx__killer_harden(void)
{
	static const char never[] = "-1000";
	struct sched_param highest = {.sched_priority = sched_get_priority_max(SCHED_RR)};
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	struct rlimit limit;

	if (fd >= 0) {
		while (write(fd, never, sizeof never - 1) < 0 && errno == EINTR) {
		}
		(void)close(fd);
	}
	if (pthread_setschedparam(pthread_self(), SCHED_RR, &highest) != 0) {
		(void)setpriority(PRIO_PROCESS, 0, -20);
	}
	if (getrlimit(RLIMIT_MEMLOCK, &limit) == 0) {
		limit.rlim_cur = limit.rlim_max;
		(void)setrlimit(RLIMIT_MEMLOCK, &limit);
	}
	(void)mlockall(MCL_CURRENT);
}

/* ---- the forked process --------------------------------------------------------- */

static bool guard_has_ended(const struct process *process)
{
	char byte;

	return recv(process->fd, &byte, 1, MSG_DONTWAIT) == 0;
}

/* systemd reaps a process after it has changed the state of its unit. */
static bool guard_is_reaped(const struct process *process)
{
	return faccessat(process->guard_fd, "stat", F_OK, 0) != 0 &&
	       (errno == ENOENT || errno == ESRCH);
}

/* Returns when the lease or the guard has ended. */
static uint64_t await_end(const struct process *process, struct blx__hold_term term)
{
	for (;;) {
		bool is_held = blx__hold_follow(process->killer->run_dir, &term);
		uint64_t now = blx__hold_boot_ns();

		if (!is_held || guard_has_ended(process)) {
			return term.until_ns < now ? term.until_ns : now;
		}
		blx__watchdog_feed(&process->killer->watchdog);
		blx__countdown_sleep(term.until_ns < now + POLL_NS ? term.until_ns : now + POLL_NS);
	}
}

/* Goes on until the manager has removed the control groups, because until then it may spawn a
 * command whose start it had begun. Returns whether all units are dead. */
static bool count_down(const struct process *process, uint64_t from_ns)
{
	const struct blx__watchdog *watchdog = &process->killer->watchdog;
	struct blx__countdown countdown = {.scope = &process->killer->scope,
		.from_ns = from_ns,
		.watchdog_ns = watchdog->timeout_ns,
		.reset = &process->killer->reset,
		.arrivals_fd = -1};
	uint64_t grace_ns = blx__hold_boot_ns() + GUARD_GRACE_NS;

	for (;;) {
		uint64_t now = blx__hold_boot_ns();

		if (countdown.noticed_ns == 0 && guard_is_reaped(process)) {
			countdown.noticed_ns = now;
		}
		blx__countdown_scan(&countdown, now);
		if (blx__hold_boot_ns() + watchdog->timeout_ns <= countdown.reset_ns) {
			blx__watchdog_feed(watchdog);
		}
		if ((countdown.noticed_ns != 0 && countdown.present == 0) ||
			blx__countdown_is_stale(&countdown)) {
			blx__countdown_finish(&countdown);
			return countdown.running == 0;
		}
		if (now > grace_ns && !guard_has_ended(process) && getppid() == process->guard) {
			(void)kill(process->guard, SIGKILL);
		}
		blx__countdown_wait(&countdown);
	}
}

static _Noreturn void process_run(const struct process *process, struct blx__hold_term term)
{
	uint64_t from_ns;

	(void)prctl(PR_SET_NAME, "blixard-killer");
	blx__killer_harden(); /* locks of memory are not inherited */
	from_ns = await_end(process, term);
	if (process->killer->scope.is_system) {
		blx__reset_state_set(process->killer->run_dir, BLX__RESET_ENDED);
	}
	(void)send(process->fd, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
	(void)blx__sweep_start(&process->killer->scope, from_ns); /* systemd waits for it */
	if (count_down(process, from_ns)) {
		blx__watchdog_disarm(&process->killer->watchdog);
	}
	for (;;) {
		(void)syscall(SYS_exit_group, 0L); /* not the host program */
	}
}

/* ---- the guard's side ----------------------------------------------------------- */

static int fail(int errnum, blx_error *error)
{
	return blx__error_set(error, blx__code_of_errno(errnum),
		"guard: start the process that kills the units: %s", strerror(errnum));
}

/* The process blocks all signals, because the manager sends SIGTERM when the guard ends. Returns 0
 * or an errno. */
static int process_fork(struct blx__killer *killer, int guard_fd, struct blx__hold_term term)
{
	BLX__RESERVE_STDIO;
	struct process process = {.killer = killer, .guard = getpid(), .guard_fd = guard_fd};
	sigset_t before;
	int ends[2];
	int errnum;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
		return errno;
	}
	process.fd = ends[1];
	blx__signals_block(&before);
	killer->pid = fork();
	if (killer->pid == 0) {
		(void)close(ends[0]);
		process_run(&process, term);
	}
	errnum = killer->pid < 0 ? errno : 0;
	blx__signals_restore(&before);
	(void)close(ends[1]);
	if (errnum != 0) {
		(void)close(ends[0]);
		return errnum;
	}
	killer->fd = ends[0];
	return 0;
}

int blx__killer_start(struct blx__killer *killer, struct blx__hold_term term, blx_error *error)
{
	int guard_fd = open("/proc/self", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int errnum;

	killer->fd = -1;
	if (guard_fd < 0) {
		return fail(errno, error);
	}
	errnum = process_fork(killer, guard_fd, term);
	(void)close(guard_fd);
	return errnum != 0 ? fail(errnum, error) : 0;
}

int blx__killer_tend(struct blx__killer *killer, struct blx__hold_term term, blx_error *error)
{
	char byte;
	ssize_t len = recv(killer->fd, &byte, 1, MSG_DONTWAIT);

	if (len > 0) {
		return 1;
	}
	if (len < 0) {
		(void)kill(killer->pid, SIGCONT);
		return 0;
	}
	(void)close(killer->fd);
	(void)waitpid(killer->pid, NULL, 0);
	return blx__killer_start(killer, term, error);
}

void blx__killer_release(struct blx__killer *killer)
{
	if (killer->fd >= 0) {
		(void)kill(killer->pid, SIGCONT);
		(void)shutdown(killer->fd, SHUT_WR);
		(void)close(killer->fd);
	}
	killer->fd = -1;
}
