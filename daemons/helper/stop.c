/* SPDX-License-Identifier: Apache-2.0 */
#include "stop.h"

#include "api.h"
#include "files.h"
#include "pidfd.h"
#include "verbs.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define SCRIPT "booted/bin/microvm-shutdown"

static void on_timeout(int number)
{
	static const char message[] = "the guest has not shut down in time, and is killed\n";

	(void)!write(STDERR_FILENO, message, sizeof message - 1);
	_exit(EXIT_FAILURE);
}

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
static void shut_down(struct vm *vm, int process)
{
	bool uses_socket = has_socket(vm);
	pid_t script = script_start();

	if (script == 0 && !uses_socket) {
		(void)fprintf(stderr, "the guest cannot be asked to shut down, and is killed\n");
		return;
	}
	(void)signal(SIGTERM, on_timeout);
	do {
		if (uses_socket) {
			(void)vm_shutdown(vm);
		} else if (script == 0 || waitpid(script, NULL, WNOHANG) == script) {
			script = script_start();
		}
	} while (!pidfd_wait(process, -1, PRESS_AGAIN_MS));
}

int stop_guest(void)
{
	const char *pid = getenv("MAINPID");
	int process = pid != NULL ? pidfd_of((pid_t)strtol(pid, NULL, 10)) : -1;
	struct request request;
	struct vm vm = {.request = &request};

	if (pid == NULL || (process < 0 && errno == ESRCH)) { /* the guest has ended by itself */
		return EXIT_SUCCESS;
	}
	if (process < 0 || getcwd(vm.dir, sizeof vm.dir) == NULL) {
		perror("stop the guest");
		return EXIT_FAILURE;
	}
	vm.name = base_name(vm.dir);
	(void)request_parse(&request, "{\"verb\":\"shutdown\",\"timeout_ms\":86400000}", -1);
	shut_down(&vm, process);
	request_finish(&request);
	(void)close(process);
	return EXIT_SUCCESS;
}
