/* SPDX-License-Identifier: Apache-2.0 */
#include "rig.h"

#include <blixard/blixard.h>
#include <blixard/testcluster.h>

#include <dirent.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define ALL     BLX_TESTCLUSTER_ALL
#define VIRTUAL BLX_TESTCLUSTER_VIRTUAL_TIME
#define REAL    0

static blx_client *client;

static void begin(uint32_t flags, uint32_t members, uint64_t seed)
{
	blx_testcluster_opts opts;

	blx_testcluster_opts_init(&opts);
	opts.flags = flags;
	opts.members = members;
	opts.seed = seed;
	OK(blx_testcluster_create(&opts, &cluster, &error));
	client = rig_open(ALL);
}

static int put(blx_client *through, const char *path)
{
	return blx_put(through, path, "v", 1, NULL, NULL, &error);
}

static int get(blx_client *through, const char *path)
{
	blx_value *value = NULL;
	int rv = blx_get_consistent(through, path, NULL, &value, NULL, &error);

	blx_value_free(value);
	return rv;
}

static unsigned count_entries(const char *path)
{
	DIR *dir = opendir(path);
	unsigned count = 0;

	cr_assert(dir != NULL);
	while (readdir(dir) != NULL) {
		count++;
	}
	(void)closedir(dir);
	return count;
}

/* ---- the life of a cluster ---- */

/* BLX_ROUNDS=1000 measures. */
Test(testcluster, many_are_made_written_to_and_freed)
{
	const char *text = getenv("BLX_ROUNDS");
	long rounds = text != NULL ? strtol(text, NULL, 10) : 10;

	for (uint32_t flags = REAL; flags <= VIRTUAL; flags++) {
		clock_t began = clock();

		for (long i = 0; i < rounds; i++) {
			begin(flags, 3, (uint64_t)i);
			OK(put(client, "/a"));
			rig_end();
		}
		if (text != NULL) {
			printf("%ld in %s time: %.2f s of CPU\n", rounds,
				flags == REAL ? "real" : "virtual",
				(double)(clock() - began) / CLOCKS_PER_SEC);
		}
	}
}

Test(testcluster, each_size_works_without_a_descriptor)
{
	unsigned before = count_entries("/proc/self/fd");

	for (uint32_t members = 1; members <= BLX_TESTCLUSTER_MEMBERS_MAX; members++) {
		begin(members % 2, members, 0);
		OK(put(client, "/a"));
		OK(get(rig_open(members), "/a"));
		cr_assert_eq(count_entries("/proc/self/fd"), before);
		rig_end();
	}
}

static uint64_t fingerprint(uint64_t seed)
{
	blx_lease *lease = NULL;
	uint64_t sum;

	begin(VIRTUAL, 3, seed);
	OK(blx_lease_hold(client, NULL, &lease, &error));
	OK(blx_testcluster_kill(cluster, rig_leader(), &error));
	OK(put(client, "/a"));
	sum = blx_lease_id(lease) + rig_now_ms() * 8 + rig_leader();
	blx_lease_free(lease);
	rig_end();
	return sum;
}

Test(testcluster, a_seed_decides_a_run_in_virtual_time)
{
	cr_assert_eq(fingerprint(1), fingerprint(1));
	cr_assert(fingerprint(1) != fingerprint(2));
}

static void *use_from_outside(void *data)
{
	int *codes = data;

	codes[0] = blx_put(client, "/a", "v", 1, NULL, NULL, NULL);
	codes[1] = blx_testcluster_heal(cluster, NULL);
	blx_client_free(client);
	blx_testcluster_free(cluster);
	return NULL;
}

