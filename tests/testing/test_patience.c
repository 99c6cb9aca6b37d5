/* SPDX-License-Identifier: Apache-2.0 */
/* What waits without a limit outlasts an outage, and a wait with a limit lasts until that. */
#include "rig.h"

#include <stdbool.h>
#include <string.h>

#define ALL     BLX_TESTCLUSTER_ALL
#define RUNNING 1
#define WAITERS 3

/* Longer than a request and a lease, and than a session. */
#define MINUTE_MS  60000
#define SESSION_MS (70 * MINUTE_MS)

enum outage { NO_QUORUM, ALL_KILLED, ALL_FROZEN, ALL_POWERED_OFF, OUTAGES };

struct waiter {
	blx_lease_opts opts;
	int code;
	blx_error error;
};

static struct waiter waiters[WAITERS];
static char order[WAITERS + 1]; /* a digit for each grant */
static blx_client *client;
static blx_lock *holder;

static void outage_begin(enum outage outage, uint32_t ms)
{
	for (uint32_t member = 1; member <= 3; member++) {
		if (outage == NO_QUORUM) {
			OK(blx_testcluster_cut(cluster, member, ALL, &error));
		} else if (outage == ALL_KILLED) {
			OK(blx_testcluster_kill(cluster, member, &error));
		} else if (outage == ALL_FROZEN) {
			OK(blx_testcluster_pause(cluster, member, ms, &error));
		} else {
			OK(blx_testcluster_power_off(cluster, member, &error));
		}
	}
}

static void outage_end(enum outage outage)
{
	OK(blx_testcluster_heal(cluster, &error));
	if (outage == ALL_KILLED || outage == ALL_POWERED_OFF) {
		OK(blx_testcluster_restart(cluster, ALL, &error));
	}
}

static void outage_pass(enum outage outage, uint32_t ms)
{
	outage_begin(outage, ms);
	rig_sleep(ms);
	outage_end(outage);
}

static void on_ended(int code, const blx_error *why, void *data)
{
	((struct waiter *)data)->code = code;
	((struct waiter *)data)->error = *why;
}

static void waiter_start(unsigned i, blx_client *own, blx_async_fn fn)
{
	waiters[i].code = RUNNING;
	OK(blx_async(own, fn, on_ended, &waiters[i], NULL, &error));
	rig_sleep(100);
}

static int waiter_await(unsigned i)
{
	for (unsigned ms = 0; waiters[i].code == RUNNING; ms += 100) {
		cr_assert_lt(ms, MINUTE_MS, "waiter %u", i);
		rig_sleep(100);
	}
	return waiters[i].code;
}

/* ---- locks ---- */

static int lock_and_write(blx_client *own, void *data, blx_error *why)
{
	struct waiter *waiter = data;
	blx_lock *lock = NULL;
	blx_txn *txn = NULL;
	int rv = blx_elect(own, "e", "v", 1, &waiter->opts, &lock, why);

	if (rv == 0) {
		cr_assert_gt(blx_lock_left_ms(lock), BLX_LEASE_TTL_DEFAULT_MS / 3);
		order[strlen(order)] = (char)('0' + (waiter - waiters));
		cr_assert_eq(blx_txn_create(&txn), 0);
		(void)blx_txn_if_held(txn, lock);
		(void)blx_txn_put(txn, "/k", "v", 1);
		rv = blx_txn_commit(own, txn, NULL, NULL, why);
	}
	blx_txn_free(txn);
	blx_lock_free(lock);
	return rv;
}

static void begin(void)
{
	rig_begin(3, rig_first_seed());
	rig_sleep(2000); /* the leader writes the cluster version */
	client = rig_open(ALL);
	memset(order, 0, sizeof order);
	holder = NULL;
}

static void end(void)
{
	blx_lock_free(holder);
	rig_end();
}

/* The first waiter knows only one member. */
static void contend(uint32_t flags, uint32_t timeout_ms)
{
	for (unsigned i = 0; i < WAITERS; i++) {
		waiters[i].opts = (blx_lease_opts){
			.size = sizeof(blx_lease_opts), .timeout_ms = timeout_ms, .flags = flags};
		waiter_start(i, rig_open(i == 0 ? 1 : ALL), lock_and_write);
	}
}

static void assert_all_win(void)
{
	for (unsigned i = 0; i < WAITERS; i++) {
		cr_assert_eq(waiter_await(i), 0, "%s", waiters[i].error.message);
	}
}

static void wait_through(enum outage outage, uint32_t flags, uint32_t ms)
{
	begin();
	OK(blx_elect(client, "e", "v", 1, NULL, &holder, &error));
	contend(flags, BLX_FOREVER);
	outage_pass(outage, ms);
	assert_all_win();
	cr_assert(flags == 0 || strcmp(order, "012") == 0, "outage %d: %s", outage, order);
	end();
}

