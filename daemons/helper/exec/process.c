/* SPDX-License-Identifier: Apache-2.0 */
#include "process.h"

#include "namespaces.h"

#include "systemd/units/guard/cgroup.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* The id of the helper follows. */
#define CGROUP_PREFIX "blixard-exec-"

/* A process that SIGKILL does not end in this time hangs in the kernel. */
#define KILL_MS             5000
#define KILL_POLL_MS        5

#define EXIT_CANNOT_EXECUTE 126
#define EXIT_NOT_FOUND      127
#define EXIT_BY_SIGNAL      128

void fd_close(int *fd)
{
	if (*fd >= 0) {
		(void)close(*fd);
		*fd = -1;
	}
}

/* ---- the child ------------------------------------------------------------------ */

struct child {
	const struct service *service;
	const struct command *command;
	int streams[3];
	int cgroup_fd;
	int report_fd; /* gets a struct failure, unless the process is set up */
};

struct failure {
	int errnum; /* 0: the service has ended */
	char step[60];
};

static void child_must(const struct child *child, bool has_worked, const char *step)
{
	struct failure failure = {.errnum = errno};

	if (!has_worked) {
		(void)snprintf(failure.step, sizeof failure.step, "%s", step);
		(void)write_all(child->report_fd, &failure, sizeof failure);
		_exit(EXIT_FAILURE);
	}
}

/* If the main process outlives the move, then the kills that end the service find this one too. */
static void child_join_cgroup(const struct child *child)
{
	struct pollfd ended = {child->service->pid_fd, POLLIN, 0};
	int fd = openat(child->cgroup_fd, "cgroup.procs", O_WRONLY | O_CLOEXEC);
	bool has_ended;

	child_must(child, fd >= 0 && write(fd, "0", 1) == 1, "join its control group");
	has_ended = poll(&ended, 1, 0) != 0;
	errno = 0;
	child_must(child, !has_ended, "");
}

/* Like systemd, it continues if a container does not permit the value. */
static void child_take_oom_score(const struct child *child)
{
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	if (fd >= 0) {
		(void)dprintf(fd, "%d", (int)child->service->oom_score_adjust);
		(void)close(fd);
	}
}

/* Like systemd, it takes the closest limit that a container permits. */
static void child_take_limits(const struct child *child)
{
	const struct service *service = child->service;

	(void)setpriority(PRIO_PROCESS, 0, service->nice);
	for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
		struct rlimit limit = service->limits[i];
		struct rlimit own;

		if ((service->limits_known >> i & 1) == 0 || setrlimit(i, &limit) == 0) {
			continue;
		}
		child_must(child, getrlimit(i, &own) == 0, "take its limits");
		limit.rlim_max = limit.rlim_max < own.rlim_max ? limit.rlim_max : own.rlim_max;
		limit.rlim_cur = limit.rlim_cur < limit.rlim_max ? limit.rlim_cur : limit.rlim_max;
		child_must(child, setrlimit(i, &limit) == 0, "take its limits");
	}
}

/* From here on the files are the service's, so nothing is looked up or loaded as root. */
static void child_enter(const struct child *child)
{
	static const char *const names[] = {"ns/ipc", "ns/uts", "ns/net", "ns/cgroup"};
	const struct service *service = child->service;
	int root_fd = openat(service->proc_fd, "root", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		child_must(
			child, namespace_enter(service->proc_fd, names[i]), "enter its namespaces");
	}
	child_must(child, namespace_enter_mounts(service->proc_fd, service->has_noexec_paths),
		"enter its mounts");
	child_must(child,
		!service->has_own_root ||
			(root_fd >= 0 && fchdir(root_fd) == 0 && chroot(".") == 0),
		"enter its root directory");
}

/* The user namespace of PrivateUsers= forbids setgroups(), and has all capabilities again. Its
 * processes must not trace this one, which is still the host's root. */
