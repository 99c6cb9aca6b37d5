/* SPDX-License-Identifier: Apache-2.0 */
/* What clients see while members stop gracefully, fail or leave. */
#include "rig.h"

#include <stdbool.h>
#include <string.h>

#define ALL     BLX_TESTCLUSTER_ALL
#define WORKERS (sizeof calls / sizeof calls[0])

/* Repeats one kind of call on a thread of blx_async(). */
struct worker {
	int (*call)(blx_client *client, struct worker *worker, blx_error *why);
	unsigned count;
	uint64_t lease;
	bool has_ended;
	blx_error end;
};

static bool is_over;

static int call_put(blx_client *client, struct worker *worker, blx_error *why)
{
	(void)worker;
	return blx_put(client, "/a/put", "v", 1, NULL, NULL, why);
}

/* The guards fail if a transaction is lost or applied twice. */
static int call_txn(blx_client *client, struct worker *worker, blx_error *why)
{
	static const char *const paths[] = {"/a/t1", "/a/t2", "/a/t3", "/a/t4"};
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	for (size_t i = 0; rv == 0 && i < 4; i++) {
		rv = worker->count == 0 ? blx_txn_if_absent(txn, paths[i])
					: blx_txn_if_version(txn, paths[i], worker->count);
	}
	for (size_t i = 0; rv == 0 && i < 4; i++) {
		rv = blx_txn_put(txn, paths[i], "v", 1);
	}
	rv = rv != 0 ? rv : blx_txn_commit(client, txn, NULL, NULL, why);
	blx_txn_free(txn);
	return rv;
}

static int call_get(blx_client *client, struct worker *worker, blx_error *why)
{
	blx_value *value = NULL;
	int rv = blx_get_consistent(client, "/a/put", NULL, &value, NULL, why);

	(void)worker;
	blx_value_free(value);
	return rv;
}

static int call_list(blx_client *client, struct worker *worker, blx_error *why)
{
	blx_list_opts opts = {.size = sizeof opts,
		.consistency = worker->count % 2 == 0 ? BLX_READ_LINEARIZABLE : BLX_READ_LOCAL};
	blx_list *list = NULL;
	int rv = blx_list_children(client, "/a", &opts, &list, why);

	blx_list_free(list);
	return rv;
}

static int call_renew(blx_client *client, struct worker *worker, blx_error *why)
{
	return worker->lease == 0 ? blx_lease_grant(client, 60000, "test", 0, &worker->lease, why)
				  : blx_lease_renew(client, worker->lease, 0, why);
}

static int call_elect(blx_client *client, struct worker *worker, blx_error *why)
{
	blx_lock *lock = NULL;
	int rv = blx_elect(client, "e", "v", 1, NULL, &lock, why);

	(void)worker;
	blx_lock_free(lock);
	return rv;
}

static int call_health(blx_client *client, struct worker *worker, blx_error *why)
{
	char *text = NULL;
	int rv = blx_health_get(client, 0, &text, why);

	(void)worker;
	blx_free(text);
	return rv;
}

static int call_watch(blx_client *client, struct worker *worker, blx_error *why)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	int rv = blx_watch_open(client, "/a/**", NULL, &watch, why);

	(void)worker;
	rv = rv != 0 ? rv : blx_put(client, "/a/watched", "v", 1, NULL, NULL, why);
	rv = rv != 0 ? rv : blx_watch_next(watch, 5000, &event, why);
	blx_watch_free(watch);
	return rv;
}

static int on_change(const blx_event *event, void *data)
{
	struct worker *worker = data;

	(void)event;
	worker->count++;
	return is_over ? BLX_TRIGGER_LAST : BLX_TRIGGER_ACK;
}

static int call_trigger(blx_client *client, struct worker *worker, blx_error *why)
{
	blx_trigger_opts opts = {.size = sizeof opts, .idle_ms = 1000};

	return blx_trigger_run(client, "t", "/a/put", &opts, on_change, worker, why);
}

static int (*const calls[])(blx_client *, struct worker *, blx_error *) = {call_put, call_txn,
	call_get, call_list, call_renew, call_elect, call_health, call_watch, call_trigger};

static struct worker workers[WORKERS];

static int work(blx_client *client, void *data, blx_error *why)
{
	struct worker *worker = data;
	int rv = 0;

	while (rv == 0 && !is_over) {
		rv = worker->call(client, worker, why);
		worker->count++;
	}
	return rv;
}

static void on_worked(int code, const blx_error *why, void *data)
{
	struct worker *worker = data;

	worker->end = *why;
	worker->end.code = code;
	worker->has_ended = true;
}

static void workers_begin(blx_client *client)
{
	is_over = false;
	OK(rig_put(client, "/a/put", "v"));
	for (size_t i = 0; i < WORKERS; i++) {
		workers[i] = (struct worker){.call = calls[i]};
		OK(blx_async(client, work, on_worked, &workers[i], NULL, &error));
	}
	rig_sleep(10); /* until each worker has a call in flight */
}

