/* SPDX-License-Identifier: Apache-2.0 */
/* A driver that reports its states, hands over, and has a deadline for its stops. */
#include "rig.h"
#include "support/scratch.h"

#include <blixard/sim.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MEMBERS 3
#define STOP_MS 1000
/* Enough for a report or a request to be committed and acted on, and less than STOP_MS. */
#define SETTLE_MS 500
/* Enough for a member that starts to register its node, and to get a host lease. */
#define READY_MS  2000
#define ALL_FLAGS (BLX_DRIVER_REPORTS | BLX_DRIVER_HANDS_OVER | BLX_DRIVER_STOP_DEADLINE)

/* What a member's driver does, and what it has seen of its last run. */
static struct host {
	bool is_manual;          /* the test reports the end */
	const blx_workload *run; /* NULL: none */
	unsigned runs;
	unsigned leases_lost;
	int start_reason;
	int stop_reason;
	char from[8];
	char to[8];
	uint32_t lease_at_stop_ms;
} hosts[MEMBERS + 1];
static unsigned long calls;
static const char *fault;
static blx_client *client;
static const blx_service_opts waits = {.size = sizeof waits, .wait = 1, .timeout_ms = 30000};

static int start(const blx_workload *run, blx_error *why, void *data)
{
	struct host *host = data;

	calls++;
	host->run = run;
	host->runs++;
	host->start_reason = run->start_reason;
	host->stop_reason = 0;
	(void)snprintf(host->from, sizeof host->from, "%s", run->from != NULL ? run->from : "");
	fault = run->data != NULL ? "a new run has data" : fault;
	blx_workload_set_data(run, strdup(run->name)); /* a leak shows a missing finish */
	return blx_workload_report(run, BLX_WORKLOAD_RUNNING, NULL, why);
}

static void stop(const blx_workload *run, void *data)
{
	struct host *host = data;

	calls++;
	host->stop_reason = run->stop_reason;
	host->lease_at_stop_ms = blx_workload_lease_ms(run);
	(void)snprintf(host->to, sizeof host->to, "%s", run->to != NULL ? run->to : "");
	if (!host->is_manual) {
		(void)blx_workload_report(run, BLX_WORKLOAD_STOPPED, NULL, NULL);
	}
}

static void lease_lost(const blx_workload *run, void *data)
{
	calls++;
	((struct host *)data)->leases_lost++;
}

static void finish(const blx_workload *run, void *data)
{
	struct host *host = data;

	calls++;
	fault = strcmp(run->data, run->name) != 0 ? "a run has the data of another" : fault;
	free(run->data);
	host->run = host->run != run ? host->run : NULL;
	host->runs--;
}

static blx_driver_opts driver_of(uint32_t member, uint32_t flags)
{
	return (blx_driver_opts){.size = sizeof(blx_driver_opts),
		.name = "rooms",
		.start = start,
		.stop = stop,
		.lease_lost = lease_lost,
		.data = &hosts[member],
		.finish = finish,
		.flags = flags};
}

static int define(blx_client *by, const char *name)
{
	blx_record *record = NULL;
	int rv = blx_record_create(BLX_RECORD_SERVICE, "{}", 2, &record, &error);

	rv = rv != 0 ? rv : blx_record_set_integer(record, "stop_timeout", STOP_MS, &error);
	rv = rv != 0 ? rv : blx_workload_define(by, name, "rooms", NULL, record, 0, &error);
	blx_record_free(record);
	return rv;
}

static void add_drivers(uint32_t flags)
{
	client = rig_open(BLX_TESTCLUSTER_ALL);
	for (uint32_t i = 1; i <= MEMBERS; i++) {
		blx_driver_opts driver = driver_of(i, flags);

		OK(blx_testcluster_add_driver(cluster, i, &driver, &error));
	}
	rig_sleep(READY_MS);
}

/* The workload "a" runs on n1. */
static void begin(uint32_t flags)
{
	blx_service_opts on_n1 = waits;

	rig_begin(MEMBERS, rig_first_seed());
	add_drivers(flags);
	on_n1.node = "n1";
	OK(define(client, "a"));
	OK(blx_service_start(client, "a", &on_n1, &error));
	cr_assert_not_null(hosts[1].run);
}