static void child_enter_users(const struct child *child)
{
	const struct service *service = child->service;

	child_must(
		child, setgroups(service->groups_count, service->groups) == 0, "take its groups");
	child_must(child,
		service->users_fd < 0 || (prctl(PR_SET_DUMPABLE, 0UL, 0UL, 0UL, 0UL) == 0 &&
						 setns(service->users_fd, CLONE_NEWUSER) == 0),
		"enter its user namespace");
}

/* Returns the bounding set that is left. */
static uint64_t child_bound_capabilities(const struct child *child)
{
	uint64_t left = 0;
	int has;

	for (unsigned long bit = 0;
		bit < 64 && (has = prctl(PR_CAPBSET_READ, bit, 0UL, 0UL, 0UL)) >= 0; bit++) {
		if ((child->service->capabilities >> bit & 1) != 0) {
			left |= (uint64_t)(has != 0) << bit;
		} else {
			child_must(child, prctl(PR_CAPBSET_DROP, bit, 0UL, 0UL, 0UL) == 0,
				"drop capabilities");
		}
	}
	return left;
}

/* Drops all others, which the process has kept through its change of user. */
static void child_keep_capabilities(const struct child *child, uint64_t kept)
{
	struct __user_cap_header_struct head = {_LINUX_CAPABILITY_VERSION_3, 0};
	uint32_t low = (uint32_t)kept;
	uint32_t high = (uint32_t)(kept >> 32);
	struct __user_cap_data_struct sets[] = {{low, low, low}, {high, high, high}};

	child_must(child, syscall(SYS_capset, &head, sets) == 0, "take its capabilities");
	for (unsigned long bit = 0; bit < 64; bit++) {
		child_must(child,
			(kept >> bit & 1) == 0 ||
				prctl(PR_CAP_AMBIENT, (unsigned long)PR_CAP_AMBIENT_RAISE, bit, 0UL,
					0UL) == 0,
			"take its capabilities");
	}
}

/* Root needs no ambient capabilities, because it has all of its bounding set. */
static void child_drop_privileges(const struct child *child)
{
	const struct service *service = child->service;
	uint64_t bounding = child_bound_capabilities(child);
	uint64_t ambient = service->uid != 0 ? service->ambient_capabilities & bounding : 0;

	child_must(child,
		prctl(PR_SET_KEEPCAPS, (unsigned long)(ambient != 0), 0UL, 0UL, 0UL) == 0 &&
			setresgid(service->gid, service->gid, service->gid) == 0 &&
			setresuid(service->uid, service->uid, service->uid) == 0 &&
			prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) == 0,
		"become its user");
	if (ambient != 0) {
		child_keep_capabilities(child, ambient);
	}
	(void)prctl(PR_SET_PDEATHSIG, (unsigned long)SIGKILL, 0UL, 0UL, 0UL);
}

static void child_take_streams(const struct child *child)
{
	sigset_t none;

	child_must(child, setsid() >= 0, "begin a session");
	for (int fd = 0; fd < 3; fd++) {
		child_must(child, dup2(child->streams[fd], fd) == fd, "connect the streams");
	}
	child_must(child, !child->command->has_terminal || ioctl(STDIN_FILENO, TIOCSCTTY, 0) == 0,
		"take the terminal");
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	(void)signal(SIGPIPE, SIG_DFL);
}

static void child_take_variables(const struct child *child)
{
	const char *term = child->command->term;
	const char *name;
	json_t *value;

	child_must(child, clearenv() == 0, "set the variables");
	json_object_foreach(child->service->variables, name, value)
	{
		child_must(
			child, setenv(name, json_string_value(value), 1) == 0, "set the variables");
	}
	child_must(child, term[0] == '\0' || setenv("TERM", term, 1) == 0, "set the variables");
}

