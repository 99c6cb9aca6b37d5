/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The program of the units of kinds.c. It does what it reads from a FIFO, one byte at a time.
 *
 *	puppet PATH TYPE slow|quick
 *
 * PATH is the FIFO, and PATH.runs grows by a byte at each start. A slow puppet ignores SIGTERM.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#define EXIT_BROKEN 99

int main(int argc, char **argv)
{
	char runs[4096];
	char command;
	int fifo;

	if (argc != 4) {
		return EXIT_BROKEN;
	}
	(void)signal(SIGTERM, strcmp(argv[3], "slow") == 0 ? SIG_IGN : SIG_DFL);
	(void)snprintf(runs, sizeof runs, "%s.runs", argv[1]);
	fifo = open(argv[1], O_RDONLY | O_CLOEXEC);
	if (write(open(runs, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600), "x", 1) != 1) {
		return EXIT_BROKEN;
	}
	while (read(fifo, &command, 1) == 1) {
		if (command == '0' || command == '1') {
			_exit(command - '0');
		} else if (command == 'k') {
			(void)raise(SIGKILL);
		} else if (command == 't') {
			(void)raise(SIGTERM);
		} else if (strcmp(argv[2], "forking") != 0) {
			(void)sd_notify(0, "READY=1");
		} else if (fork() != 0) {
			_exit(0);
		}
	}
	return EXIT_BROKEN;
}