static void end(void)
{
	rig_end();
	cr_assert_null(fault, "%s", fault);
	cr_assert_eq(hosts[1].runs + hosts[2].runs + hosts[3].runs, 0, "a run has had no finish");
}

/* Returns the member other than that one which gets a run within ms. */
static uint32_t await_other(uint32_t member, uint32_t ms)
{
	for (uint64_t until_ms = rig_now_ms() + ms; rig_now_ms() <= until_ms; rig_sleep(10)) {
		for (uint32_t i = 1; i <= MEMBERS; i++) {
			if (i != member && hosts[i].run != NULL) {
				return i;
			}
		}
	}
	cr_assert_fail("no other member runs it after %u ms", ms);
	return 0;
}

static int save(blx_client *by, const blx_workload *run)
{
	blx_txn *txn = NULL;
	int rv;

	OK(blx_txn_create(&txn));
	(void)blx_txn_if_owner(txn, run);
	(void)blx_txn_put(txn, "/state", "1", 1);
	rv = blx_txn_commit(by, txn, NULL, NULL, &error);
	blx_txn_free(txn);
	return rv;
}

static void assert_start(uint32_t member, int reason, const char *from)
{
	cr_assert_not_null(hosts[member].run);
	cr_assert_eq(hosts[member].start_reason, reason, "it is %d", hosts[member].start_reason);
	cr_assert_str_eq(hosts[member].from, from);
}

static void assert_stop(uint32_t member, int reason, const char *to)
{
	cr_assert_eq(hosts[member].stop_reason, reason, "it is %d", hosts[member].stop_reason);
	cr_assert_str_eq(hosts[member].to, to);
}

Test(driver, learns_the_reason_and_the_other_node)
{
	uint32_t next;

	begin(ALL_FLAGS);
	assert_start(1, BLX_WORKLOAD_BY_REQUEST, "");
	cr_assert_str_eq(hosts[1].run->node, "n1");
	OK(blx_service_migrate(client, "a", "n2", &waits, NULL, &error));
	assert_stop(1, BLX_WORKLOAD_BY_MIGRATION, "n2");
	assert_start(2, BLX_WORKLOAD_BY_MIGRATION, "n1");

	hosts[2].is_manual = true;
	OK(blx_service_restart(client, "a", NULL, &error));
	rig_sleep(SETTLE_MS);
	assert_stop(2, BLX_WORKLOAD_BY_RESTART, "");
	hosts[2].is_manual = false;
	OK(blx_workload_report(hosts[2].run, BLX_WORKLOAD_STOPPED, NULL, &error));
	rig_sleep(SETTLE_MS);
	assert_start(2, BLX_WORKLOAD_BY_RESTART, "");

	OK(blx_testcluster_kill(cluster, 2, &error));
	assert_stop(2, BLX_WORKLOAD_BY_LEASE_LOSS, "");
	next = await_other(2, 40000);
	assert_start(next, BLX_WORKLOAD_BY_FAILOVER, "n2");
	OK(blx_service_stop(client, "a", &waits, &error));
	assert_stop(next, BLX_WORKLOAD_BY_REQUEST, "");
	end();
}

static void assert_record_says(const char *text)
{
	blx_value *value = NULL;

	rig_sleep(SETTLE_MS);
	OK(blx_get_consistent(client, "/:services/a", NULL, &value, NULL, &error));
	cr_assert_not_null(memmem(blx_value_data(value), blx_value_len(value), text, strlen(text)),
		"%.*s", (int)blx_value_len(value), (const char *)blx_value_data(value));
	blx_value_free(value);
}

