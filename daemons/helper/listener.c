/* SPDX-License-Identifier: Apache-2.0 */
#include "listener.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define IDLE_MS (60 * 60 * 1000)

/* Twice the channels of a member, because a child ends a moment after its channel. */
#define CHILDREN_MAX 128

bool listener_is_given(void)
{
	int is_listening = 0;
	socklen_t len = sizeof is_listening;

	return getsockopt(STDIN_FILENO, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &len) == 0 &&
	       is_listening != 0;
}

struct program {
	char path[PATH_MAX]; /* "": not known */
	struct stat status;  /* when this process began */
};

static void program_find(struct program *ret_program)
{
	*ret_program = (struct program){.path = ""};
	if (readlink("/proc/self/exe", ret_program->path, PATH_MAX - 1) < 0 ||
		stat(ret_program->path, &ret_program->status) != 0) {
		ret_program->path[0] = '\0';
	}
}

/* A helper that is in use never ends, and an old one may not understand the member or the host's
 * list. The new program keeps the children, and takes the connection that waits. */
static void program_renew(const struct program *program, char **argv, const sigset_t *unblocked)
{
	struct stat now;
	sigset_t blocked;

	if (stat(program->path, &now) == 0 &&
		(now.st_dev != program->status.st_dev || now.st_ino != program->status.st_ino)) {
		(void)sigprocmask(SIG_SETMASK, unblocked, &blocked);
		(void)execv(program->path, argv);
		(void)sigprocmask(SIG_SETMASK, &blocked, NULL);
	}
}

/* It only interrupts the wait, so that the child is reaped. */
static void on_child(int number)
{
	(void)number;
}

/* Returns whether a connection waits. SIGCHLD is blocked outside of this. */
static bool wait_for_connection(size_t children, const sigset_t *unblocked)
{
	struct pollfd in = {.fd = children < CHILDREN_MAX ? STDIN_FILENO : -1, .events = POLLIN};
	struct timespec idle = {.tv_sec = IDLE_MS / 1000};
	int rv = ppoll(&in, 1, &idle, unblocked);

	if (rv == 0 && children == 0 && waitpid(-1, NULL, WNOHANG) < 0) {
		exit(EXIT_SUCCESS);
	}
	return rv > 0;
}

void listener_fork(char **argv)
{
	size_t children = 0; /* without those from before program_renew() */
	struct program program;
	sigset_t unblocked;
	sigset_t child;

	program_find(&program);
	(void)sigemptyset(&child);
	(void)sigaddset(&child, SIGCHLD);
	(void)sigprocmask(SIG_BLOCK, &child, &unblocked);
	(void)signal(SIGCHLD, on_child);
	for (;;) {
		pid_t pid;
		int fd;

		while (waitpid(-1, NULL, WNOHANG) > 0) {
			children -= children > 0;
		}
		if (!wait_for_connection(children, &unblocked)) {
			continue;
		}
		program_renew(&program, argv, &unblocked);
		fd = accept4(STDIN_FILENO, NULL, NULL, SOCK_CLOEXEC);
		if (fd < 0 && errno != EAGAIN && errno != ECONNABORTED && errno != EINTR) {
			perror("blixard-helper: accept a connection");
			exit(EXIT_FAILURE);
		}
		pid = fd >= 0 ? fork() : -1;
		if (pid == 0) {
			(void)signal(SIGCHLD, SIG_DFL);
			(void)sigprocmask(SIG_SETMASK, &unblocked, NULL);
			(void)dup2(fd, STDIN_FILENO);
			(void)dup2(fd, STDOUT_FILENO);
		}
		if (fd >= 0) {
			(void)close(fd);
		}
		if (pid == 0) {
			return;
		}
		children += pid > 0;
	}
}