static void workers_end(void)
{
	is_over = true;
	for (size_t i = 0; i < WORKERS; i++) {
		while (!workers[i].has_ended) {
			rig_sleep(10); /* between two polls */
		}
		cr_assert_eq(workers[i].end.code, 0, "call %zu: %s: %s", i,
			blx_err_name(workers[i].end.code), workers[i].end.message);
		cr_assert_gt(workers[i].count, 0);
	}
}

static void stop_under_load(blx_client *client, uint32_t member)
{
	workers_begin(client);
	OK(blx_testcluster_stop(cluster, member, &error));
	workers_end();
}

static void clear(blx_client *client)
{
	static const char *const paths[] = {"/a/t1", "/a/t2", "/a/t3", "/a/t4"};

	for (size_t i = 0; i < 4; i++) {
		OK(blx_delete(client, paths[i], NULL, NULL, &error));
	}
}

Test(stop, a_stopped_member_is_down_and_another_leads_without_an_election_timeout)
{
	blx_client *client = NULL;
	uint64_t began_ms;
	uint32_t old;

	rig_begin(3, 1);
	old = rig_leader();
	began_ms = rig_now_ms();
	OK(blx_testcluster_stop(cluster, old, &error));
	cr_assert_neq(rig_leader(), old);
	cr_assert_lt(rig_now_ms() - began_ms, RIG_ELECTION_MS);
	cr_assert_eq(blx_testcluster_client(cluster, old, NULL, &client, &error), BLX_ECONNECT);
	OK(blx_testcluster_stop(cluster, old, &error));
	cr_assert_eq(blx_testcluster_stop(cluster, 4, &error), BLX_EINVAL);
	OK(blx_testcluster_restart(cluster, old, &error));
	OK(rig_put(rig_open(old), "/k", "v"));
	rig_end();
}

Test(stop, no_call_at_another_member_notices_the_stop_of_the_leader)
{
	for (uint64_t seed = 1; seed <= 4; seed++) {
		uint32_t leader;

		rig_begin(3, seed);
		leader = rig_leader();
		stop_under_load(rig_open((leader + (uint32_t)seed % 2) % 3 + 1), leader);
		rig_end();
	}
}

Test(stop, no_call_over_shards_notices_a_rolling_restart_of_the_other_members)
{
	blx_client *client;

	rig_begin(5, 1);
	client = rig_open(1);
	rig_shard(client, 3, 6);
	for (uint32_t member = 2; member <= 5; member++) {
		stop_under_load(client, member);
		OK(blx_testcluster_restart(cluster, member, &error));
		OK(blx_ready_wait(rig_open(member), 0, &error));
		OK(blx_shard_wait(client, 60000, &error));
		clear(client);
	}
	rig_end();
}

Test(stop, a_handle_with_several_members_moves_on_when_its_own_stops)
{
	for (uint64_t seed = 1; seed <= 2; seed++) {
		blx_client *client;

		rig_begin(3, seed);
		client = rig_open(ALL);
		OK(blx_leader_transfer(client, seed == 1 ? "n1" : "n2", 0, &error));
		stop_under_load(client, 1);
		rig_end();
	}
}

Test(stop, no_call_at_another_member_notices_that_the_disk_of_the_leader_fails)
{
	uint32_t leader;

	rig_begin(3, 1);
	leader = rig_leader();
	workers_begin(rig_open(leader % 3 + 1));
	OK(blx_testcluster_disk_fault(cluster, leader, BLX_DISK_WRITE_ERROR, &error));
	rig_sleep(20); /* until a write has met the fault */
	workers_end();
	cr_assert_neq(rig_leader(), leader);
	rig_end();
}

Test(stop, a_handle_with_several_members_moves_on_when_its_own_fails)
{
	rig_begin(3, 1);
	workers_begin(rig_open(ALL));
	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_WRITE_ERROR, &error));
	rig_sleep(20); /* until a write has met the fault */
	workers_end();
	rig_end();
}

static int ping_until_refused(blx_client *client, void *data, blx_error *why)
{
	int rv = 0;

	(void)data;
	while (rv == 0) {
		void *answer = NULL;
		size_t len;

		rv = blx_call(client, "n2", "ping", "x", 1, NULL, &answer, &len, why);
		blx_free(answer);
	}
	return rv;
}

Test(stop, a_call_of_the_stopping_member_fails_like_one_of_a_lost_member)
{
	for (uint32_t through = 1; through <= 2; through++) {
		struct worker worker = {.has_ended = false};

		rig_begin(3, 1);
		OK(blx_leader_transfer(rig_open(1), "n2", 0, &error));
		OK(blx_async(
			rig_open(through), ping_until_refused, on_worked, &worker, NULL, &error));
		rig_sleep(5); /* until a ping is in flight */
		OK(blx_testcluster_stop(cluster, 2, &error));
		while (!worker.has_ended) {
			rig_sleep(10); /* between two polls */
		}
		cr_assert_eq(worker.end.code, BLX_ECONNECT, "%s", worker.end.message);
		rig_end();
	}
}