Test(driver, reports_readiness_and_failures)
{
	begin(ALL_FLAGS);
	OK(blx_workload_report(hosts[1].run, BLX_WORKLOAD_NOT_READY, "it loads its map", &error));
	assert_record_says("it loads its map");
	cr_assert_eq(blx_workload_report(hosts[1].run, 4, NULL, &error), BLX_EINVAL);
	OK(blx_workload_report(hosts[1].run, BLX_EIO, "its map is damaged", &error));
	OK(blx_workload_report(hosts[1].run, BLX_WORKLOAD_RUNNING, NULL, &error)); /* too late */
	assert_record_says("its map is damaged");
	cr_assert_eq(await_other(0, 3000), 1);
	assert_start(1, BLX_WORKLOAD_BY_RESTART, "");
	end();
}

Test(driver, may_write_while_it_owns_the_workload_and_while_it_stops)
{
	blx_workload old;

	begin(ALL_FLAGS);
	old = (blx_workload){
		.size = sizeof old, .name = "a", .node = "n1", .token = hosts[1].run->token};
	OK(save(client, hosts[1].run));
	hosts[1].is_manual = true;
	OK(blx_service_stop(client, "a", NULL, &error));
	rig_sleep(SETTLE_MS);
	assert_stop(1, BLX_WORKLOAD_BY_REQUEST, "");
	OK(save(client, hosts[1].run));
	OK(blx_workload_report(hosts[1].run, BLX_WORKLOAD_STOPPED, NULL, &error));
	rig_sleep(SETTLE_MS);
	cr_assert_eq(save(client, &old), BLX_ECONFLICT);
	OK(blx_service_start(client, "a", &waits, &error));
	cr_assert_eq(save(client, &old), BLX_ECONFLICT);
	OK(save(client, hosts[await_other(0, 0)].run));
	cr_assert_eq(save(client, NULL), BLX_EINVAL);
	end();
}

Test(driver, that_ignores_a_stop_loses_its_lease_and_then_the_workload)
{
	uint64_t began_ms;

	begin(ALL_FLAGS);
	hosts[1].is_manual = true;
	began_ms = rig_now_ms();
	OK(blx_service_migrate(client, "a", "n2", NULL, NULL, &error));
	rig_sleep(STOP_MS - 100); /* just before the deadline */
	cr_assert_gt(blx_workload_lease_ms(hosts[1].run), 0);
	rig_sleep(SETTLE_MS);
	cr_assert_eq(blx_workload_lease_ms(hosts[1].run), 0);
	cr_assert_eq(hosts[1].leases_lost, 1);
	cr_assert_eq(await_other(1, 2 * STOP_MS), 2);
	cr_assert_geq(rig_now_ms() - began_ms, 3 * STOP_MS);
	cr_assert_eq(save(client, hosts[1].run), BLX_ECONFLICT);

	rig_sleep(SETTLE_MS);
	cr_assert_neq(blx_service_migrate(client, "a", "n1", &waits, NULL, &error), 0);
	cr_assert_eq(hosts[2].stop_reason, 0, "the source was stopped in vain");
	cr_assert_not_null(strstr(error.message, "has not ended"), "%s", error.message);
	cr_assert_eq(hosts[1].runs, 1);
	OK(blx_workload_report(hosts[1].run, BLX_WORKLOAD_STOPPED, NULL, &error));
	rig_sleep(SETTLE_MS);
	OK(blx_service_migrate(client, "a", "n1", &waits, NULL, &error));
	end();
}

Test(driver, without_the_flags_keeps_a_slow_stop_and_loses_its_lease_with_the_member)
{
	begin(BLX_DRIVER_REPORTS);
	hosts[1].is_manual = true;
	OK(blx_service_migrate(client, "a", "n2", NULL, NULL, &error));
	rig_sleep(10 * STOP_MS); /* far beyond the deadline of a driver with the flag */
	cr_assert_gt(blx_workload_lease_ms(hosts[1].run), 0);
	cr_assert_null(hosts[2].run);
	OK(blx_testcluster_stop(cluster, 1, &error));
	cr_assert_eq(hosts[1].leases_lost, 1);
	end();
}

/* ---- the stop of a member ---- */

