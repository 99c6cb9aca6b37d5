/* SPDX-License-Identifier: Apache-2.0 */
/* Calls that wait for a record: how soon they return, and how many requests they make. */
#include "rig.h"

#include <blixard/blixard.h>
#include <blixard/testcluster.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What no test waits for unless it fails. */
#define LONG_MS 30000

static blx_client *client; /* at a follower */
static uint32_t leader;
static bool is_held;     /* no start or stop finishes */
static bool is_refusing; /* only n1 starts the workload */
static bool is_stopping[4];

/* The call under test, which runs on a thread of blx_async(). */
static struct {
	int (*call)(blx_client *client, blx_error *error);
	blx_service_opts opts;
	blx_op *op;
	blx_error result;
	uint64_t ended_ms; /* 0: it still waits */
} waiter;

static uint64_t now_ms(void)
{
	uint64_t ms = 0;

	(void)blx_testcluster_now_ms(cluster, &ms, NULL);
	return ms;
}

static int start(const blx_workload *workload, blx_error *why, void *data)
{
	if (is_refusing && data != &is_stopping[1]) {
		(void)snprintf(why->message, sizeof why->message, "no disk");
		return BLX_EFAILED;
	}
	*(bool *)data = false;
	return 0;
}

static void stop(const blx_workload *workload, void *data)
{
	*(bool *)data = true;
}

static int observe(const blx_workload *workload, blx_error *why, void *data)
{
	if (*(bool *)data) {
		return is_held ? BLX_WORKLOAD_RUNNING : BLX_WORKLOAD_STOPPED;
	}
	return is_held ? BLX_WORKLOAD_STARTING : BLX_WORKLOAD_RUNNING;
}

static void define(void)
{
	static const char json[] = "{\"stop_timeout\":30000}";
	blx_record *record = NULL;

	OK(blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &record, &error));
	OK(blx_workload_define(client, "web", "slow", NULL, record, 0, &error));
	blx_record_free(record);
}

static void begin(void)
{
	blx_testcluster_opts opts = {.size = sizeof opts, .flags = BLX_TESTCLUSTER_VIRTUAL_TIME};
	blx_driver_opts driver = {.size = sizeof driver,
		.name = "slow",
		.start = start,
		.stop = stop,
		.observe = observe,
		.lease_lost = stop};

	OK(blx_testcluster_create(&opts, &cluster, &error));
	OK(blx_testcluster_leader(cluster, 0, &leader, &error));
	OK(blx_testcluster_client(cluster, leader % 3 + 1, NULL, &client, &error));
	for (uint32_t i = 1; i <= 3; i++) {
		driver.data = &is_stopping[i];
		OK(blx_testcluster_add_driver(cluster, i, &driver, &error));
	}
	OK(blx_testcluster_sleep(cluster, 3000, &error));
	define();
	waiter.opts = (blx_service_opts){
		.size = sizeof waiter.opts, .wait = 1, .timeout_ms = LONG_MS, .node = "n1"};
}

static void end(void)
{
	blx_op_free(waiter.op);
	blx_testcluster_free(cluster);
}

/* ---- the calls ---- */

static int call_start(blx_client *by, blx_error *why)
{
	return blx_service_start(by, "web", &waiter.opts, why);
}

static int call_stop(blx_client *by, blx_error *why)
{
	return blx_service_stop(by, "web", &waiter.opts, why);
}

static int call_restart(blx_client *by, blx_error *why)
{
	return blx_service_restart(by, "web", &waiter.opts, why);
}

static int call_migrate(blx_client *by, blx_error *why)
{
	return blx_service_migrate(by, "web", "n2", &waiter.opts, NULL, why);
}

static int call_drain(blx_client *by, blx_error *why)
{
	int rv = blx_host_drain(by, "n1", 0, 0, why);

	return rv != 0 ? rv : blx_host_drain_wait(by, "n1", waiter.opts.timeout_ms, why);
}

static int run(blx_client *by, void *data, blx_error *why)
{
	int rv = waiter.call(by, why);

	waiter.result = *why;
	waiter.ended_ms = now_ms();
	return rv;
}

static void on_end(int code, const blx_error *why, void *data)
{
}

