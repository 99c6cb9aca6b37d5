/* SPDX-License-Identifier: Apache-2.0 */
/* The loss of a lock, stopped waits and the queue: in the member's process, by its socket and by
 * TLS. tests/testing/test_lock.c has faults and seeded schedules. */
#include "core/base/clock.h"
#include "one.h"
#include "support/test.h"

#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define OK(call) cr_assert_eq((call), 0, "%s", one.error.message)
#define WAYS     3
#define LOCK     "/:locks/l"

/* No renewal comes during a test, so only the watch can tell a holder. */
#define TTL_MS (10 * ONE_LONG_MS)

static const char *const way_names[WAYS] = {"embedded", "socket", "TLS"};
static blx_client *ways[WAYS];
static struct one one;
static sem_t lost;
static int stop_fd;

static void begin(void)
{
	one_init(&one, true);
	ways[0] = blx_node_client(one.node);
	ways[1] = one.remote;
	ways[2] = one_open_client(&one, "alice");
	(void)sem_init(&lost, 0, 0);
	stop_fd = eventfd(0, EFD_NONBLOCK);
}

static void end(void)
{
	blx_client_free(ways[2]);
	one_finish(&one);
	(void)sem_destroy(&lost);
	(void)close(stop_fd);
}

static void on_lost(void *data)
{
	(void)sem_post(data);
}

static blx_lease_opts opts_of(uint32_t flags)
{
	return (blx_lease_opts){.size = sizeof(blx_lease_opts),
		.ttl_ms = TTL_MS,
		.timeout_ms = ONE_LONG_MS,
		.holder = "test",
		.on_lost = on_lost,
		.data = &lost,
		.flags = flags};
}

static blx_lock *acquire(blx_client *client)
{
	blx_lease_opts opts = opts_of(0);
	blx_lock *lock = NULL;

	OK(blx_lock_acquire(client, "l", &opts, &lock, &one.error));
	return lock;
}

static bool is_readable(int fd, int timeout_ms)
{
	struct pollfd entry = {.fd = fd, .events = POLLIN};

	cr_assert_geq(fd, 0);
	return poll(&entry, 1, timeout_ms) == 1;
}

static size_t count_below(const char *path)
{
	blx_list_opts opts = {.size = sizeof opts, .consistency = BLX_READ_LINEARIZABLE};
	blx_list *list;
	size_t count;

	OK(blx_list_children(one.client, path, &opts, &list, &one.error));
	count = blx_list_count(list);
	blx_list_free(list);
	return count;
}

/* Waits until the directory has that many values. */
static void await_count(const char *dir, size_t count)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;

	OK(blx_watch_open(one.client, "/**", NULL, &watch, &one.error));
	while (count_below(dir) != count) {
		OK(blx_watch_next(watch, ONE_LONG_MS, &event, &one.error));
	}
	blx_watch_free(watch);
}

/* ---- the loss ------------------------------------------------------------------------ */

static void check_lost(blx_lock *lock)
{
	cr_assert(is_readable(blx_lock_fd(lock), ONE_LONG_MS));
	cr_assert_eq(blx_lock_left_ms(lock), 0);
	cr_assert_eq(sem_wait(&lost), 0);
	blx_lock_free(lock);
	cr_assert_neq(sem_trywait(&lost), 0, "on_lost is called once");
	cr_assert_eq(count_below("/:leases"), 0);
}

static double now_us(void)
{
	return (double)blx__read_clock_ns(CLOCK_MONOTONIC) / 1e3;
}

