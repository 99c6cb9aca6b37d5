/* SPDX-License-Identifier: Apache-2.0 */
/* A client with the credentials of two paired clusters. */
#include "client/handle/client.h"
#include "pair_rig.h"

#include <pthread.h>
#include <stdatomic.h>

Test(pair, a_client_of_both_moves_to_the_promoted_one_for_good, .init = pair_begin,
	.fini = pair_end)
{
	blx_lease_opts lease_opts = BLX_LEASE_OPTS_INIT;
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;
	blx_lock *lock;

	enroll(&a, files[0]);
	enroll(&b, files[1]);
	pair_b_with_a();
	OK(&a, open_guest(files[1], files[0]));
	OK(&a, put("/first"));
	lease_opts.ttl_ms = ONE_LONG_MS;
	OK(&a, blx_lock_acquire(guest, "l", &lease_opts, &lock, &a.error));
	OK(&a, blx_watch_open(guest, "/second", NULL, &watch, &a.error));

	OK(&b, blx_delete(b.client, with_id("/:pairs/", &a), NULL, NULL, &b.error)); /* no fence */
	OK(&b, blx_region_promote(b.client, BLX_REGION_FORCE, ONE_LONG_MS, &b.error));
	OK(&a, blx_watch_next(watch, ONE_LONG_MS, &event, &a.error));
	cr_assert_eq(event.kind, BLX_EVENT_COMPACTED);
	cr_assert_eq(blx_lock_left_ms(lock), 0);
	OK(&a, put("/second"));
	cr_assert(has_value(&b, "/second") && !has_value(&a, "/second"));
	blx_watch_free(watch);
	blx_lock_free(lock);

	one_stop(&b);
	cr_assert(has_status(&a, "writable"));
	cr_assert_eq(open_guest(files[0], files[1]), BLX_ECONNECT);
	start(&b);
	OK(&a, open_guest(files[0], files[1]));
	OK(&a, put("/third"));
	cr_assert(has_value(&b, "/third"));
}

/* These return 0 if the handle finds the value at the path. */
static int find_by_get(const char *path, uint32_t timeout_ms)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	int rv;

	opts.timeout_ms = timeout_ms;
	rv = blx_get_consistent(guest, path, &opts, &value, NULL, &a.error);
	blx_value_free(value);
	return rv;
}

static int find_by_barrier(const char *path, uint32_t timeout_ms)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	int rv;

	opts.timeout_ms = timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_barrier(guest, &opts, &a.error);
	rv = rv != 0 ? rv : blx_get(guest, path, NULL, &value, NULL, &a.error);
	blx_value_free(value);
	return rv;
}

static int find_by_guard(const char *path, uint32_t timeout_ms)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn *txn = NULL;
	int rv;

	opts.timeout_ms = timeout_ms;
	cr_assert(blx_txn_create(&txn) == 0 && blx_txn_if_value(txn, path, "x", 1) == 0 &&
		  blx_txn_get(txn, path) == 0);
	rv = blx_txn_commit(guest, txn, &opts, NULL, &a.error);
	blx_txn_free(txn);
	return rv;
}

Test(pair, a_client_of_both_reads_nothing_stale_after_a_switchover, .init = pair_begin,
	.fini = pair_end)
{
	int (*const finds[])(const char *, uint32_t) = {
		find_by_get, find_by_barrier, find_by_guard};
	static const char *const paths[] = {"/get", "/barrier", "/guard"};
	static const char *const marks[] = {"/0", "/1", "/2"};
	struct one *primary = &a;
	unsigned i;

	enroll(&a, files[0]);
	enroll(&b, files[1]);
	pair_b_with_a();
	for (i = 0; i < 3; i++) {
		struct one *old = primary;

		OK(&a, open_guest(files[0], files[1]));
		primary = old == &a ? &b : &a;
		promote(primary, 0);
		one_put(primary, paths[i], "x");
		OK(&a, finds[i](paths[i], ONE_LONG_MS));
		OK(old, try_follow(old, with_id("cluster:", primary)));
		catch_up(old, primary, marks[i]);
	}

	OK(primary, blx_region_demote(primary->client, ONE_LONG_MS, &primary->error));
	cr_assert_eq(find_by_get("/get", 400), BLX_ETIMEOUT);
}

/* Keeps the loop of a member from working, as if its host had stopped. */
static pthread_mutex_t stall = PTHREAD_MUTEX_INITIALIZER;
static atomic_bool is_stalled;

static void on_stall(const struct blx__response *response, void *data)
{
	(void)response;
	(void)data;
	atomic_store(&is_stalled, true);
	(void)pthread_mutex_lock(&stall);
	(void)pthread_mutex_unlock(&stall);
}

Test(pair, a_write_that_was_sent_is_not_repeated_in_the_other_cluster, .init = pair_begin,
	.fini = pair_end)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	int rv;

	enroll(&a, files[0]);
	enroll(&b, files[1]);
	pair_b_with_a();
	OK(&a, open_guest(files[0], files[1]));
	(void)pthread_mutex_lock(&stall);
	OK(&a, blx__client_start(a.client, &(struct blx__ask){.op = BLX__OP_STATUS}, on_stall, NULL,
		       &a.error));
	while (!atomic_load(&is_stalled)) {
	}

	OK(&b, blx_region_promote(b.client, BLX_REGION_FORCE, ONE_LONG_MS, &b.error));
	opts.timeout_ms = ONE_LONG_MS;
	rv = blx_put(guest, "/sent", "x", 1, &opts, NULL, &a.error);
	(void)pthread_mutex_unlock(&stall);

	/* The handle may have moved before it got the write. */
	cr_assert_eq(has_value(&b, "/sent"), rv == 0);
	cr_assert(rv == 0 || (rv == BLX_ECLUSTER && a.error.outcome == BLX_OUTCOME_UNKNOWN));
}
