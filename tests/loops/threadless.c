/* SPDX-License-Identifier: Apache-2.0 */
/* What a member without threads does in slices, what it refuses, and what that costs. */
#include "cases.h"
#include "host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PENDING      1
#define KEYS_PER_TXN 100
#define MS           1e6

static struct host host;

/* What the members have logged. */
static int snapshots;
static int refused_names;

static void on_log(int level, const char *component, const char *message, void *data)
{
	snapshots += strstr(message, "snapshot at index") != NULL;
	refused_names += level == BLX_LOG_ERROR && strstr(message, "numeric address") != NULL;
}

/* ---- five members ------------------------------------------------------------------ */

static void fill(int leader, unsigned keys)
{
	static const char value[100] = "";

	for (unsigned key = 0; key < keys;) {
		blx_txn *txn = NULL;
		char path[32];

		CHECK(blx_txn_create(&txn) == 0);
		do {
			(void)snprintf(path, sizeof path, "/keys/%08u", key);
			CHECK(blx_txn_put(txn, path, value, sizeof value) == 0);
		} while (++key % KEYS_PER_TXN != 0);
		host_commit(&host, leader, txn);
		blx_txn_free(txn);
	}
}

/* In one piece, each snapshot would take its member's share of the whole time. */
static void snapshots_run_in_slices(int leader, int running)
{
	uint64_t cpu_ns = host_cpu_ns();

	CHECK(snapshots == 0);
	host.longest_cpu_ns = host.longest_ns = 0;
	while (snapshots < running) {
		if (host_state(&host, leader).applied_index <= host.opts.snapshot_entries + 1) {
			host_put(&host, leader, "/more");
		} else {
			host_turn(&host);
		}
	}
	cpu_ns = host_cpu_ns() - cpu_ns;
	printf("%d snapshots: %.0f ms of CPU; the longest turn: %.1f ms of CPU, %.1f ms\n", running,
		(double)cpu_ns / MS, (double)host.longest_cpu_ns / MS,
		(double)host.longest_ns / MS);
	CHECK(host.longest_cpu_ns < cpu_ns / (unsigned)running / 2);
}

static void on_sql(int code, const blx_error *error, blx_sql *sql, void *data)
{
	host_error = *error;
	*(int64_t *)data = code == 0 && blx_sql_next(sql) > 0 ? blx_sql_integer(sql, 0) : code;
	blx_sql_free(sql);
}

static void sql_begin(int i, const char *sql, int64_t *result, blx_op **ret_op)
{
	blx_sql_opts opts = BLX_SQL_OPTS_INIT;

	opts.timeout_ms = HOST_LONG_MS;
	*result = PENDING;
	CHECK(blx_sql_query_async(blx_node_client(host.nodes[i]), sql, &opts, on_sql, result,
		      ret_op, &host_error) == 0);
}

static int64_t sql_wait(const int64_t *result)
{
	while (*result == PENDING) {
		host_turn(&host);
	}
	return *result;
}

static const char endless[] =
	"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n";

static void writes_pass_an_endless_statement(int leader)
{
	blx_op *op = NULL;
	int64_t result;

	sql_begin(leader, endless, &result, &op);
	for (int i = 0; i < 10; i++) {
		host_put(&host, leader, "/more");
	}
	CHECK(result == PENDING);
	blx_op_cancel(op);
	blx_op_free(op);
	CHECK(sql_wait(&result) == BLX_ECANCELED);
}

static void a_late_member_gets_all_keys(int leader, int late, unsigned keys)
{
	int64_t result;

	host_start(&host, late);
	while (host_state(&host, late).revision < host_state(&host, leader).revision) {
		host_turn(&host);
	}
	sql_begin(late, "SELECT count(*) FROM kv WHERE path LIKE '/keys/%'", &result, NULL);
	CHECK(sql_wait(&result) == keys);
}

/* The blocking stop runs the loop itself, and with it the slices. */
static void a_blocking_stop_ends_a_paused_statement(int i)
{
	int64_t result;

	sql_begin(i, endless, &result, NULL);
	host_turn(&host);
	CHECK(blx_node_stop(host.nodes[i], HOST_LONG_MS, &host_error) == 0);
	CHECK(result == BLX_ECANCELED);
	blx_node_free(host.nodes[i]);
	host.nodes[i] = NULL;
}

/* A leader that has just stopped has all entries, but must not be chosen. */
static void a_leader_hands_over_to_a_voter_that_runs(void)
{
	uint64_t since_ns = host_now_ns();

	host_stop(&host, host_leader(&host));
	host_stop(&host, host_leader(&host));
	CHECK(host_now_ns() - since_ns <
		HOST_LONG_MS / 3 * MS); /* it would try for half the time */
}

