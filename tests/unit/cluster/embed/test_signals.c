/* SPDX-License-Identifier: Apache-2.0 */
/* Signals belong to the host program: no thread of the library receives one. */
#include "client/handle/task.h"
#include "one_fixture.h"
#include "support/test.h"

#include <dirent.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Returns the signals that a thread of this process blocks; bit 0 is signal 1. */
static unsigned long long blocked_by(const char *thread)
{
	unsigned long long blocked = 0;
	char path[64];
	char line[256];
	FILE *file;

	(void)snprintf(path, sizeof path, "/proc/self/task/%.20s/status", thread);
	file = fopen(path, "re");
	cr_assert_not_null(file, "%s", path);
	while (fgets(line, sizeof line, file) != NULL &&
		sscanf(line, "SigBlk: %llx", &blocked) != 1) {
	}
	(void)fclose(file);
	return blocked;
}

/* The kernel gives a signal of the process to any thread that does not block it. */
static void only_this_thread_has_signals(void)
{
	const unsigned long long some = 1ULL << (SIGTERM - 1) | 1ULL << (SIGUSR1 - 1);
	DIR *threads = opendir("/proc/self/task");
	struct dirent *thread;
	unsigned others = 0;

	cr_assert_not_null(threads);
	while ((thread = readdir(threads)) != NULL) {
		if (thread->d_name[0] != '.' && atoi(thread->d_name) != getpid()) {
			cr_assert_eq(blocked_by(thread->d_name) & some, some);
			others++;
		}
	}
	(void)closedir(threads);
	cr_assert_gt(others, 0);
}

Test(signals, none_comes_to_a_member, .init = begin, .fini = end)
{
	(void)one_put(&one, "/a", "1"); /* by now, it also has the thread that writes the log */

	only_this_thread_has_signals();
}

static int open_units(blx_client *client, void *data, blx_error *error)
{
	blx_units_opts opts = BLX_UNITS_OPTS_INIT;
	blx_units *units;

	(void)client;
	(void)data;
	opts.bus_address = "unix:path=/nonexistent/bus";
	return blx_units_open(&opts, &units, error);
}

static void on_end(int code, const blx_error *error, void *data)
{
	(void)error;
	cr_assert_eq(code, BLX_ECANCELED);
	(void)sem_post(data);
}

Test(signals, none_comes_to_an_open_service_manager, .init = begin, .fini = end)
{
	blx_op *op;
	sem_t ended;

	(void)sem_init(&ended, 0, 0);
	cr_assert_eq(blx_async(one.client, open_units, on_end, &ended, &op, &one.error), 0);
	while (!blx__task_waits(op)) {
		(void)sched_yield();
	}

	only_this_thread_has_signals();

	blx_op_cancel(op);
	while (sem_wait(&ended) != 0) {
	}
	blx_op_free(op);
	(void)sem_destroy(&ended);
}