Test(testcluster, virtual_time_refuses_other_threads_and_other_clusters, .fini = rig_end)
{
	blx_testcluster *second = NULL;
	blx_client *real = NULL;
	int codes[2] = {0};
	pthread_t thread;

	begin(VIRTUAL, 1, 0);
	cr_assert_eq(pthread_create(&thread, NULL, use_from_outside, codes), 0);
	cr_assert_eq(pthread_join(thread, NULL), 0);

	cr_assert_eq(codes[0], BLX_EINVAL);
	cr_assert_eq(codes[1], BLX_EINVAL);
	cr_assert_eq(blx_testcluster_create(NULL, &second, &error), BLX_EINVAL);
	cr_assert(blx_client_open("unix:/absent", NULL, &real, &error) < 0);
	OK(put(client, "/a"));
}

Test(testcluster, wrong_arguments_are_refused, .fini = rig_end)
{
	blx_testcluster_opts opts = BLX_TESTCLUSTER_OPTS_INIT;
	blx_client_opts zoned = BLX_CLIENT_OPTS_INIT;

	opts.members = BLX_TESTCLUSTER_MEMBERS_MAX + 1;
	cr_assert_eq(blx_testcluster_create(&opts, &cluster, &error), BLX_EINVAL);
	opts.members = 3;
	opts.election_timeout_ms = 5;
	cr_assert_eq(blx_testcluster_create(&opts, &cluster, &error), BLX_EINVAL);
	begin(VIRTUAL, 3, 0);
	zoned.zone = "eu";
	cr_assert_eq(blx_testcluster_client(cluster, 1, &zoned, &client, &error), BLX_EINVAL);
	cr_assert_eq(blx_testcluster_kill(cluster, 4, &error), BLX_EINVAL);
	cr_assert_eq(blx_testcluster_kill(NULL, 1, &error), BLX_EINVAL);
	cr_assert_eq(blx_testcluster_pause(cluster, ALL, 1, &error), BLX_EINVAL);
	cr_assert_eq(blx_testcluster_cut(cluster, 2, 2, &error), BLX_EINVAL);
	cr_assert_eq(blx_testcluster_disk_fault(cluster, 1, 4, &error), BLX_EINVAL);
}

/* ---- faults ---- */

Test(testcluster, a_member_that_is_cut_off_has_no_quorum_until_healed, .fini = rig_end)
{
	blx_client *lonely;
	uint32_t first;

	begin(VIRTUAL, 3, 0);
	first = rig_leader();
	lonely = rig_open(first);

	OK(blx_testcluster_cut(cluster, first, ALL, &error));
	cr_assert(rig_leader() != first);
	OK(put(rig_open(rig_leader()), "/a"));
	cr_assert_eq(get(lonely, "/a"), BLX_ENOQUORUM);

	OK(blx_testcluster_heal(cluster, &error));
	OK(blx_ready_wait(lonely, 0, &error));
	OK(get(lonely, "/a"));
}

Test(testcluster, a_cut_between_two_members_leaves_no_leader, .fini = rig_end)
{
	uint32_t member;

	begin(VIRTUAL, 2, 0);
	OK(blx_testcluster_cut(cluster, 1, 2, &error));
	cr_assert_eq(blx_testcluster_leader(cluster, 1000, &member, &error), BLX_ENOQUORUM);
}

Test(testcluster, a_pause_and_a_stall_delay_a_write_by_their_time, .fini = rig_end)
{
	begin(VIRTUAL, 1, 0);
	OK(blx_testcluster_pause(cluster, 1, 700, &error));
	OK(put(client, "/a"));
	cr_assert(rig_now_ms() >= 700 && rig_now_ms() < 800);
	OK(blx_testcluster_disk_stall(cluster, 1, 100, &error));
	OK(put(client, "/a"));
	cr_assert(rig_now_ms() >= 800);
}

Test(testcluster, acknowledged_writes_survive_a_loss_of_all_power)
{
	for (uint64_t seed = 0; seed < 6; seed++) {
		blx_client *none = NULL;

		begin(VIRTUAL, 3, seed);
		OK(put(client, "/a"));
		OK(blx_testcluster_power_off(cluster, ALL, &error));
		cr_assert(blx_testcluster_client(cluster, 1, NULL, &none, &error) < 0);
		OK(blx_testcluster_restart(cluster, ALL, &error));
		OK(blx_ready_wait(client, 30000, &error));
		OK(get(client, "/a"));
		rig_end();
	}
}