static int compare_doubles(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

Test(lock, a_holder_learns_that_its_value_is_deleted, .init = begin, .fini = end)
{
	enum { ROUNDS = 21 };
	double took_us[ROUNDS];

	for (int way = 0; way < WAYS; way++) {
		for (int i = 0; i < ROUNDS; i++) {
			blx_lock *lock = acquire(ways[way]);
			double began_us;

			cr_assert(!is_readable(blx_lock_fd(lock), 0));
			began_us = now_us();
			OK(blx_delete(one.client, LOCK, NULL, NULL, &one.error));
			cr_assert(is_readable(blx_lock_fd(lock), ONE_LONG_MS));
			took_us[i] = now_us() - began_us;
			check_lost(lock);
		}
		qsort(took_us, ROUNDS, sizeof took_us[0], compare_doubles);
		(void)fprintf(stderr,
			"%s: from the start of a delete to the descriptor: median %.0f us\n",
			way_names[way], took_us[ROUNDS / 2]);
	}
}

Test(lock, a_winner_learns_that_its_value_is_overwritten, .init = begin, .fini = end)
{
	blx_lease_opts opts = opts_of(0);
	blx_lock *lock;

	for (int way = 0; way < WAYS; way++) {
		OK(blx_elect(ways[way], "e", "me", 2, &opts, &lock, &one.error));
		one_put(&one, "/:elections/e", "another");
		cr_assert_eq(sem_wait(&lost), 0);
		cr_assert(is_readable(blx_lock_fd(lock), 0), "also if it is requested late");
		(void)sem_post(&lost);
		check_lost(lock);
	}
}

Test(lock, a_lease_has_a_descriptor_too, .init = begin, .fini = end)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = 1000, .timeout_ms = ONE_LONG_MS};
	blx_lease *lease;

	OK(blx_lease_hold(one.client, &opts, &lease, &one.error));
	cr_assert_gt(blx_lease_fd(lease), 2);
	(void)blx_lease_revoke(one.client, blx_lease_id(lease), ONE_LONG_MS, NULL);
	cr_assert(is_readable(blx_lease_fd(lease), ONE_LONG_MS));
	cr_assert_eq(blx_lease_left_ms(lease), 0);
	blx_lease_free(lease);
	cr_assert_eq(blx_lease_fd(NULL), BLX_EINVAL);
	cr_assert_eq(blx_lock_fd(NULL), BLX_EINVAL);
}

Test(lock, a_fair_waiter_is_told_which_right_it_lacks, .init = begin, .fini = end)
{
	blx_lease_opts opts = opts_of(BLX_LOCK_FAIR);
	blx_lock *holder = acquire(one.client);
	blx_lock *lock;

	one_allow(&one, "/:acl/leases", "/:leases/*", "\"read\",\"write\"");
	one_allow(&one, "/:acl/lock", LOCK "/**", "\"read\",\"write\",\"watch\"");
	one_put(&one, "/:config/acl.enabled", "1");
	cr_assert_eq(blx_lock_acquire(ways[2], "l", &opts, &lock, &one.error), BLX_EPERM);
	cr_assert_not_null(strstr(one.error.message, "\"list\""), "%s", one.error.message);
	cr_assert_eq(count_below(LOCK), 0);

	one_allow(&one, "/:acl/lock", LOCK "/**", "\"read\",\"write\",\"watch\",\"list\"");
	opts.timeout_ms = 300;
	cr_assert_eq(blx_lock_acquire(ways[2], "l", &opts, &lock, &one.error), BLX_ETIMEOUT, "%s",
		one.error.message);
	blx_lock_free(holder);
}

Test(lock, a_holder_without_the_right_to_watch_learns_at_a_renewal, .init = begin, .fini = end)
{
	blx_lease_opts opts = opts_of(0);
	blx_lock *lock;

	one_allow(&one, "/:acl/leases", "/:leases/*", "\"read\",\"write\"");
	one_allow(&one, "/:acl/lock", LOCK, "\"read\",\"write\"");
	one_put(&one, "/:config/acl.enabled", "1");
	opts.ttl_ms = 3000;
	OK(blx_lock_acquire(ways[2], "l", &opts, &lock, &one.error));
	OK(blx_delete(one.client, LOCK, NULL, NULL, &one.error));
	cr_assert(is_readable(blx_lock_fd(lock), ONE_LONG_MS));
	blx_lock_free(lock);
}

