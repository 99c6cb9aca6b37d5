/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/abort.h"

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* The logger may wait for a disk, or for a lock that the failed thread holds. */
#define LOGGER_S 5

static void (*abort_logger)(const char *message);

void blx__abort_set_logger(void (*logger)(const char *message))
{
	abort_logger = logger;
}

/* Lets the kernel abort the process in LOGGER_S. The library's threads block all signals. */
static bool abort_later(void)
{
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGABRT};
	struct itimerspec when = {.it_value.tv_sec = LOGGER_S};
	sigset_t only_abort;
	timer_t timer;

	(void)sigemptyset(&only_abort);
	(void)sigaddset(&only_abort, SIGABRT);
	return pthread_sigmask(SIG_UNBLOCK, &only_abort, NULL) == 0 &&
	       timer_create(CLOCK_MONOTONIC, &event, &timer) == 0 &&
	       timer_settime(timer, 0, &when, NULL) == 0;
}

void blx__abort(const char *message)
{
	static _Thread_local bool is_logging; /* the logger may fail an assertion too */
	char line[600];
	ssize_t written;

	(void)snprintf(line, sizeof line, "libblixard: %.512s\n", message);
	/* The only place that writes to stderr, because abort() follows. */
	written = write(STDERR_FILENO, line, strlen(line));
	(void)written;
	if (abort_logger != NULL && !is_logging && abort_later()) {
		is_logging = true;
		abort_logger(message);
	}
	abort();
}