/* BLX_KEYS sets the size of the store, in multiples of 100. */
void case_five(const char *dir)
{
	unsigned keys = host_setting("BLX_KEYS", 40000);
	int late = 4;
	uint64_t term;
	int leader;

	blx_log_set(BLX_LOG_INFO, on_log, NULL);
	host_found(&host, dir, 5, "127.0.0.1");
	host.opts.election_timeout_ms = 500;
	host.opts.snapshot_entries = keys / KEYS_PER_TXN + 20;
	host.opts.log_bytes = UINT64_C(1) << 30; /* only the number of entries causes a snapshot */
	host.opts.segment_bytes = 1 << 20;
	for (int i = 0; i < late; i++) {
		host_start(&host, i);
	}
	fill(host_leader(&host), keys);
	leader = host_leader(&host);
	term = host_state(&host, leader).term;
	snapshots_run_in_slices(leader, late);
	writes_pass_an_endless_statement(leader);
	CHECK(host_state(&host, leader).is_leader && host_state(&host, leader).term == term);
	a_late_member_gets_all_keys(leader, late, keys);
	a_blocking_stop_ends_a_paused_statement(late);
	a_leader_hands_over_to_a_voter_that_runs();
	host_stop_all(&host);
	printf("a free: %.1f ms of CPU\n", (double)host.free_cpu_ns / MS);
}

/* ---- refusals ---------------------------------------------------------------------- */

static int never_run(blx_client *client, void *data, blx_error *error)
{
	abort();
}

static void never_called(int code, const blx_error *error, void *data)
{
	abort();
}

static bool names_the_flag(int code)
{
	return code == BLX_EINVAL && strstr(host_error.message, "BLX_NODE_NO_THREADS") != NULL;
}

void case_refusals(const char *dir)
{
	blx_lease_opts with_thread = {.size = sizeof with_thread, .on_lost = free};
	blx_lease *lease = NULL;
	blx_node *node = NULL;
	blx_client *client;

	blx_log_set(BLX_LOG_INFO, on_log, NULL);
	host_found(&host, dir, 2, "localhost");
	host.opts.data_dir = host.dirs[0];
	host.opts.flags |= BLX_NODE_SERVICES;
	CHECK(names_the_flag(blx_node_create(&host.opts, &node, &host_error)));
	host.opts.flags = BLX_NODE_NO_THREADS;
	host.opts.election_timeout_ms = 50;
	host_start_all(&host);
	client = blx_node_client(host.nodes[0]);
	CHECK(names_the_flag(blx_async(client, never_run, never_called, NULL, NULL, &host_error)));
	CHECK(names_the_flag(blx_lease_hold(client, &with_thread, &lease, &host_error)));
	CHECK(blx_lease_hold(client, NULL, &lease, &host_error) == BLX_EINVAL);
	CHECK(strstr(host_error.message, "on_change") != NULL);
	CHECK(blx_put(client, "/a", "1", 1, NULL, NULL, &host_error) == BLX_EINVAL);
	while (refused_names == 0) {
		host_turn(&host);
	}
	host_stop_all(&host);
}

/* ---- a measurement, not a test ----------------------------------------------------- */

static int compare(const void *a, const void *b)
{
	return (*(const uint64_t *)a > *(const uint64_t *)b) -
	       (*(const uint64_t *)a < *(const uint64_t *)b);
}

static void measure(const char *name, uint32_t flags)
{
	enum { PUTS = 300 };
	uint64_t took_ns[PUTS];
	int leader;

	host.opts.flags = flags;
	host_start_all(&host);
	leader = host_leader(&host);
	host_put(&host, leader, "/a");
	host.longest_ns = 0;
	for (int i = 0; i < PUTS; i++) {
		took_ns[i] = host_now_ns();
		host_put(&host, leader, "/a");
		took_ns[i] = host_now_ns() - took_ns[i];
	}
	qsort(took_ns, PUTS, sizeof took_ns[0], compare);
	printf("%s: a put takes %.2f ms (median), %.2f ms (p99); the longest turn: %.2f ms\n", name,
		(double)took_ns[PUTS / 2] / MS, (double)took_ns[PUTS * 99 / 100] / MS,
		(double)host.longest_ns / MS);
	host_stop_all(&host);
}

/* BLX_MEMBERS sets how many members share the thread. */
void case_latency(const char *dir)
{
	unsigned count = host_setting("BLX_MEMBERS", 3);

	CHECK(count > 0 && count <= HOST_MEMBERS_MAX);
	host_found(&host, dir, (int)count, "127.0.0.1");
	measure("BLX_NODE_HOST_LOOP", BLX_NODE_HOST_LOOP);
	measure("BLX_NODE_NO_THREADS", BLX_NODE_NO_THREADS);
}