/* Once the value is gone, nothing forbids the renewals. */
Test(lock, a_holder_that_may_no_longer_read_its_value_has_lost_it, .init = begin, .fini = end)
{
	blx_lease_opts opts = opts_of(0);
	blx_lock *lock;

	one_allow(&one, "/:acl/leases", "/:leases/*", "\"read\",\"write\"");
	one_allow(&one, "/:acl/lock", LOCK, "\"read\",\"write\",\"watch\"");
	one_put(&one, "/:config/acl.enabled", "1");
	opts.ttl_ms = 3000;
	OK(blx_lock_acquire(ways[2], "l", &opts, &lock, &one.error));
	OK(blx_delete(one.client, "/:acl/lock", NULL, NULL, &one.error));
	OK(blx_delete(one.client, LOCK, NULL, NULL, &one.error));
	cr_assert(is_readable(blx_lock_fd(lock), ONE_LONG_MS));
	blx_lock_free(lock);
}

/* As after the restore of a backup that is older than the lock. */
Test(lock, all_is_lost_when_another_cluster_has_the_socket, .init = begin, .fini = end)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = TTL_MS, .timeout_ms = ONE_LONG_MS};
	blx_lock *lock = acquire(one.remote);
	blx_lease *lease;
	struct one other;

	OK(blx_lease_hold(one.remote, &opts, &lease, &one.error));
	one_init(&other, false);
	one_stop(&other);
	one_stop(&one);
	memcpy(other.socket_path, one.socket_path, sizeof other.socket_path);
	one_start(&other);
	cr_assert(is_readable(blx_lock_fd(lock), ONE_LONG_MS));
	cr_assert_eq(blx_lock_left_ms(lock), 0);
	cr_assert_eq(blx_lease_left_ms(lease), 0);
	blx_lease_free(lease);
	blx_lock_free(lock);
	one_finish(&other);
}

/* ---- waiters ------------------------------------------------------------------------- */

struct waiter {
	blx_client *client;
	blx_lease_opts opts;
	pthread_t thread;
	uint64_t fence;
	blx_error error;
};

static void *waiter_run(void *data)
{
	struct waiter *waiter = data;
	blx_lock *lock = NULL;

	(void)blx_lock_acquire(waiter->client, "l", &waiter->opts, &lock, &waiter->error);
	waiter->fence = blx_lock_fence(lock);
	blx_lock_free(lock);
	return NULL;
}

static void waiter_start(struct waiter *waiter, blx_client *client, uint32_t flags)
{
	*waiter =
		(struct waiter){.client = client, .opts = opts_of(flags), .error = BLX_ERROR_INIT};
	waiter->opts.timeout_ms = BLX_FOREVER;
	waiter->opts.stop_fd = stop_fd;
	cr_assert_eq(pthread_create(&waiter->thread, NULL, waiter_run, waiter), 0);
}

static void on_signal(int number)
{
	(void)eventfd_write(stop_fd, 1);
}