Test(testcluster, a_handle_moves_on_when_its_member_is_killed)
{
	for (uint32_t flags = REAL; flags <= VIRTUAL; flags++) {
		blx_client *none = NULL;

		begin(flags, 3, 0);
		OK(blx_testcluster_kill(cluster, 1, &error));
		cr_assert_eq(blx_testcluster_client(cluster, 1, NULL, &none, &error), BLX_ECONNECT);
		(void)rig_leader();
		OK(put(client, "/a"));
		OK(blx_testcluster_restart(cluster, 1, &error));
		OK(get(rig_open(1), "/a"));
		rig_end();
	}
}

Test(testcluster, a_member_stops_at_an_error_of_its_disk_and_restarts, .fini = rig_end)
{
	begin(VIRTUAL, 1, 0);
	OK(put(client, "/a"));

	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_WRITE_ERROR, &error));
	cr_assert(put(client, "/b") < 0);
	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_READ_ERROR, &error));
	cr_assert_eq(blx_testcluster_restart(cluster, 1, &error), BLX_EIO);

	OK(blx_testcluster_restart(cluster, 1, &error));
	OK(get(client, "/a"));
}

Test(testcluster, a_full_disk_refuses_writes_until_it_is_healthy, .fini = rig_end)
{
	static char large[200 * 1024];
	int rv = 0;

	begin(VIRTUAL, 1, 0);
	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_FULL, &error));
	for (int i = 0; i < 10 && rv == 0; i++) {
		rv = blx_put(client, "/large", large, sizeof large, NULL, NULL, &error);
	}
	cr_assert(rv < 0);

	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_HEALTHY, &error));
	OK(blx_testcluster_sleep(cluster, 5000, &error)); /* until the member notices the space */
	OK(blx_put(client, "/large", large, sizeof large, NULL, NULL, &error));
}

/* ---- the public functions on its handles ---- */

Test(testcluster, watches_sql_and_the_cache_work_in_both_times)
{
	for (uint32_t flags = REAL; flags <= VIRTUAL; flags++) {
		blx_event event = BLX_EVENT_INIT;
		blx_watch *watch = NULL;
		blx_cache *cache = NULL;
		blx_value *value = NULL;
		blx_sql *sql = NULL;

		begin(flags, 3, 0);
		OK(blx_watch_open(rig_open(2), "/a", NULL, &watch, &error));
		OK(blx_cache_open(client, "/a", NULL, &cache, &error));
		cr_assert_eq(blx_watch_next(watch, 10, &event, &error), BLX_ETIMEOUT);
		OK(put(client, "/a"));
		OK(blx_watch_next(watch, BLX_FOREVER, &event, &error));
		cr_assert_eq(event.revision, blx_client_written(client));
		OK(blx_barrier(client, NULL, &error));
		OK(blx_cache_get(cache, "/a", &value, &error));
		OK(blx_sql_query(client, "SELECT 1", NULL, &sql, &error));
		OK(blx_leader_transfer(client, NULL, 0, &error));
		blx_sql_free(sql);
		blx_value_free(value);
		blx_cache_free(cache);
		blx_watch_free(watch);
		rig_end();
	}
}

