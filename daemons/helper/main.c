/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blixard-helper: does for a member what the member's sandbox forbids. Each connection has a
 * process of its own, and is its standard input and output. The helper trusts no request.
 */
#include "data.h"
#include "exec/exec.h"
#include "host.h"
#include "last_run.h"
#include "listener.h"
#include "logs.h"
#include "programs/programs.h"
#include "request.h"
#include "rsync.h"
#include "stop.h"
#include "vm.h"

#include <blixard/library.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXIT_USAGE 2

/* serve() gets the value of --dir, and returns the code of the answer. */
static const struct mode {
	const char *name;
	const char *dir; /* the default; may be NULL */
	int (*serve)(struct request *request, const char *dir);
	const char *help;
} modes[] = {
	{"vm", "/var/lib/microvms", vm_serve, "acts on the microVMs in DIR (/var/lib/microvms)"},
	{"logs", "/etc", logs_serve,
		"prints the journal of a unit that DIR/blixard.units allows (/etc)"},
	{"data", "/etc", data_serve,
		"checks and stamps a directory that DIR/blixard.units allows (/etc)"},
	{"programs", "/", programs_serve,
		"keeps delivered programs in DIR/var/lib/blixard-programs (/)"},
	{"exec", "/etc", exec_serve,
		"runs a command in a unit, if DIR/blixard.units allows that (/etc)"},
};

#define MODES_COUNT (sizeof modes / sizeof modes[0])

/* The steps of a microVM's units. run() returns the exit status. */
static const struct step {
	const char *name;
	int (*run)(void);
} steps[] = {{"check", last_run_check}, {"up", host_up}, {"virtiofsd", host_serve_shares},
	{"stop", stop_guest}, {"down", host_down}};

static const struct option options[] = {{"dir", required_argument, NULL, 'd'},
	{"request", required_argument, NULL, 'r'}, {"help", no_argument, NULL, 'h'},
	{"version", no_argument, NULL, 'V'}, {NULL, 0, NULL, 0}};

static int print_help(FILE *to, int code)
{
	(void)fputs("usage: blixard-helper MODE [--dir DIR] [--request JSON]\n"
		    "       blixard-helper check|up|virtiofsd|stop|down\n"
		    "       blixard-helper run PROGRAM [ARG...]\n"
		    "Serves one request of the blixard member on standard input and output.\n\n",
		to);
	for (size_t i = 0; i < MODES_COUNT; i++) {
		(void)fprintf(to, "  %-10s%s\n", modes[i].name, modes[i].help);
	}
	(void)fputs(
		"up and down make and remove the devices of the microVM in the working directory.\n"
		"virtiofsd serves its shares. stop shuts its guest down, and waits for $MAINPID.\n"
		"run executes its runner, and shuts its guest down at SIGPWR.\n"
		"check fails unless it has the disks with which the cluster has started it.\n"
		"See blixard-helper(8).\n",
		to);
	return code;
}

/* A refused request of a connection is no failure of the unit. line may be NULL. */
static int serve(const struct mode *mode, const char *dir, const char *line, char **argv)
{
	struct request request;
	int rv;

	if (mode->serve == logs_serve && line == NULL && listener_is_given()) {
		(void)logs_try_journalctl();
		listener_fork(argv);
	}
	(void)signal(SIGPIPE, SIG_IGN);
	rv = line != NULL ? request_parse(&request, line, STDOUT_FILENO)
			  : request_read(&request, STDIN_FILENO, STDOUT_FILENO);
	if (rv == 0) {
		rv = mode->serve(&request, dir != NULL ? dir : mode->dir);
	}
	(void)request_answer(&request, rv); /* the member may have gone */
	request_finish(&request);
	return rv != 0 && line != NULL ? EXIT_FAILURE : EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
	const char *dir = NULL;
	const char *line = NULL;
	int option;

	for (size_t i = 0; argc == 2 && i < sizeof steps / sizeof steps[0]; i++) {
		if (strcmp(argv[1], steps[i].name) == 0) {
			return steps[i].run();
		}
	}
	if (argc > 2 && strcmp(argv[1], "run") == 0) {
		return stop_wrap_runner(argv + 2);
	}
	if (argc > 2 && strcmp(argv[1], "rsh") == 0) {
		return rsync_rsh();
	}
	while ((option = getopt_long(argc, argv, "h", options, NULL)) != -1) {
		switch (option) {
		case 'd':
			dir = optarg;
			break;
		case 'r':
			line = optarg;
			break;
		case 'h':
			return print_help(stdout, EXIT_SUCCESS);
		case 'V':
			printf("blixard-helper %s\n", BLX_VERSION_STRING);
			return EXIT_SUCCESS;
		default:
			return EXIT_USAGE;
		}
	}
	for (size_t i = 0; i < MODES_COUNT && optind == argc - 1; i++) {
		if (strcmp(argv[optind], modes[i].name) == 0) {
			return serve(&modes[i], dir, line, argv);
		}
	}
	return print_help(stderr, EXIT_USAGE);
}