Test(driver, hands_over_at_each_stop_of_its_member)
{
	uint32_t owner = 1;

	begin(ALL_FLAGS);
	for (int round = 0; round < 6; round++) {
		char name[] = {'n', (char)('0' + owner), '\0'};
		uint64_t began_ms;
		uint32_t next;

		if (round % 2 == 0 && rig_leader() != owner) {
			OK(blx_leader_transfer(client, name, 0, &error));
		}
		began_ms = rig_now_ms();
		OK(blx_testcluster_stop(cluster, owner, &error));
		assert_stop(owner, BLX_WORKLOAD_BY_HAND_OVER, "");
		cr_assert_gt(hosts[owner].lease_at_stop_ms, 0);
		cr_assert_eq(hosts[owner].leases_lost, 0);
		next = await_other(owner, 500);
		cr_assert_lt(rig_now_ms() - began_ms, 500);
		assert_start(next, BLX_WORKLOAD_BY_HAND_OVER, name);
		OK(blx_testcluster_restart(cluster, owner, &error));
		rig_sleep(READY_MS);
		owner = next;
	}
	end();
}

/* Returns after how many ms n1 has a run again, if its host reboots after a clean stop. */
static uint64_t reboot_n1(void)
{
	uint64_t began_ms;

	OK(blx_testcluster_stop(cluster, 1, &error));
	OK(blx_testcluster_power_off(cluster, 1, &error));
	hosts[1].run = NULL;
	began_ms = rig_now_ms();
	OK(blx_testcluster_restart(cluster, 1, &error));
	cr_assert_eq(await_other(0, 30000), 1);
	return rig_now_ms() - began_ms;
}

Test(driver, without_the_flags_waits_after_a_reboot_only_for_a_run_that_has_not_ended)
{
	begin(BLX_DRIVER_REPORTS);
	cr_assert_lt(reboot_n1(), 3000);
	cr_assert_eq(hosts[1].leases_lost, 1); /* the stop was no handover */
	hosts[1].is_manual = true;
	cr_assert_gt(reboot_n1(), 10000);
	end();
}

static int saved = 1; /* the code of the last save */

/* The run on n1 needs half of its stop timeout before it can save. */
static int save_slowly(blx_client *by, void *data, blx_error *why)
{
	for (int i = 0; i < 1000 && hosts[1].stop_reason == 0; i++) {
		rig_sleep(10);
	}
	rig_sleep(STOP_MS / 2);
	saved = save(by, hosts[1].run);
	return blx_workload_report(hosts[1].run, BLX_WORKLOAD_STOPPED, NULL, why);
}

static int stop_n2(blx_client *by, void *data, blx_error *why)
{
	return blx_testcluster_stop(cluster, 2, why);
}

static void on_returned(int code, const blx_error *why, void *data)
{
	fault = code != 0 ? "an asynchronous function has failed" : fault;
}

static void assert_saved_and_resumes(void)
{
	cr_assert_eq(saved, 0, "%s", error.message);
	cr_assert_eq(hosts[1].leases_lost, 0);
	hosts[1].is_manual = false;
	OK(blx_testcluster_restart(cluster, BLX_TESTCLUSTER_ALL, &error));
	assert_start(await_other(0, 3000), BLX_WORKLOAD_BY_HAND_OVER, "n1");
	end();
}

Test(driver, can_save_when_all_members_stop_together)
{
	begin(ALL_FLAGS);
	hosts[1].is_manual = true;
	OK(blx_async(rig_open(1), save_slowly, on_returned, NULL, NULL, &error));
	OK(blx_testcluster_stop(cluster, BLX_TESTCLUSTER_ALL, &error));
	assert_saved_and_resumes();
}

Test(driver, can_save_when_its_member_is_the_last_to_get_the_signal)
{
	blx_client *n1;

	begin(ALL_FLAGS);
	hosts[1].is_manual = true;
	n1 = rig_open(1);
	OK(blx_testcluster_stop(cluster, 3, &error));
	OK(blx_async(n1, stop_n2, on_returned, NULL, NULL, &error));
	rig_sleep(2000); /* less than the 3 s that n2 waits for other signals */
	OK(blx_async(n1, save_slowly, on_returned, NULL, NULL, &error));
	OK(blx_testcluster_stop(cluster, 1, &error));
	OK(blx_testcluster_stop(cluster, 2, &error));
	assert_saved_and_resumes();
}