/* Lets the call wait for a workload that makes no progress. */
static void hold(int (*call)(blx_client *client, blx_error *error), uint32_t ms)
{
	is_held = true;
	waiter.call = call;
	OK(blx_async(client, run, on_end, NULL, &waiter.op, &error));
	OK(blx_testcluster_sleep(cluster, ms, &error));
	cr_assert_eq(waiter.ended_ms, 0, "%s", waiter.result.message);
}

/* ---- measures ---- */

/* Counts the reads and watches that the client's member has answered. */
static unsigned long count_requests(void)
{
	static const char *const names[] = {"requests_total{operation=\"get\"",
		"requests_total{operation=\"list\"", "requests_total{operation=\"watch\""};
	unsigned long count = 0;
	char *text = NULL;

	OK(blx_metrics_text(client, NULL, 0, &text, &error));
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		for (const char *at = text; (at = strstr(at, names[i])) != NULL; at++) {
			count += strtoul(strchr(at, '}') + 1, NULL, 10);
		}
	}
	blx_free(text);
	return count;
}

/* Lets the workload go on. Returns the time from the last change of the pattern to the return. */
static uint64_t release(const char *pattern)
{
	blx_event event = BLX_EVENT_INIT;
	uint64_t until_ms = now_ms() + LONG_MS;
	uint64_t changed_ms = 0;
	blx_watch *watch = NULL;

	OK(blx_watch_open(client, pattern, NULL, &watch, &error));
	is_held = false;
	while (waiter.ended_ms == 0 && now_ms() < until_ms) {
		if (blx_watch_next(watch, 1, &event, NULL) == 0 && waiter.ended_ms == 0) {
			changed_ms = now_ms();
		}
	}
	blx_watch_free(watch);
	cr_assert(changed_ms != 0 && waiter.ended_ms != 0);
	cr_assert_eq(waiter.result.code, 0, "%s", waiter.result.message);
	return waiter.ended_ms - changed_ms;
}

static void measure(
	const char *what, int (*call)(blx_client *client, blx_error *error), const char *pattern)
{
	unsigned long requests = count_requests();
	uint64_t latency_ms;

	hold(call, 5000);
	requests = count_requests() - requests;
	latency_ms = release(pattern);
	printf("%s: %lu requests in 5 s; returns %u ms after the change\n", what, requests,
		(unsigned)latency_ms);
	cr_assert(requests > 0 && requests <= 25, "%lu requests", requests);
	cr_assert_leq(latency_ms, 2);
}

Test(await, a_start_returns_with_the_change, .init = begin, .fini = end)
{
	measure("start", call_start, "/:services/web");
}

Test(await, a_migration_returns_with_the_change, .init = begin, .fini = end)
{
	OK(call_start(client, &error));
	measure("migration", call_migrate, "/:migrations/*");
}

Test(await, a_drain_returns_with_the_change, .init = begin, .fini = end)
{
	OK(call_start(client, &error));
	measure("drain", call_drain, "/:nodes/n1");
}

Test(await, the_watch_survives_the_loss_of_the_leader, .init = begin, .fini = end)
{
	char node[] = {'n', (char)('1' + leader % 3), '\0'};

	waiter.opts.node = node;
	hold(call_start, 1000);
	OK(blx_testcluster_kill(cluster, leader, &error));
	OK(blx_testcluster_sleep(cluster, 2500, &error));
	cr_assert_leq(release("/:services/web"), 2);
}

Test(await, a_cancel_ends_the_wait_at_once, .init = begin, .fini = end)
{
	hold(call_start, 1500);
	blx_op_cancel(waiter.op);
	OK(blx_testcluster_sleep(cluster, 1, &error));
	cr_assert_eq(waiter.result.code, BLX_ECANCELED);
	cr_assert_eq(waiter.result.outcome, BLX_OUTCOME_UNKNOWN);
}

static void ends_overruled(const char *text)
{
	OK(blx_testcluster_sleep(cluster, 1000, &error));
	cr_assert_eq(waiter.result.code, BLX_ECONFLICT);
	cr_assert_str_eq(waiter.result.message, text);
}

Test(await, a_stop_ends_the_wait_for_a_start, .init = begin, .fini = end)
{
	hold(call_start, 1000);
	OK(blx_service_stop(client, "web", NULL, &error));
	ends_overruled("web: it was stopped meanwhile");
}

