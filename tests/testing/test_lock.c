/* SPDX-License-Identifier: Apache-2.0 */
/* Fair and plain waiters of one lock, in virtual time and under faults. */
#include "rig.h"

#include <blixard/sim.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define ALL     BLX_TESTCLUSTER_ALL
#define WAITERS 8
#define TTL_MS  5000
#define HOLD_MS 20
#define SEEDS   5

struct waiter {
	blx_lease_opts opts;
	int code; /* 1: it has not ended */
	uint64_t fence;
	uint64_t granted_ms;
};

static struct waiter waiters[WAITERS];
static char order[WAITERS + 1]; /* a digit for each grant */
static blx_client *client;
static blx_lock *holder;

static int wait_and_hold(blx_client *own, void *data, blx_error *why)
{
	struct waiter *waiter = data;
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	blx_lock *lock = NULL;
	int rv = blx_lock_acquire(own, "l", &waiter->opts, &lock, why);

	if (rv == 0) {
		order[strlen(order)] = (char)('0' + (waiter - waiters));
		waiter->fence = blx_lock_fence(lock);
		(void)blx_testcluster_now_ms(cluster, &waiter->granted_ms, NULL);
		(void)blx_watch_open(own, "/quiet", NULL, &watch, NULL);
		(void)blx_watch_next(watch, HOLD_MS, &event, NULL);
	}
	blx_watch_free(watch);
	blx_lock_free(lock);
	return rv;
}

static void on_ended(int code, const blx_error *why, void *data)
{
	((struct waiter *)data)->code = code;
}

/* The test holds the lock. With shards, which locks must not notice. */
static void begin(uint64_t seed, uint32_t ttl_ms)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = ttl_ms};

	rig_begin(3, seed);
	rig_sleep(2000); /* the leader writes the cluster version */
	client = rig_open(ALL);
	if (seed % 2 == 0) {
		rig_shard(client, 2, 4);
	}
	memset(waiters, 0, sizeof waiters);
	memset(order, 0, sizeof order);
	OK(blx_lock_acquire(client, "l", &opts, &holder, &error));
}

static void arrive(unsigned i, uint32_t member, uint32_t flags)
{
	waiters[i].code = 1;
	waiters[i].opts.size = sizeof waiters[i].opts;
	waiters[i].opts.ttl_ms = TTL_MS;
	waiters[i].opts.timeout_ms = BLX_FOREVER;
	waiters[i].opts.flags = flags;
	OK(blx_async(rig_open(member), wait_and_hold, on_ended, &waiters[i], NULL, &error));
	rig_sleep(100);
}

static void arrive_all(uint32_t flags)
{
	for (unsigned i = 0; i < WAITERS; i++) {
		arrive(i, ALL, flags);
	}
}

static void release(void)
{
	blx_lock_free(holder);
	holder = NULL;
}

static void await_waiters(void)
{
	uint64_t until_ms = rig_now_ms() + 60000;

	for (unsigned i = 0; i < WAITERS; i++) {
		while (waiters[i].code == 1) {
			cr_assert_lt(rig_now_ms(), until_ms, "waiter %u; grants: %s", i, order);
			rig_sleep(10);
		}
	}
}

static size_t count_below(const char *path)
{
	blx_list_opts opts = {.size = sizeof opts, .consistency = BLX_READ_LINEARIZABLE};
	blx_list *list;
	size_t count;

	OK(blx_list_children(client, path, &opts, &list, &error));
	count = blx_list_count(list);
	blx_list_free(list);
	return count;
}

static uint64_t status_of(const char *key)
{
	uint64_t number;
	char *text;

	OK(blx_barrier(client,
		&(blx_read_opts){
			.size = sizeof(blx_read_opts), .consistency = BLX_READ_LINEARIZABLE},
		&error));
	OK(blx_status(client, 0, &text, &error));
	cr_assert_not_null(strstr(text, key));
	number = strtoull(strchr(strstr(text, key), ':') + 1, NULL, 10);
	blx_free(text);
	return number;
}

static bool is_lost(void)
{
	struct pollfd entry = {.fd = blx_lock_fd(holder), .events = POLLIN};

	return poll(&entry, 1, 0) == 1;
}

/* ---- the queue ----------------------------------------------------------------------- */

/* Returns the entries of the log that the waiters have caused. */
static uint64_t serve_all(uint64_t seed, uint32_t flags)
{
	uint64_t revision;
	uint64_t index;

	begin(seed, TTL_MS);
	revision = status_of("\"revision\"");
	index = status_of("\"commit_index\"");
	arrive_all(flags);
	release();
	await_waiters();
	revision = status_of("\"revision\"") - revision - 1;
	index = status_of("\"commit_index\"") - index - 1;
	(void)fprintf(stderr, "seed %u, %s: grants %s, %u revisions, %u entries of the log\n",
		(unsigned)seed, flags != 0 ? "fair" : "plain", order, (unsigned)revision,
		(unsigned)index);
	cr_assert_eq(strlen(order), WAITERS);
	cr_assert_eq(revision, (flags != 0 ? 4 : 3) * WAITERS);
	cr_assert_eq(count_below("/:locks") + count_below("/:leases"), 0);
	rig_end();
	return index;
}