__attribute__((noreturn)) static void child_run(const struct child *child)
{
	const struct service *service = child->service;
	char *const *argv = child->command->argv;
	int errnum;

	child_join_cgroup(child);
	child_take_streams(child);
	child_take_oom_score(child);
	child_enter(child);
	child_take_limits(child);
	child_enter_users(child);
	child_drop_privileges(child);
	child_take_variables(child);
	(void)umask(service->umask);
	child_must(child, chdir(service->directory) == 0 || (errno == ENOENT && chdir("/") == 0),
		"enter its working directory");
	(void)execvp(argv[0], argv);
	errnum = errno;
	(void)dprintf(STDERR_FILENO, "blixard: execute %s: %s\n", argv[0], strerror(errnum));
	_exit(errnum == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_EXECUTE);
}

/* ---- the control group ---------------------------------------------------------- */

/* systemd removes the group when the service stops. */
static void cgroup_remove(int parent_fd, const char *name, int fd)
{
	for (int ms = 0; ms < KILL_MS; ms += KILL_POLL_MS) {
		blx__cgroup_kill(fd);
		if (unlinkat(parent_fd, name, AT_REMOVEDIR) == 0 || errno != EBUSY) {
			return;
		}
		(void)poll(NULL, 0, KILL_POLL_MS);
	}
}

/* A helper that was killed has left its group. */
static bool cgroup_sweep(void *data, int parent_fd, const char *name)
{
	long pid = strncmp(name, CGROUP_PREFIX, strlen(CGROUP_PREFIX)) == 0
			   ? strtol(name + strlen(CGROUP_PREFIX), NULL, 10)
			   : 0;
	int fd = pid > 0 && (pid == getpid() || (kill((pid_t)pid, 0) != 0 && errno == ESRCH))
			 ? openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
			 : -1;

	if (fd >= 0) {
		cgroup_remove(parent_fd, name, fd);
		(void)close(fd);
	}
	return true;
}

static bool cgroup_create(struct process *process)
{
	(void)blx__each_subdir(process->parent_fd, cgroup_sweep, NULL);
	(void)snprintf(
		process->cgroup, sizeof process->cgroup, CGROUP_PREFIX "%ld", (long)getpid());
	if (mkdirat(process->parent_fd, process->cgroup, 0755) == 0) {
		process->cgroup_fd = openat(
			process->parent_fd, process->cgroup, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	}
	return process->cgroup_fd >= 0;
}

/* ---- the streams ---------------------------------------------------------------- */

static bool open_terminal(struct process *process, int streams[3])
{
	process->output_fd = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
	if (process->output_fd < 0 || unlockpt(process->output_fd) != 0) {
		return false;
	}
	process->input_fd = fcntl(process->output_fd, F_DUPFD_CLOEXEC, 0);
	for (int i = 0; i < 3; i++) {
		streams[i] = ioctl(process->output_fd, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
	}
	return process->input_fd >= 0 && streams[0] >= 0 && streams[1] >= 0 && streams[2] >= 0;
}

static bool open_pipes(struct process *process, int streams[3])
{
	int *own[] = {&process->input_fd, &process->output_fd, &process->error_fd};

	for (int i = 0; i < 3; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) != 0) {
			return false;
		}
		streams[i] = ends[i != 0];
		*own[i] = ends[i == 0];
	}
	return true;
}

/* The user owns them, so that the command can open /dev/stdout and its terminal. */
static bool open_streams(struct process *process, struct child *child)
{
	bool ok = (process->has_terminal ? open_terminal : open_pipes)(process, child->streams);
	const int own[] = {process->input_fd, process->output_fd, process->error_fd};

	for (int i = 0; ok && i < 3; i++) {
		ok = fchown(child->streams[i], child->service->uid, (gid_t)-1) == 0 &&
		     (own[i] < 0 || fcntl(own[i], F_SETFL, O_NONBLOCK) == 0);
	}
	return ok;
}

/* ---- the process ---------------------------------------------------------------- */

