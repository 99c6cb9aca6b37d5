/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/role.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Enough for some hundred resources. DRBD 8.4 lists all, whichever it is asked for. */
#define EVENTS_SIZE (256 * 1024)

/* Runs a program to its end, and gives the beginning of its output. */
static void program_run(const char *const *argv, char *ret_text, size_t size)
{
	posix_spawn_file_actions_t actions;
	size_t len = 0;
	pid_t pid = 0;
	int ends[2];
	ssize_t n;

	ret_text[0] = '\0';
	if (pipe2(ends, O_CLOEXEC) != 0) {
		return;
	}
	if (posix_spawn_file_actions_init(&actions) == 0) {
		if (posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) != 0 ||
			posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)argv, environ) !=
				0) {
			pid = 0;
		}
		(void)posix_spawn_file_actions_destroy(&actions);
	}
	(void)close(ends[1]);
	while ((n = read(ends[0], ret_text + len, size - 1 - len)) > 0) {
		len += (size_t)n;
	}
	ret_text[len] = '\0';
	(void)close(ends[0]);
	if (pid > 0) {
		(void)waitpid(pid, NULL, 0);
	}
}

/* "exists -" ends the list. */
bool blx__role_shows_given_up(const char *events, const char *resource)
{
	char head[320];
	const char *line;

	(void)snprintf(head, sizeof head, "exists resource name:%.256s ", resource);
	line = strstr(events, head);
	return line != NULL ? strncmp(line + strlen(head), "role:Secondary",
				      strlen("role:Secondary")) == 0
			    : strstr(events, "exists -\n") != NULL;
}

bool blx__role_is_given_up(const char *resource)
{
	const char *argv[] = {"drbdsetup", "events2", "--now", "all", NULL};
	char events[EVENTS_SIZE];

	if (access("/proc/drbd", F_OK) != 0 && errno == ENOENT) {
		return true; /* the kernel has no DRBD */
	}
	program_run(argv, events, sizeof events);
	return blx__role_shows_given_up(events, resource);
}

/* drbdsetup of DRBD 8.4 takes a device here, and that of DRBD 9 a resource. */
void blx__role_demote(const char *resource)
{
	const char *argv[] = {"drbdadm", "secondary", resource, NULL};
	char output[256];

	program_run(argv, output, sizeof output);
}
