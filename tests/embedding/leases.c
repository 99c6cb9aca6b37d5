/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts that block their loop, or free their locks on any thread at any moment. */
#include "host.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define WAIT_MS 60000

/* ---- a loop that is blocked ---- */

#define TTL_MS 1500

/* For the scheduler. A loss that is told later is told while another holder has the lock. */
#define LATE_MS 450

struct holder {
	blx_client *client;
	blx_lock *lock;
	atomic_bool is_held;
};

static int64_t now_ms(void)
{
	struct timespec now;

	OK(clock_gettime(CLOCK_MONOTONIC, &now));
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void *acquire(void *data)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = TTL_MS, .timeout_ms = WAIT_MS};
	struct holder *holder = data;

	OK(blx_ready_wait(holder->client, WAIT_MS, &last_error));
	OK(blx_lock_acquire(holder->client, "l", &opts, &holder->lock, &last_error));
	holder->is_held = true;
	return NULL;
}

static void turn(blx_node *node)
{
	(void)poll(&(struct pollfd){.fd = blx_node_fd(node), .events = POLLIN}, 1, 10);
	OK(blx_node_process(node));
}

static void check_told_in_time(uint32_t flags)
{
	blx_node_opts opts = small_opts("d");
	struct pollfd lost = {.events = POLLIN};
	struct holder holder = {.lock = NULL};
	pthread_t thread;
	int64_t until_ms;
	blx_node *node;

	bootstrap_one();
	opts.flags = flags;
	node = start_with(&opts);
	holder.client = blx_node_client(node);
	OK(pthread_create(&thread, NULL, acquire, &holder));
	while (!holder.is_held) {
		turn(node);
	}
	OK(pthread_join(thread, NULL));
	lost.fd = blx_lock_fd(holder.lock);
	for (until_ms = now_ms() + TTL_MS; now_ms() < until_ms;) {
		turn(node);
	}
	CHECK(poll(&lost, 1, 0) == 0);
	CHECK(poll(&lost, 1, (int)blx_lock_left_ms(holder.lock) + LATE_MS) == 1);
	for (int i = 0; i < 10; i++) { /* a late renewal changes nothing */
		CHECK(poll(&lost, 1, 0) == 1 && blx_lock_left_ms(holder.lock) == 0);
		turn(node);
	}
	blx_lock_free(holder.lock);
	blx_node_free(node);
}

static void a_loss_is_told_in_time_while_the_loop_is_blocked(void)
{
	check_told_in_time(BLX_NODE_HOST_LOOP);
}

static void that_needs_no_thread(void)
{
	check_told_in_time(BLX_NODE_NO_THREADS);
}

/* ---- frees that race with losses; mainly for the sanitizers ---- */

#define RACERS 4
#define ROUNDS 30

/* Is freed right after its lock, so a late callback is a use after free. */
struct round {
	blx_lock *lock;
	atomic_int calls;
	atomic_bool is_calling;
	bool frees_itself;
};

static void on_lost(void *data)
{
	struct round *round = data;

	round->is_calling = true;
	CHECK(round->calls++ == 0);
	(void)usleep(500); /* so that blx_lock_free() may come during the call */
	round->is_calling = false;
}

static void on_change(int code, const blx_error *error, void *data)
{
	struct round *round = data;

	round->is_calling = true;
	if (round->frees_itself) {
		blx_lock_free(round->lock);
	}
	(void)usleep(200); /* likewise */
	round->is_calling = false;
	round->calls++;
}

static void await_call(const struct round *round)
{
	while (round->calls == 0) {
		(void)usleep(200); /* between two polls */
	}
}

static void run_round(blx_client *client, const char *name, int number)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = WAIT_MS, .timeout_ms = BLX_FOREVER};
	struct round *round = calloc(1, sizeof *round);
	bool has_on_lost = number % 3 == 0;

	CHECK(round != NULL);
	round->frees_itself = number % 6 == 1;
	opts.data = round;
	opts.on_lost = has_on_lost ? on_lost : NULL;
	opts.on_change = has_on_lost ? NULL : on_change;
	opts.flags = (has_on_lost ? 0 : BLX_LEASE_RESUME) | (number % 5 < 2 ? BLX_LOCK_FAIR : 0);
	OK(blx_lock_acquire(client, name, &opts, &round->lock, &last_error));
	if (!round->frees_itself && number % 6 != 2) {
		(void)blx_delete(client, blx_lock_path(round->lock), NULL, NULL, NULL);
	}
	if (round->frees_itself || number % 6 == 3) {
		await_call(round);
	}
	if (!round->frees_itself) {
		/* Each round frees the lock at another phase of the callback. */
		(void)usleep((unsigned)(number * 397 % 1500));
		blx_lock_free(round->lock);
	}
	CHECK(!round->is_calling);
	free(round);
}

static void *race(void *client)
{
	static atomic_int racers;
	char name[16];

	snprintf(name, sizeof name, "l%d", racers++);
	for (int i = 0; i < ROUNDS; i++) {
		run_round(client, name, i);
	}
	return NULL;
}

static void no_callback_outlasts_its_lock(void)
{
	blx_node_opts opts = {.size = sizeof opts, .data_dir = "d", .socket_path = "s"};
	pthread_t threads[RACERS];
	blx_client *remote;
	blx_node *node;

	bootstrap_one();
	node = start_with(&opts);
	OK(blx_node_ready_wait(node, WAIT_MS, &last_error));
	remote = open_socket("s");
	for (int i = 0; i < RACERS; i++) {
		OK(pthread_create(
			&threads[i], NULL, race, i % 2 == 0 ? remote : blx_node_client(node)));
	}
	for (int i = 0; i < RACERS; i++) {
		OK(pthread_join(threads[i], NULL));
	}
	blx_client_free(remote);
	blx_node_free(node);
}

const struct host_case lease_cases[] = {
	{"blocked-loop", a_loss_is_told_in_time_while_the_loop_is_blocked},
	{"blocked-threadless", that_needs_no_thread},
	{"lease-races", no_callback_outlasts_its_lock},
	{NULL, NULL},
};