Test(driver, can_save_when_the_members_stop_one_after_another)
{
	begin(ALL_FLAGS);
	hosts[1].is_manual = true;
	OK(blx_testcluster_stop(cluster, 3, &error));
	OK(blx_async(rig_open(1), save_slowly, on_returned, NULL, NULL, &error));
	OK(blx_testcluster_stop(cluster, 2, &error));
	cr_assert_eq(saved, 0, "%s", error.message);
	assert_stop(1, BLX_WORKLOAD_BY_RESTART, "");
	rig_sleep(30000); /* longer than a lease: nothing may start without a majority */
	cr_assert_null(hosts[1].run);
	OK(blx_testcluster_stop(cluster, 1, &error));
	cr_assert_eq(hosts[1].leases_lost, 0);

	hosts[1].is_manual = false;
	OK(blx_testcluster_restart(cluster, BLX_TESTCLUSTER_ALL, &error));
	OK(save(client, hosts[await_other(0, 3000)].run));
	end();
}

Test(driver, rests_until_a_majority_is_back_unless_the_workload_stays)
{
	begin(ALL_FLAGS);
	OK(blx_testcluster_kill(cluster, 3, &error));
	for (int round = 0; round < 2; round++) {
		OK(blx_testcluster_stop(cluster, 2, &error));
		cr_assert_null(hosts[1].run);
		OK(blx_testcluster_restart(cluster, 2, &error));
		cr_assert_eq(await_other(0, READY_MS), 1);
		assert_start(1, BLX_WORKLOAD_BY_RESTART, "");
		OK(save(client, hosts[1].run));
		assert_record_says("\"state\":\"Running\"");
	}
	OK(blx_service_set(client, "a", "{\"without_quorum\":\"stay\"}", 0, NULL, &error));
	rig_sleep(SETTLE_MS);
	OK(blx_testcluster_stop(cluster, 2, &error));
	rig_sleep(SETTLE_MS);
	cr_assert_eq(hosts[1].stop_reason, 0);
	cr_assert_eq(hosts[1].leases_lost, 0);
	end();
}

Test(driver, keeps_its_run_through_rolling_restarts_of_the_others)
{
	unsigned long before;

	begin(ALL_FLAGS);
	before = calls;
	for (uint32_t member = 2; member <= MEMBERS; member++) {
		OK(blx_testcluster_stop(cluster, member, &error));
		OK(blx_testcluster_restart(cluster, member, &error));
		rig_sleep(READY_MS);
	}
	OK(blx_member_remove(client, "n3", 0, &error));
	OK(blx_testcluster_stop(cluster, 2, &error)); /* one of two voters */
	OK(blx_testcluster_restart(cluster, 2, &error));
	rig_sleep(READY_MS);
	cr_assert_eq(calls, before);
	end();
}

Test(driver, gets_a_stop_with_its_lease_also_without_a_majority)
{
	uint64_t began_ms;

	begin(ALL_FLAGS);
	OK(blx_testcluster_cut(cluster, 1, BLX_TESTCLUSTER_ALL, &error));
	began_ms = rig_now_ms();
	OK(blx_testcluster_stop(cluster, 1, &error));
	assert_stop(1, BLX_WORKLOAD_BY_HAND_OVER, "");
	cr_assert_gt(hosts[1].lease_at_stop_ms, 0);
	cr_assert_lt(rig_now_ms() - began_ms, 5000);
	assert_start(await_other(1, 40000), BLX_WORKLOAD_BY_FAILOVER, "n1");
	end();
}

Test(driver, hands_over_what_stays_and_stops_what_is_in_maintenance)
{
	uint32_t next;

	begin(ALL_FLAGS);
	OK(blx_service_set(client, "a", "{\"without_quorum\":\"stay\"}", 0, NULL, &error));
	rig_sleep(SETTLE_MS);
	OK(blx_testcluster_stop(cluster, 1, &error));
	next = await_other(1, 1000);
	OK(blx_testcluster_restart(cluster, 1, &error));
	rig_sleep(READY_MS);
	OK(blx_service_set_maintenance(client, "a", 1, 0, &error));
	rig_sleep(SETTLE_MS);
	OK(blx_testcluster_stop(cluster, next, &error));
	assert_stop(next, BLX_WORKLOAD_BY_HAND_OVER, "");
	cr_assert_eq(hosts[1].leases_lost + hosts[next].leases_lost, 0);
	end();
}

