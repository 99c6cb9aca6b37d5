/* SPDX-License-Identifier: Apache-2.0 */
#include "stop.h"

#include "api.h"
#include "files.h"
#include "pidfd.h"
#include "verbs.h"

#include "systemd/units/guard/cgroup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define SCRIPT "booted/bin/microvm-shutdown"

struct hypervisor {
	pid_t pid;
	int pidfd;
};

/* ---- the shutdown ----------------------------------------------------------------- */

/* Returns the script's process, or 0. */
static pid_t script_start(void)
{
	char path[] = SCRIPT;
	char *argv[] = {path, NULL};
	pid_t child = 0;
	int cause = posix_spawn(&child, path, NULL, NULL, argv, environ);

	if (cause != 0 && cause != ENOENT) {
		(void)fprintf(stderr, "run " SCRIPT ": %s\n", strerror(cause));
	}
	return cause == 0 ? child : 0;
}

/* Returns whether the verb "shutdown" can ask the guest. */
static bool has_socket(struct vm *vm)
{
	struct runner runner;
	bool has = runner_read_running(vm, &runner) == 0 &&
		   (runner.qmp[0] != 0 || api_is_offered(&runner));

	runner_finish(&runner);
	return has;
}

/* The script runs in any case, because it may know a better way than the buttons. The verb returns
 * early while the hypervisor does not listen yet. */
static void ask_until_end(struct vm *vm, struct hypervisor hypervisor)
{
	bool uses_socket = has_socket(vm);
	pid_t script = script_start();

	if (script == 0 && !uses_socket) {
		(void)fprintf(stderr, "the guest cannot be asked to shut down, and is killed\n");
		(void)kill(hypervisor.pid, SIGTERM);
	}
	do {
		if (uses_socket) {
			(void)vm_shutdown(vm);
		} else if (script != 0 && waitpid(script, NULL, WNOHANG) == script) {
			script = script_start();
		}
	} while (!pidfd_wait(hypervisor.pidfd, -1, PRESS_AGAIN_MS));
}

/* Returns the exit status. */
static int shut_down(struct hypervisor hypervisor)
{
	struct request request;
	struct vm vm = {.request = &request};

	if (hypervisor.pidfd < 0 || getcwd(vm.dir, sizeof vm.dir) == NULL) {
		perror("stop the guest");
		(void)kill(hypervisor.pid, SIGTERM);
		return EXIT_FAILURE;
	}
	vm.name = base_name(vm.dir);
	(void)request_parse(&request, "{\"verb\":\"shutdown\",\"timeout_ms\":86400000}", -1);
	ask_until_end(&vm, hypervisor);
	request_finish(&request);
	return EXIT_SUCCESS;
}

/* ---- the mode "stop" -------------------------------------------------------------- */

static volatile sig_atomic_t main_pid;

/* The relay gets the signal too. SIGTERM would let it send commands to a QEMU that exits. */
static void on_timeout(int number)
{
	static const char message[] = "the guest has not shut down in time, and is killed\n";

	(void)!write(STDERR_FILENO, message, sizeof message - 1);
	(void)kill(main_pid, SIGKILL);
	_exit(EXIT_FAILURE);
}

int stop_guest(void)
{
	const char *text = getenv("MAINPID");
	pid_t pid = text != NULL ? (pid_t)strtol(text, NULL, 10) : 0;
	int pidfd = pid > 0 ? pidfd_of(pid) : -1;

	if (pid <= 0 || (pidfd < 0 && errno == ESRCH)) { /* the guest has ended by itself */
		return EXIT_SUCCESS;
	}
	main_pid = pid;
	(void)signal(SIGPWR, on_timeout);
	(void)signal(SIGTERM, on_timeout); /* of a unit with the default KillSignal= */
	return shut_down((struct hypervisor){pid, pidfd});
}

/* ---- the mode "run" --------------------------------------------------------------- */

/* Sends SIGTERM to the processes of a microVM's unit, and does nothing in any other unit. */
static void terminate_unit(void)
{
	char groups[4096] = "";
	char unit[NAME_MAX + 1];
	char dir[PATH_MAX];
	FILE *file = fopen("/proc/self/cgroup", "re");
	const char *name;
	int fd = -1;

	if (file != NULL) {
		groups[fread(groups, 1, sizeof groups - 1, file)] = '\0';
		(void)fclose(file);
	}
	name = strstr(groups, "/microvm@");
	if (name != NULL && sscanf(name, "/%255[^/\n]", unit) == 1 &&
		blx__cgroup_unit_dir(groups, "/sys/fs/cgroup", unit, dir)) {
		fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	}
	if (fd >= 0) {
		(void)signal(SIGTERM, SIG_IGN); /* this process is one of them */
		blx__cgroup_signal(fd, SIGTERM);
		(void)close(fd);
	}
}

/* The runner's other processes ignore SIGPWR like the hypervisor, so they get SIGTERM after it.
 * That waits for systemd's next SIGPWR, because ExecStopPost= may run in the unit until then. */
static _Noreturn void relay(struct hypervisor hypervisor, const sigset_t *signals)
{
	char pid[16];
	int number;

	(void)snprintf(pid, sizeof pid, "%d", (int)hypervisor.pid);
	(void)setenv("MAINPID", pid, 1); /* for the runner's script */
	while (sigwait(signals, &number) == 0 && !pidfd_wait(hypervisor.pidfd, -1, 0)) {
		(void)shut_down(hypervisor);
	}
	terminate_unit();
	_exit(EXIT_SUCCESS);
}

/* The relay is no child of the hypervisor, so an upgrade of the helper does not make the VM one
 * that runs a replaced program. */
static bool relay_start(const sigset_t *signals)
{
	struct hypervisor self = {getpid(), pidfd_of(getpid())};
	pid_t child = self.pidfd >= 0 ? fork() : -1;
	int status;

	if (child == 0) {
		child = fork();
		if (child == 0) {
			relay(self, signals);
		}
		_exit(child > 0 ? EXIT_SUCCESS : EXIT_FAILURE);
	}
	return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

/* A SIGPWR that the relay may have missed ends this process, before there is a guest. */
int stop_wrap_runner(char **command)
{
	sigset_t signals;
	bool has_relay;

	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGPWR);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL);
	has_relay = relay_start(&signals);
	(void)sigprocmask(SIG_UNBLOCK, &signals, NULL);
	if (has_relay) {
		(void)signal(SIGPWR, SIG_IGN);
	} else {
		(void)fprintf(stderr, "start the relay for SIGPWR: it has failed, so a stop before "
				      "READY=1 kills the guest\n");
	}
	(void)execv(command[0], command);
	(void)fprintf(stderr, "run %s: %s\n", command[0], strerror(errno));
	return EXIT_FAILURE;
}