Test(fair, grants_in_the_order_of_arrival_and_wakes_one_waiter)
{
	for (uint64_t seed = rig_first_seed(); seed < rig_first_seed() + SEEDS; seed++) {
		(void)serve_all(seed, 0);
		/* Each waiter fails once, when it has become the first. */
		cr_assert_leq(serve_all(seed, BLX_LOCK_FAIR), 5 * WAITERS);
		cr_assert_str_eq(order, "01234567");
	}
}

Test(fair, keeps_the_order_across_changes_of_the_leader)
{
	for (uint64_t seed = rig_first_seed(); seed < rig_first_seed() + SEEDS; seed++) {
		uint32_t leader;

		begin(seed, TTL_MS);
		arrive_all(BLX_LOCK_FAIR);
		leader = rig_leader();
		OK(blx_testcluster_kill(cluster, leader, &error));
		rig_sleep(1000);
		OK(blx_testcluster_restart(cluster, leader, &error));
		rig_sleep(1000);
		cr_assert(!is_lost());
		release();
		rig_sleep((uint32_t)(seed * 17 % 100));
		OK(blx_testcluster_kill(cluster, rig_leader(), &error));
		await_waiters();
		cr_assert_str_eq(order, "01234567", "seed %u: %s", (unsigned)seed, order);
		rig_end();
	}
}

Test(fair, a_dead_waiter_blocks_the_queue_no_longer_than_its_lease, .fini = rig_end)
{
	uint32_t doomed;
	uint64_t died_ms;

	begin(1, TTL_MS);
	doomed = rig_leader() % 3 + 1;
	arrive(0, doomed, BLX_LOCK_FAIR);
	arrive(1, ALL, BLX_LOCK_FAIR);
	arrive(2, doomed, BLX_LOCK_FAIR);
	arrive(3, ALL, BLX_LOCK_FAIR);
	OK(blx_testcluster_kill(cluster, doomed, &error));
	died_ms = rig_now_ms();
	release();
	rig_sleep(2 * TTL_MS);
	cr_assert_str_eq(order, "13");
	cr_assert_lt(waiters[3].granted_ms - died_ms, TTL_MS * 9 / 8 + 500);
	OK(blx_testcluster_restart(cluster, doomed, &error));
	await_waiters();
	cr_assert(waiters[0].code == 0 && waiters[2].code == 0, "they wait without a limit");
}

Test(fair, a_waiter_that_is_stopped_or_late_leaves_the_queue, .fini = rig_end)
{
	blx_lease_opts opts = {.size = sizeof opts, .timeout_ms = 300, .flags = BLX_LOCK_FAIR};
	int stop_fd = eventfd(0, 0);
	blx_lock *lock;

	begin(2, TTL_MS);
	waiters[0].opts.stop_fd = waiters[2].opts.stop_fd = stop_fd;
	for (unsigned i = 0; i < 4; i++) {
		arrive(i, ALL, BLX_LOCK_FAIR);
	}
	cr_assert_eq(blx_lock_acquire(client, "l", &opts, &lock, &error), BLX_ETIMEOUT);
	cr_assert_eq(eventfd_write(stop_fd, 1), 0);
	rig_sleep(200);
	cr_assert(waiters[0].code == BLX_ECANCELED && waiters[2].code == BLX_ECANCELED);
	cr_assert_eq(count_below("/:locks/l"), 2);
	cr_assert_eq(strlen(order), 0, "the holder still has the lock");
	release();
	await_waiters();
	cr_assert_str_eq(order, "13");
	(void)close(stop_fd);
}

Test(fair, waiters_join_again_after_the_queue_was_deleted, .fini = rig_end)
{
	blx_write_opts opts = {.size = sizeof opts, .flags = BLX_DELETE_TREE};

	begin(1, TTL_MS);
	arrive_all(BLX_LOCK_FAIR);
	OK(blx_delete(client, "/:locks/l", &opts, NULL, &error));
	await_waiters();
	cr_assert_eq(strlen(order), WAITERS);
	cr_assert(is_lost());
	release();
}

/* ---- the holder ---------------------------------------------------------------------- */