Test(await, a_stop_ends_the_wait_for_a_restart, .init = begin, .fini = end)
{
	OK(call_start(client, &error));
	hold(call_restart, 1000);
	OK(blx_service_stop(client, "web", NULL, &error));
	ends_overruled("web: it was stopped meanwhile");
}

Test(await, a_start_ends_the_wait_for_a_stop, .init = begin, .fini = end)
{
	OK(call_start(client, &error));
	hold(call_stop, 1000);
	OK(blx_service_start(client, "web", NULL, &error));
	ends_overruled("web: it was started again");
}

Test(await, a_repeated_start_is_not_overruled_by_an_old_record, .init = begin, .fini = end)
{
	blx_client *other = NULL;

	OK(blx_testcluster_client(cluster, leader, NULL, &other, &error));
	OK(blx_testcluster_sleep(cluster, 1000, &error));
	OK(blx_testcluster_disk_stall(cluster, leader % 3 + 1, 500, &error));
	OK(blx_service_start(other, "web", NULL, &error));
	waiter.opts.node = NULL;
	OK(call_start(client, &error));
}

Test(await, a_timeout_comes_at_the_deadline_and_says_what_is_left, .init = begin, .fini = end)
{
	uint64_t began_ms;

	OK(call_start(client, &error));
	is_held = true;
	waiter.opts.timeout_ms = 1234;
	began_ms = now_ms();
	cr_assert_eq(call_drain(client, &error), BLX_ETIMEOUT);
	cr_assert_not_null(strstr(error.message, "1 left: web"), "%s", error.message);
	cr_assert_geq(now_ms() - began_ms, 1234);
	cr_assert_leq(now_ms() - began_ms, 1250);
}

Test(await, a_drain_names_the_maintenance_that_holds_it_up, .init = begin, .fini = end)
{
	OK(call_start(client, &error));
	OK(blx_service_set_maintenance(client, "web", 1, LONG_MS, &error));
	waiter.opts.timeout_ms = 2000;
	cr_assert_eq(call_drain(client, &error), BLX_ETIMEOUT);
	cr_assert_not_null(
		strstr(error.message, "web (Running, in maintenance)"), "%s", error.message);
}

static void drain_says(const char *text)
{
	waiter.opts.timeout_ms = 5000;
	cr_assert_eq(call_drain(client, &error), BLX_ETIMEOUT);
	cr_assert_not_null(strstr(error.message, text), "%s", error.message);
}

Test(await, a_drain_says_why_no_other_node_fits, .init = begin, .fini = end)
{
	OK(call_start(client, &error));
	OK(blx_host_drain(client, "n2", 0, 0, &error));
	OK(blx_host_drain(client, "n3", 0, 0, &error));
	drain_says("web (Running); the drain continues; web fits on no other node (n2 is Draining");
}

Test(await, a_drain_names_the_migration_that_it_waits_for, .init = begin, .fini = end)
{
	OK(call_start(client, &error));
	is_held = true;
	drain_says("web (Migrating); the drain continues; web: its migration to n2 is ");
}

Test(await, a_drain_says_why_a_migration_has_failed, .init = begin, .fini = end)
{
	OK(call_start(client, &error));
	is_refusing = true;
	drain_says("web: its last migration, to n2: Migration failed: ");
	drain_says("no disk");
}

Test(await, a_node_that_lags_does_not_judge_an_old_definition, .init = begin, .fini = end)
{
	uint32_t lagging = (leader + 1) % 3 + 1;
	char node[] = {'n', (char)('0' + lagging), '\0'};
	char *text = NULL;

	OK(blx_service_can_run(client, "web", node, LONG_MS, &text, &error));
	OK(blx_testcluster_cut(cluster, leader, lagging, &error));
	OK(blx_service_set(client, "web", "{\"manager\":\"driver:absent\"}", 0, NULL, &error));
	cr_assert_eq(blx_service_can_run(client, "web", node, 300, &text, &error), BLX_ETIMEOUT);
	OK(blx_testcluster_heal(cluster, &error));
	cr_assert_eq(
		blx_service_can_run(client, "web", node, LONG_MS, &text, &error), BLX_ENOPLACE);
	cr_assert_not_null(strstr(text, "absent"), "%s", text);
	blx_free(text);
}