static void stop_by_signal(blx_client *client, uint32_t flags)
{
	blx_lock *holder = acquire(one.client);
	struct waiter waiter;
	eventfd_t count;

	waiter_start(&waiter, client, flags);
	await_count(flags != 0 ? LOCK : "/:leases", flags != 0 ? 1 : 2);
	cr_assert_eq(pthread_kill(waiter.thread, SIGUSR1), 0);
	(void)pthread_join(waiter.thread, NULL);
	cr_assert_eq(waiter.error.code, BLX_ECANCELED);
	cr_assert_eq(waiter.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	blx_lock_free(holder);
	cr_assert_eq(count_below("/:leases"), 0);
	cr_assert_eq(count_below("/:locks"), 0);
	cr_assert_eq(eventfd_read(stop_fd, &count), 0, "the library does not read it");
}

Test(lock, a_signal_handler_ends_a_wait_that_leaves_nothing, .init = begin, .fini = end)
{
	struct sigaction action = {.sa_handler = on_signal};

	cr_assert_eq(sigaction(SIGUSR1, &action, NULL), 0);
	for (int way = 0; way < WAYS; way++) {
		stop_by_signal(ways[way], 0);
		stop_by_signal(ways[way], BLX_LOCK_FAIR);
	}
}

Test(lock, a_stop_before_the_call_takes_no_free_lock, .init = begin, .fini = end)
{
	blx_lease_opts opts = opts_of(0);
	uint64_t revision = one_put(&one, "/a", "1");
	blx_lock *lock = NULL;

	opts.stop_fd = stop_fd;
	on_signal(0);
	cr_assert_eq(blx_elect(one.client, "e", "", 0, &opts, &lock, &one.error), BLX_ECANCELED);
	cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	opts.stop_fd = 1000000;
	cr_assert_eq(blx_elect(one.client, "e", "", 0, &opts, &lock, &one.error), BLX_EINVAL);
	opts = opts_of(4);
	cr_assert_eq(blx_elect(one.client, "e", "", 0, &opts, &lock, &one.error), BLX_EINVAL);
	cr_assert_eq(one_put(&one, "/a", "2"), revision + 1);
}

Test(lock, fair_waiters_are_served_in_the_order_of_their_arrival, .init = begin, .fini = end)
{
	blx_lock *holder = acquire(one.client);
	struct waiter waiters[2 * WAYS];
	uint64_t fence = blx_lock_fence(holder);

	one_put(&one, LOCK "/no waiter", "");
	for (size_t i = 0; i < sizeof waiters / sizeof waiters[0]; i++) {
		waiter_start(&waiters[i], ways[i % WAYS], BLX_LOCK_FAIR);
		await_count(LOCK, i + 2);
	}
	blx_lock_free(holder);
	for (size_t i = 0; i < sizeof waiters / sizeof waiters[0]; i++) {
		(void)pthread_join(waiters[i].thread, NULL);
		cr_assert_gt(waiters[i].fence, fence, "%s", waiters[i].error.message);
		fence = waiters[i].fence;
	}
	cr_assert_eq(count_below(LOCK), 1);
}

Test(lock, a_queue_alone_is_no_winner, .init = begin, .fini = end)
{
	blx_value *value;

	one_put(&one, "/:elections/e/0123456789abcdef", "");
	cr_assert_eq(blx_elected(one.client, "e", NULL, &value, &one.error), BLX_ENOENT);
}

/* ---- programs of release 3565d22b ---------------------------------------------------- */

#define CHECK_INIT(type, old_size)                                                                 \
	do {                                                                                       \
		type opts;                                                                         \
		memset(&opts, 0xff, sizeof opts);                                                  \
		(type##_init)(&opts);                                                              \
		cr_assert_eq(opts.size, old_size);                                                 \
		cr_assert_eq(((unsigned char *)&opts)[(old_size)-1], 0);                           \
		cr_assert_eq(((unsigned char *)&opts)[old_size], 0xff);                            \
		type##_init(&opts);                                                                \
		cr_assert_eq(opts.size, sizeof opts);                                              \
		cr_assert_eq(((unsigned char *)&opts)[old_size], 0);                               \
	} while (0)

Test(lock, init_functions_stay_within_the_structs_of_old_programs)
{
	CHECK_INIT(blx_lease_opts, offsetof(blx_lease_opts, data) + sizeof(void *));
	CHECK_INIT(blx_trigger_opts, offsetof(blx_trigger_opts, holder) + sizeof(void *));
	CHECK_INIT(blx_service_opts, offsetof(blx_service_opts, data) + sizeof(void *));
	CHECK_INIT(blx_node_opts, offsetof(blx_node_opts, zone) + sizeof(void *));
}