/* The child does not run while the service is frozen, so the client must be able to leave. */
static int await_child(struct request *request, int report_fd)
{
	struct pollfd fds[] = {{report_fd, POLLIN, 0}, {request->in, POLLRDHUP, 0}};
	struct failure failure = {.errnum = 0};

	if (poll(fds, 2, -1) <= 0 || fds[0].revents == 0) {
		return request_fail(request, BLX_ECANCELED, "the client has gone");
	}
	if (read(report_fd, &failure, sizeof failure) <= 0) {
		return 0;
	}
	return failure.errnum == 0 ? request_fail(request, BLX_ECONFLICT, "it has just stopped")
				   : request_fail(request, BLX_EFAILED, "%.59s: %s", failure.step,
					     strerror(failure.errnum));
}

/* Returns the step that has failed with errno; NULL: none. */
static const char *spawn(struct process *process, struct child *child, int *ret_report_fd)
{
	int ends[2];

	if (!cgroup_create(process)) {
		return "make a control group";
	}
	if (!open_streams(process, child) || pipe2(ends, O_CLOEXEC) != 0) {
		return "open the streams";
	}
	process_resize(process, child->command->size);
	*ret_report_fd = ends[0];
	child->report_fd = ends[1];
	child->cgroup_fd = process->cgroup_fd;
	if (!namespace_enter(
		    child->service->proc_fd, "ns/pid")) { /* that counts only for children */
		return "enter its namespaces";
	}
	process->pid = fork();
	if (process->pid == 0) {
		child_run(child);
	}
	if (process->pid < 0) {
		process->pid = 0;
		return "start a process";
	}
	process->pid_fd = (int)syscall(SYS_pidfd_open, process->pid, 0);
	return process->pid_fd >= 0 ? NULL : "watch the process";
}

int process_start(struct request *request, const struct service *service,
	const struct command *command, struct process *ret_process)
{
	struct child child = {service, command, {-1, -1, -1}, -1, -1};
	int report_fd = -1;
	const char *step;
	int rv = 0;

	*ret_process = (struct process){.pid_fd = -1,
		.input_fd = -1,
		.output_fd = -1,
		.error_fd = -1,
		.has_terminal = command->has_terminal,
		.parent_fd = service->cgroup_fd,
		.cgroup_fd = -1};
	step = spawn(ret_process, &child, &report_fd);
	if (step != NULL) {
		rv = request_fail(request, BLX_EFAILED, "%s: %s", step, strerror(errno));
	}
	for (int i = 0; i < 3; i++) {
		fd_close(&child.streams[i]);
	}
	fd_close(&child.report_fd);
	rv = rv != 0 ? rv : await_child(request, report_fd);
	fd_close(&report_fd);
	return rv;
}

void process_resize(const struct process *process, uint32_t size)
{
	struct winsize window = {.ws_row = (uint16_t)(size >> 16), .ws_col = (uint16_t)size};

	if (process->has_terminal && process->output_fd >= 0) {
		(void)ioctl(process->output_fd, TIOCSWINSZ, &window);
	}
}

/* The process leads its group, and keeps that id until it is reaped. */
void process_signal(const struct process *process, int signal)
{
	if (process->pid > 0) {
		(void)kill(-process->pid, signal);
	}
}

void process_kill(struct process *process)
{
	struct pollfd ended = {process->pid_fd, POLLIN, 0};
	int status = SIGKILL;

	if (process->pid > 0) {
		(void)kill(process->pid, SIGKILL); /* it may not have joined the group */
	}
	if (process->cgroup_fd >= 0) {
		cgroup_remove(process->parent_fd, process->cgroup, process->cgroup_fd);
		fd_close(&process->cgroup_fd);
	}
	if (process->pid > 0) {
		(void)poll(&ended, 1, process->pid_fd >= 0 ? KILL_MS : 0);
		(void)waitpid(process->pid, &status, WNOHANG);
		process->status =
			WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_BY_SIGNAL + WTERMSIG(status);
		process->pid = 0;
	}
}

void process_finish(struct process *process)
{
	process_kill(process);
	fd_close(&process->pid_fd);
	fd_close(&process->input_fd);
	fd_close(&process->output_fd);
	fd_close(&process->error_fd);
}
