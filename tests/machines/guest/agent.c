/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs one shell command for each TCP connection from the observer's link. An emulated CPU would
 * take a second for each login by ssh.
 *
 * request: the command, NUL, its input
 * reply:   its output, NUL, its exit status, a blank, its error output
 */
#include <err.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PORT = 7000, COMMAND_MAX = 65536 };

/* Reads single bytes, because what follows is the input of the command. */
static void read_command(int peer, char *command)
{
	for (size_t i = 0; i < COMMAND_MAX && read(peer, &command[i], 1) == 1; i++) {
		if (command[i] == '\0') {
			return;
		}
	}
	errx(1, "the command is incomplete or too long");
}

static int run_command(const char *command, int peer, int errors)
{
	int status;
	pid_t child = fork();
	if (child == 0) {
		if (dup2(peer, 0) >= 0 && dup2(peer, 1) >= 0 && dup2(errors, 2) >= 0) {
			execl("/bin/sh", "sh", "-ec", command, (char *)NULL);
		}
		_exit(127);
	}
	if (child < 0 || waitpid(child, &status, 0) < 0) {
		err(1, "cannot run the command");
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void serve(int peer)
{
	static char text[COMMAND_MAX];
	int errors = memfd_create("errors", MFD_CLOEXEC);
	if (errors < 0) {
		err(1, "memfd_create");
	}
	/* systemd has SIGPIPE ignored, and the agent SIGCHLD. */
	(void)signal(SIGPIPE, SIG_DFL);
	(void)signal(SIGCHLD, SIG_DFL);
	read_command(peer, text);
	int status = run_command(text, peer, errors);
	ssize_t size = pread(errors, text, sizeof(text), 0);
	(void)dprintf(peer, "%c%d %.*s", '\0', status, size > 0 ? (int)size : 0, text);
	(void)shutdown(peer, SHUT_WR); /* also if the command has left a child behind */
}

int main(void)
{
	const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (listener < 0 || setsockopt(listener, SOL_SOCKET, SO_BINDTODEVICE, "eth2", 5) < 0 ||
		bind(listener, (const struct sockaddr *)&address, sizeof(address)) < 0 ||
		listen(listener, 16) < 0) {
		err(1, "cannot listen at port %d of eth2", PORT);
	}
	(void)signal(SIGCHLD, SIG_IGN);
	for (;;) {
		int peer = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
		if (peer < 0) {
			continue;
		}
		if (fork() == 0) {
			serve(peer);
			_exit(0);
		}
		(void)close(peer);
	}
}
