/* SPDX-License-Identifier: Apache-2.0 */
/* Three processes of examples/counters.c are restarted under a client. COUNTERS names the program.
 */
#include "support/test.h"

#include "support/port.h"
#include "support/scratch.h"

#include <blixard/blixard.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PROCESSES   3
#define COUNTERS    3
#define DEADLINE_MS 60000
#define TRY_MS      200
#define WAIT_MAX_MS 1000
#define OK(call)    cr_assert_eq((call), 0, "%s", error.message)

static const char *const names[COUNTERS] = {"red", "green", "blue"};
static struct scratch scratch;
static blx_error error = BLX_ERROR_INIT;
static struct process {
	char name[4];
	char dir[SCRATCH_SIZE + 8];
	char socket[SCRATCH_SIZE + 32];
	char address[32];
	char *token; /* owned; NULL: it bootstraps */
	pid_t pid;
	int output;
} processes[PROCESSES];

/* Shared with the thread of the client. */
static atomic_bool is_over;
static atomic_ulong rounds; /* in which each counter has answered */
static atomic_ulong wrong_counts;
static atomic_long longest_ms;

static long now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- the client ---- */

struct counter {
	unsigned at;         /* the process that has answered last */
	unsigned long count; /* its answer */
	unsigned unsure;     /* later requests whose outcome is unknown */
};

/* Returns the new count; 0: that process does not run, or does not have the counter. A handle that
 * has lost its member waits for it to return, so each try has a new one, and a short timeout. */
static unsigned long try_add(struct counter *counter, const char *name)
{
	const struct process *process = &processes[counter->at];
	blx_client_opts opts = {.size = sizeof opts, .connect_timeout_ms = TRY_MS};
	blx_call_opts brief = {.size = sizeof brief, .timeout_ms = TRY_MS};
	blx_error why = BLX_ERROR_INIT;
	blx_client *handle = NULL;
	unsigned long count = 0;
	void *answer = NULL;
	size_t len;

	if (blx_client_open(process->socket, &opts, &handle, NULL) == 0 &&
		blx_call(handle, process->name, "add", name, strlen(name), &brief, &answer, &len,
			&why) == 0) {
		count = strtoul(answer, NULL, 10);
	}
	counter->unsure += why.outcome == BLX_OUTCOME_UNKNOWN && why.code != BLX_ENOENT;
	blx_free(answer);
	blx_client_free(handle);
	return count;
}

static void request(struct counter *counter, const char *name)
{
	long began_ms = now_ms();
	unsigned long count;

	while ((count = try_add(counter, name)) == 0) {
		if (is_over) {
			return;
		}
		counter->at = (counter->at + 1) % PROCESSES;
		(void)poll(NULL, 0, 5); /* between two tries */
	}
	wrong_counts += count <= counter->count || count > counter->count + 1 + counter->unsure;
	*counter = (struct counter){.at = counter->at, .count = count};
	longest_ms = now_ms() - began_ms > longest_ms ? now_ms() - began_ms : longest_ms;
}

static void *keep_adding(void *data)
{
	struct counter counters[COUNTERS] = {{0}};

	while (!is_over) {
		for (unsigned i = 0; i < COUNTERS; i++) {
			request(&counters[i], names[i]);
		}
		rounds++;
		(void)poll(NULL, 0, 20); /* the pace of the client */
	}
	return data;
}

static void await_requests(void)
{
	unsigned long goal = rounds + 3;
	long until_ms = now_ms() + DEADLINE_MS;

	while (rounds < goal) {
		cr_assert_lt(now_ms(), until_ms, "a counter does not answer");
		(void)poll(NULL, 0, 10); /* between two polls */
	}
	cr_assert_eq(wrong_counts, 0, "a counter has lost its state");
}

/* ---- the processes ---- */

static void start(struct process *process)
{
	const char *program = getenv("COUNTERS");
	int ends[2];

	cr_assert_not_null(program);
	cr_assert_eq(pipe2(ends, O_CLOEXEC), 0);
	process->pid = fork();
	if (process->pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void)dup2(ends[1], STDOUT_FILENO);
		(void)execl(program, program, process->dir, process->name, process->address,
			process->token != NULL ? process->token : "bootstrap", (char *)NULL);
		_exit(127);
	}
	cr_assert_gt(process->pid, 0);
	(void)close(ends[1]);
	process->output = ends[0];
}