/* ---- other uses ---- */

static unsigned runs(void)
{
	return hosts[1].runs + hosts[2].runs + hosts[3].runs;
}

/* The suite "all" has BLX_TEST_SCALE=10, for 1,500 workloads. */
Test(driver, gets_no_call_for_idle_workloads)
{
	unsigned count = 150 * scratch_scale();

	rig_begin(MEMBERS, rig_first_seed());
	add_drivers(ALL_FLAGS);
	for (unsigned i = 0; i < count; i++) {
		char name[16];

		(void)snprintf(name, sizeof name, "w%u", i);
		OK(define(client, name));
		OK(blx_service_start(client, name, NULL, &error));
	}
	for (int i = 0; i < 600 && runs() < count; i++) {
		rig_sleep(100);
	}
	cr_assert_eq(calls, count, "%lu calls", calls);
	rig_sleep(11000); /* longer than a lease */
	cr_assert_eq(calls, count, "%lu calls", calls);
	cr_assert_eq(runs(), count);
	end();
}

static pthread_t reporter;

static void *report_running(void *run)
{
	(void)blx_workload_report(run, BLX_WORKLOAD_RUNNING, NULL, NULL);
	return NULL;
}

static int start_in_thread(const blx_workload *run, blx_error *why, void *data)
{
	return pthread_create(&reporter, NULL, report_running, (void *)run) == 0 ? 0 : BLX_ENOMEM;
}

Test(driver, may_report_from_a_thread_in_real_time)
{
	blx_testcluster_opts opts = {.size = sizeof opts, .members = 1};
	blx_driver_opts driver = driver_of(1, ALL_FLAGS);
	blx_service_opts later = {.size = sizeof later};
	long rv;

	driver.start = start_in_thread;
	driver.finish = NULL;
	OK(blx_testcluster_create(&opts, &cluster, &error));
	OK(blx_testcluster_add_driver(cluster, 1, &driver, &error));
	client = rig_open(1);
	for (int i = 0; (rv = define(client, "a")) == BLX_EVERSION && i < 500; i++) {
		rig_sleep(20); /* between two tries, in real time */
	}
	OK(rv);
	OK(blx_service_start(client, "a", &later, &error));
	for (int i = 0;
		(rv = blx_service_start(client, "a", &waits, &error)) == BLX_ENOPLACE && i < 500;
		i++) {
		rig_sleep(20); /* between two tries, in real time */
	}
	OK(rv);
	cr_assert_eq(pthread_join(reporter, NULL), 0);
	OK(blx_testcluster_stop(cluster, 1, &error));
	end();
	assert_stop(1, BLX_WORKLOAD_BY_HAND_OVER, "");
}

static int observe(const blx_workload *run, blx_error *why, void *data)
{
	return BLX_WORKLOAD_RUNNING;
}

static int start_unreported(const blx_workload *run, blx_error *why, void *data)
{
	((struct host *)data)->run = run;
	return 0;
}

static void ignore(const blx_workload *run, void *data)
{
}

/* Returns the result of reboot_n1() for a driver of which only n1 has one. */
static uint64_t reboot_with(blx_driver_opts driver)
{
	uint64_t waited_ms;

	driver.size = sizeof driver;
	driver.name = "rooms";
	driver.start = start_unreported;
	driver.stop = ignore;
	driver.data = &hosts[1];
	rig_begin(MEMBERS, rig_first_seed());
	client = rig_open(BLX_TESTCLUSTER_ALL);
	OK(blx_testcluster_add_driver(cluster, 1, &driver, &error));
	rig_sleep(READY_MS);
	OK(define(client, "a"));
	OK(blx_service_start(client, "a", &waits, &error));
	waited_ms = reboot_n1();
	end();
	return waited_ms;
}