Test(holder, learns_of_a_delete_under_a_new_leader)
{
	for (uint64_t seed = rig_first_seed(); seed < rig_first_seed() + SEEDS; seed++) {
		begin(seed, 600000);
		OK(blx_testcluster_kill(cluster, rig_leader(), &error));
		rig_sleep(2000);
		cr_assert(!is_lost());
		OK(blx_delete(client, "/:locks/l", NULL, NULL, &error));
		rig_sleep(50);
		cr_assert(is_lost(), "seed %u", (unsigned)seed);
		cr_assert_eq(blx_lock_left_ms(holder), 0);
		release();
		rig_end();
	}
}

/* Writes more than the 16 MiB of a member's history, which also keeps each previous value. */
static void compact(void)
{
	static char value[BLX_VALUE_LEN_MAX];

	for (int i = 0; i < 9; i++) {
		OK(blx_put(client, "/ballast", value, sizeof value, NULL, NULL, &error));
	}
}

Test(holder, learns_of_a_delete_that_the_history_has_dropped, .fini = rig_end)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = 600000};
	uint32_t member;

	begin(1, TTL_MS);
	release();
	member = rig_leader() % 3 + 1;
	OK(blx_lock_acquire(rig_open(member), "l", &opts, &holder, &error));
	for (int round = 0; round < 2; round++) {
		OK(blx_testcluster_kill(cluster, member, &error));
		if (round == 1) {
			OK(blx_delete(client, "/:locks/l", NULL, NULL, &error));
		}
		compact();
		OK(blx_testcluster_restart(cluster, member, &error));
		rig_sleep(5000);
		cr_assert_eq(is_lost(), round == 1);
	}
	release();
}

Test(holder, that_is_older_than_the_history_has_quiet_waiters, .fini = rig_end)
{
	uint64_t index;

	begin(1, TTL_MS);
	compact();
	arrive(0, ALL, 0);
	arrive(1, ALL, BLX_LOCK_FAIR);
	index = status_of("\"commit_index\"");
	rig_sleep(3000);
	cr_assert_eq(status_of("\"commit_index\""), index);
	release();
	rig_sleep(500);
	cr_assert_eq(strlen(order), 2);
}

/* ---- all kinds of waiters, under all faults -------------------------------------------- */

struct tally {
	uint64_t fence; /* of the last holder */
	blx_lock *locks[BLX_SIM_ACTORS_MAX + 1];
	unsigned grants[2];
};

/* Two holders must never both have time left. */
static void act(blx_sim *sim, uint32_t actor, blx_client *own, void *data)
{
	blx_lease_opts opts = {.size = sizeof opts,
		.ttl_ms = 1000,
		.timeout_ms = 100 + (uint32_t)blx_sim_random(sim, 3000),
		.flags = actor > 1 ? BLX_LOCK_FAIR : 0};
	struct tally *tally = data;
	blx_lock *lock = NULL;

	if (blx_lock_acquire(own, "l", &opts, &lock, NULL) != 0) {
		return;
	}
	if (blx_lock_left_ms(lock) > 0) {
		for (unsigned i = 1; i <= BLX_SIM_ACTORS_MAX; i++) {
			if (blx_lock_left_ms(tally->locks[i]) > 0) {
				blx_sim_fail(sim, "the lock has two holders");
			}
		}
		if (blx_lock_fence(lock) <= tally->fence) {
			blx_sim_fail(sim, "the fencing token has not grown");
		}
		tally->fence = blx_lock_fence(lock);
		tally->grants[opts.flags]++;
	}
	tally->locks[actor] = lock;
	blx_sim_sleep(sim, (uint32_t)blx_sim_random(sim, 200));
	tally->locks[actor] = NULL;
	blx_lock_free(lock);
	blx_sim_sleep(sim, (uint32_t)blx_sim_random(sim, 200));
}

static void check(blx_sim *sim, blx_client *own, void *data)
{
	blx_lease_opts opts = {.size = sizeof opts, .timeout_ms = 10000, .flags = BLX_LOCK_FAIR};
	blx_lock *lock = NULL;

	if (blx_lock_acquire(own, "l", &opts, &lock, NULL) != 0) {
		blx_sim_fail(sim, "the queue is blocked");
	}
	blx_lock_free(lock);
	((struct tally *)data)->fence = 0;
}

Test(fair, and_plain_waiters_exclude_each_other_under_faults)
{
	struct tally tally = {.fence = 0};
	blx_sim_opts opts = {
		.size = sizeof opts, .actors = 5, .act = act, .check = check, .data = &tally};
	blx_sim *sim;

	OK(blx_sim_create(&opts, &sim, &error));
	OK(blx_sim_search(sim, rig_first_seed(), 2 * SEEDS, &error));
	blx_sim_free(sim);
	cr_assert(tally.grants[0] > SEEDS && tally.grants[BLX_LOCK_FAIR] > SEEDS);
}