static void await_ready(const struct process *process)
{
	char text[1024] = "";

	for (size_t len = 0; strstr(text, "ready\n") == NULL; len++) {
		cr_assert_lt(len, sizeof text - 1);
		cr_assert_eq(poll(&(struct pollfd){process->output, POLLIN, 0}, 1, DEADLINE_MS), 1);
		cr_assert_eq(
			read(process->output, text + len, 1), 1, "%s has ended", process->name);
	}
}

/* Returns its exit code. */
static int await_end(const struct process *process)
{
	struct pollfd hangup = {.fd = process->output};
	int status;

	cr_assert_eq(poll(&hangup, 1, DEADLINE_MS), 1, "%s does not end", process->name);
	cr_assert_eq(waitpid(process->pid, &status, 0), process->pid);
	cr_assert(WIFEXITED(status));
	(void)close(process->output);
	return WEXITSTATUS(status);
}

static void signal_all(unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		cr_assert_eq(kill(processes[i].pid, SIGTERM), 0);
	}
	for (unsigned i = 0; i < count; i++) {
		cr_assert_eq(await_end(&processes[i]), 0);
	}
}

/* Each process gets one counter. */
static void grow_cluster(void)
{
	blx_client *admin = NULL;

	for (unsigned i = 0; i < PROCESSES; i++) {
		struct process *process = &processes[i];
		blx_token_opts token = {.size = sizeof token, .name = process->name};
		blx_service_opts here = {.size = sizeof here,
			.wait = 1,
			.timeout_ms = DEADLINE_MS,
			.node = process->name};

		(void)snprintf(process->name, sizeof process->name, "n%u", i + 1);
		(void)snprintf(process->dir, sizeof process->dir, "%s/n%u", scratch.dir, i + 1);
		(void)snprintf(process->socket, sizeof process->socket, "unix:%s/n%u.sock",
			scratch.dir, i + 1);
		(void)snprintf(
			process->address, sizeof process->address, "127.0.0.1:%u", free_port());
		OK(i > 0 ? blx_token_create(admin, &token, &process->token, &error) : 0);
		start(process);
		await_ready(process);
		OK(i > 0 ? 0 : blx_client_open(process->socket, NULL, &admin, &error));
		OK(blx_workload_define(admin, names[i], "counters", NULL, NULL, 0, &error));
		OK(blx_service_start(admin, names[i], &here, &error));
	}
	blx_client_free(admin);
}

Test(counters, keep_their_state_through_restarts_and_a_leave)
{
	pthread_t client;

	scratch_init(&scratch);
	grow_cluster();
	cr_assert_eq(pthread_create(&client, NULL, keep_adding, NULL), 0);
	await_requests();

	longest_ms = 0;
	for (unsigned i = 0; i < PROCESSES; i++) {
		cr_assert_eq(kill(processes[i].pid, SIGTERM), 0);
		cr_assert_eq(await_end(&processes[i]), 0);
		await_requests();
		start(&processes[i]);
		await_ready(&processes[i]);
	}
	await_requests();
	printf("one after another: the longest of %lu requests took %ld ms\n", rounds * COUNTERS,
		(long)longest_ms);
	cr_assert_leq(longest_ms, WAIT_MAX_MS);

	signal_all(PROCESSES);
	for (unsigned i = 0; i < PROCESSES; i++) {
		start(&processes[i]);
	}
	for (unsigned i = 0; i < PROCESSES; i++) {
		await_ready(&processes[i]);
	}
	await_requests();
	printf("all at once: the longest request took %ld ms\n", (long)longest_ms);

	cr_assert_eq(kill(processes[2].pid, SIGUSR1), 0);
	cr_assert_eq(await_end(&processes[2]), 0);
	await_requests();

	is_over = true;
	cr_assert_eq(pthread_join(client, NULL), 0);
	signal_all(2);
	for (unsigned i = 0; i < PROCESSES; i++) {
		blx_free(processes[i].token);
	}
	scratch_finish(&scratch);
}