Test(patience, waiters_outlast_their_time_to_live_and_fair_ones_keep_their_order)
{
	for (enum outage outage = 0; outage < OUTAGES; outage++) {
		wait_through(outage, 0, MINUTE_MS);
		wait_through(outage, BLX_LOCK_FAIR, MINUTE_MS);
	}
}

Test(patience, waiters_outlast_their_sessions)
{
	wait_through(ALL_POWERED_OFF, 0, SESSION_MS);
}

Test(patience, a_waiter_whose_lease_has_expired_behind_its_member_begins_again, .init = begin,
	.fini = end)
{
	client = rig_open(2);
	OK(blx_elect(client, "e", "v", 1, NULL, &holder, &error));
	contend(BLX_LOCK_FAIR, BLX_FOREVER);
	OK(blx_testcluster_cut(cluster, 1, ALL, &error));
	rig_sleep(MINUTE_MS);
	OK(blx_testcluster_heal(cluster, &error));
	rig_sleep(5000);
	blx_lock_free(holder);
	holder = NULL;
	assert_all_win();
	cr_assert_str_eq(order, "120");
}

Test(patience, only_a_wait_without_a_limit_begins_in_an_outage, .init = begin, .fini = end)
{
	blx_lease_opts opts = {.size = sizeof opts, .timeout_ms = MINUTE_MS};

	outage_begin(NO_QUORUM, 0);
	rig_sleep(2000);
	cr_assert_eq(blx_lock_acquire(client, "l", &opts, &holder, &error), BLX_ENOQUORUM);
	contend(0, BLX_FOREVER);
	rig_sleep(MINUTE_MS);
	outage_end(NO_QUORUM);
	assert_all_win();
}

Test(patience, a_wait_with_a_limit_ends_at_that_limit, .init = begin, .fini = end)
{
	OK(blx_elect(client, "e", "v", 1, NULL, &holder, &error));
	contend(BLX_LOCK_FAIR, MINUTE_MS);
	outage_begin(NO_QUORUM, 0);
	rig_sleep(MINUTE_MS - 1000);
	for (unsigned i = 0; i < WAITERS; i++) {
		cr_assert_eq(waiters[i].code, RUNNING, "%s", waiters[i].error.message);
	}
	rig_sleep(2000);
	for (unsigned i = 0; i < WAITERS; i++) {
		cr_assert_eq(waiters[i].code, BLX_ETIMEOUT, "%s", waiters[i].error.message);
	}
}

/* ---- other waits ---- */

static int await_job(blx_client *own, void *data, blx_error *why)
{
	return blx_job_wait(own, "j", 0, BLX_FOREVER, why);
}

/* No node can run the job, so only its stop ends the run. */
Test(patience, the_wait_for_a_job_outlasts_an_outage)
{
	for (enum outage outage = 0; outage < OUTAGES; outage++) {
		begin();
		OK(blx_job_define(client, "j", "{\"command\":[\"/bin/true\"]}", 0, NULL, &error));
		OK(blx_job_run(client, "j", 0, NULL, &error));
		waiter_start(0, rig_open(1), await_job);
		outage_pass(outage, 11 * MINUTE_MS); /* a member ends any request after ten */
		OK(blx_ready_wait(client, MINUTE_MS, &error));
		cr_assert_eq(waiters[0].code, RUNNING, "%s", waiters[0].error.message);
		OK(blx_job_stop(client, "j", 0, &error));
		cr_assert_eq(waiter_await(0), BLX_EFAILED, "%s", waiters[0].error.message);
		end();
	}
}

static int on_event(const blx_event *event, void *data)
{
	cr_assert_eq(event->kind, BLX_EVENT_PUT);
	return BLX_TRIGGER_LAST;
}

static int consume(blx_client *own, void *data, blx_error *why)
{
	return blx_trigger_run(own, "t", "/k", NULL, on_event, NULL, why);
}

Test(patience, a_watch_and_a_trigger_outlast_an_outage)
{
	for (enum outage outage = 0; outage < OUTAGES; outage++) {
		blx_event event = BLX_EVENT_INIT;
		blx_watch *watch = NULL;

		begin();
		waiter_start(0, rig_open(1), consume);
		OK(blx_watch_open(rig_open(1), "/k", NULL, &watch, &error));
		outage_pass(outage, outage == ALL_POWERED_OFF ? SESSION_MS : 5 * MINUTE_MS);
		OK(blx_ready_wait(client, MINUTE_MS, &error));
		OK(rig_put(client, "/k", "v"));
		OK(blx_watch_next(watch, MINUTE_MS, &event, &error));
		cr_assert_eq(event.kind, BLX_EVENT_PUT);
		cr_assert_eq(waiter_await(0), 0, "%s", waiters[0].error.message);
		blx_watch_free(watch);
		end();
	}
}