Test(driver, that_cannot_report_ends_a_run_by_stop_or_else_by_finish)
{
	cr_assert_lt(reboot_with((blx_driver_opts){.observe = NULL}), 3000);
	cr_assert_lt(reboot_with((blx_driver_opts){.observe = observe, .finish = ignore}), 3000);
	cr_assert_gt(reboot_with((blx_driver_opts){.observe = observe}), 10000);
}

Test(driver, is_refused_with_wrong_flags_and_hears_nothing_of_units)
{
	blx_driver_opts driver = driver_of(1, 8);
	blx_workload made = BLX_WORKLOAD_INIT;

	begin(ALL_FLAGS);
	driver.name = "other";
	cr_assert_eq(blx_testcluster_add_driver(cluster, 1, &driver, &error), BLX_EINVAL);
	driver.flags = BLX_DRIVER_REPORTS;
	driver.observe = observe;
	cr_assert_eq(blx_testcluster_add_driver(cluster, 1, &driver, &error), BLX_EINVAL);
	cr_assert_eq(blx_workload_report(&made, BLX_WORKLOAD_RUNNING, NULL, &error), BLX_EINVAL);
	cr_assert_eq(blx_workload_report(NULL, BLX_WORKLOAD_RUNNING, NULL, &error), BLX_EINVAL);
	cr_assert_eq(define(client, "Room 1"), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "the name must consist of"), "%s", error.message);
	cr_assert_null(strstr(error.message, "service"), "%s", error.message);
	end();
}

/* ---- in the simulator ---- */

static void setup(blx_sim *sim, blx_client *by, void *data)
{
	int rv;

	blx_sim_sleep(sim, 1000);
	rv = define(by, "a");
	for (uint32_t i = 1; rv == 0 && i <= MEMBERS; i++) {
		blx_driver_opts driver = driver_of(i, ALL_FLAGS);

		rv = blx_sim_add_driver(sim, i, &driver, &error);
	}
	if (rv != 0 || blx_service_start(by, "a", NULL, &error) != 0) {
		blx_sim_fail(sim, error.message);
	}
}

static unsigned count_leases(void)
{
	return (blx_workload_lease_ms(hosts[1].run) > 0) +
	       (blx_workload_lease_ms(hosts[2].run) > 0) +
	       (blx_workload_lease_ms(hosts[3].run) > 0);
}

/* A stop is ignored at times, and reported much later. */
static void act(blx_sim *sim, uint32_t actor, blx_client *by, void *data)
{
	char node[] = {'n', (char)('1' + blx_sim_random(sim, MEMBERS)), '\0'};
	struct host *host = &hosts[1 + blx_sim_random(sim, MEMBERS)];

	host->is_manual = blx_sim_random(sim, 2) == 0;
	(void)blx_service_migrate(by, "a", node, NULL, NULL, NULL);
	for (int i = 0; i < (host->is_manual ? 40 : 3); i++) {
		blx_sim_sleep(sim, 100);
		fault = count_leases() > 1 ? "two runs have a lease" : fault;
	}
	host->is_manual = false;
	if (host->run != NULL && host->stop_reason != 0) {
		(void)blx_workload_report(host->run, BLX_WORKLOAD_STOPPED, NULL, NULL);
	}
}

static void check(blx_sim *sim, blx_client *by, void *data)
{
	for (int i = 0; i < 600 && count_leases() == 0; i++) {
		blx_sim_sleep(sim, 100);
	}
	if (fault != NULL || count_leases() != 1) {
		blx_sim_fail(sim, fault != NULL ? fault : "the workload does not run once");
	}
}

Test(driver, never_has_two_leases_under_faults)
{
	blx_sim_opts opts = {.size = sizeof opts,
		.actors = 1,
		.fault_ms = 8000,
		.setup = setup,
		.act = act,
		.check = check};
	blx_sim *sim = NULL;

	OK(blx_sim_create(&opts, &sim, &error));
	OK(blx_sim_search(sim, rig_first_seed(), 4, &error));
	blx_sim_free(sim);
	cr_assert_gt(calls, 20);
	cr_assert_eq(runs(), 0);
}