Test(testcluster, a_lock_is_renewed_in_virtual_time_and_lost_without_a_quorum, .fini = rig_end)
{
	blx_lease_opts opts = BLX_LEASE_OPTS_INIT;
	blx_lock *second = NULL;
	blx_lock *lock = NULL;

	begin(VIRTUAL, 3, 0);
	opts.ttl_ms = 1000;
	opts.timeout_ms = 10000;
	OK(blx_lock_acquire(client, "l", &opts, &lock, &error));

	cr_assert_eq(blx_lock_acquire(rig_open(2), "l", &opts, &second, &error), BLX_ETIMEOUT);
	cr_assert(rig_now_ms() >= 9900 && blx_lock_left_ms(lock) > 0);

	OK(blx_testcluster_cut(cluster, 1, ALL, &error));
	OK(blx_lock_acquire(rig_open(2), "l", &opts, &second, &error));
	cr_assert_eq(blx_lock_left_ms(lock), 0);
	blx_lock_free(second);
	blx_lock_free(lock);
}

struct call {
	blx_lease *lease;
	int blocking_code;
	int fault_code;
	_Atomic int code;
};

static int put_twice(blx_client *through, void *data, blx_error *why)
{
	int rv = blx_put(through, "/a", "v", 1, NULL, NULL, why);

	return rv != 0 ? rv : blx_put_if_absent(through, "/a", "v", 1, NULL, NULL, why);
}

static void on_called(int code, const blx_error *why, void *data)
{
	struct call *call = data;

	call->blocking_code = blx_put(client, "/b", "v", 1, NULL, NULL, NULL);
	call->fault_code = blx_testcluster_heal(cluster, NULL);
	blx_lease_free(call->lease);
	call->code = code;
}

Test(testcluster, async_functions_may_block_and_callbacks_may_not)
{
	for (uint32_t flags = REAL; flags <= VIRTUAL; flags++) {
		struct call call = {.code = 0};

		begin(flags, 3, 0);
		OK(blx_lease_hold(client, NULL, &call.lease, &error));
		OK(blx_async(client, put_twice, on_called, &call, NULL, &error));
		while (call.code == 0) {
			OK(blx_testcluster_sleep(cluster, 1, &error));
		}
		cr_assert_eq(call.code, BLX_EEXIST);
		cr_assert_eq(call.blocking_code, BLX_EINVAL);
		cr_assert_eq(call.fault_code, BLX_EINVAL);
		rig_end();
	}
}

static void *write_some(void *data)
{
	blx_client *own = NULL;
	int *rv = data;

	*rv = blx_testcluster_client(cluster, ALL, NULL, &own, NULL);
	for (int i = 0; i < 10 && *rv == 0; i++) {
		*rv = blx_put(i % 2 == 0 ? own : client, "/a", "v", 1, NULL, NULL, NULL);
	}
	blx_client_free(own);
	return NULL;
}

static void *write_to_own_cluster(void *data)
{
	blx_testcluster_opts opts = BLX_TESTCLUSTER_OPTS_INIT;
	blx_testcluster *own = NULL;
	blx_client *handle = NULL;
	int *rv = data;

	opts.flags = VIRTUAL;
	*rv = blx_testcluster_create(&opts, &own, NULL);
	*rv = *rv != 0 ? *rv : blx_testcluster_client(own, ALL, NULL, &handle, NULL);
	*rv = *rv != 0 ? *rv : blx_put(handle, "/a", "v", 1, NULL, NULL, NULL);
	blx_testcluster_free(own);
	return NULL;
}

Test(testcluster, threads_share_a_cluster_in_real_time_or_have_their_own, .fini = rig_end)
{
	blx_value *value = NULL;
	pthread_t threads[4];
	int codes[4];

	begin(REAL, 3, 0);
	for (int i = 0; i < 4; i++) {
		cr_assert_eq(pthread_create(&threads[i], NULL,
				     i < 2 ? write_some : write_to_own_cluster, &codes[i]),
			0);
	}
	for (int i = 0; i < 4; i++) {
		cr_assert_eq(pthread_join(threads[i], NULL), 0);
		cr_assert_eq(codes[i], 0);
	}
	OK(blx_get_consistent(client, "/a", NULL, &value, NULL, &error));
	cr_assert_eq(blx_value_version(value), 20);
	blx_value_free(value);
}
