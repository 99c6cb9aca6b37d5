/* SPDX-License-Identifier: Apache-2.0 */
/* A call that waits gets the outcome of its own request, however late it reads the record. */
#include "rig.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define LONG_MS 300000
#define LATE_MS 20000

static blx_client *client;
static blx_service_opts waiting;
static bool runs[4];
static bool is_held; /* no start or stop finishes */
static unsigned refusals;
static unsigned starts;
static int drained = 1; /* the result of the wait for a drain */
static void (*meanwhile)(void);

static int start(const blx_workload *workload, blx_error *why, void *data)
{
	if (refusals > 0) {
		refusals--;
		(void)snprintf(why->message, sizeof why->message, "no disk");
		return BLX_EFAILED;
	}
	starts++;
	*(bool *)data = true;
	return 0;
}

static void stop(const blx_workload *workload, void *data)
{
	*(bool *)data = false;
}

static int observe(const blx_workload *workload, blx_error *why, void *data)
{
	if (*(bool *)data) {
		return is_held ? BLX_WORKLOAD_STARTING : BLX_WORKLOAD_RUNNING;
	}
	return is_held ? BLX_WORKLOAD_RUNNING : BLX_WORKLOAD_STOPPED;
}

/* The call has read its record once. It reads it again only when all is over. */
static void look_late(
	const char *name, const blx_record *service, const blx_record *migration, void *data)
{
	void (*event)(void) = meanwhile;

	meanwhile = NULL;
	if (event != NULL) {
		event();
		rig_sleep(LATE_MS);
	}
}

static void begin(void)
{
	static const char json[] = "{\"stop_timeout\":2000}";
	blx_driver_opts driver = {.size = sizeof driver,
		.name = "slow",
		.start = start,
		.stop = stop,
		.observe = observe,
		.lease_lost = stop};
	blx_record *record = NULL;

	rig_begin(3, rig_first_seed());
	client = rig_open(rig_leader() % 3 + 1);
	for (uint32_t i = 1; i <= 3; i++) {
		driver.data = &runs[i];
		OK(blx_testcluster_add_driver(cluster, i, &driver, &error));
	}
	rig_sleep(3000);
	OK(blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &record, &error));
	OK(blx_workload_define(client, "web", "slow", NULL, record, 0, &error));
	blx_record_free(record);
	waiting = (blx_service_opts){
		.size = sizeof waiting, .wait = 1, .timeout_ms = LONG_MS, .on_progress = look_late};
}

static void assert_outcomes(const char *expected)
{
	blx_read_opts opts = {.size = sizeof opts, .consistency = BLX_READ_LINEARIZABLE};
	blx_record *record = NULL;
	char *text = NULL;

	OK(blx_record_get(client, BLX_RECORD_SERVICE, "web", &opts, &record, &error));
	OK(blx_record_json(record, "outcomes", &text, &error));
	cr_assert_not_null(strstr(text, expected), "%s", text);
	blx_free(text);
	blx_record_free(record);
}

static void nothing(void)
{
}

Test(outcomes, a_failed_restart_is_told_when_the_service_runs_again, .init = begin, .fini = rig_end)
{
	OK(blx_service_start(client, "web", &waiting, &error));
	refusals = 1;
	meanwhile = nothing;
	cr_assert_eq(blx_service_restart(client, "web", &waiting, &error), BLX_EFAILED);
	cr_assert_not_null(strstr(error.message, "no disk"), "%s", error.message);
	cr_assert_eq(starts, 2);
	OK(blx_service_start(client, "web", &waiting, &error));
}

/* The sixth failure begins a back-off of 32 s. */
static void fail_six_times(void)
{
	refusals = 6;
	cr_assert_eq(blx_service_start(client, "web", &waiting, &error), BLX_EFAILED);
	while (refusals > 0) {
		rig_sleep(500);
	}
	rig_sleep(1000);
	waiting.timeout_ms = 5000;
}

Test(outcomes, a_start_during_the_back_off_tries_now_and_tells_of_that_try, .init = begin,
	.fini = rig_end)
{
	fail_six_times();
	refusals = 1;
	cr_assert_eq(blx_service_start(client, "web", &waiting, &error), BLX_EFAILED);
	cr_assert_eq(refusals, 0);
	OK(blx_service_start(client, "web", &waiting, &error));
	cr_assert_eq(starts, 1);
}

static void crash_soon(void)
{
	rig_sleep(1000);
	cr_assert_eq(starts, 1);
	memset(runs, 0, sizeof runs);
}

Test(outcomes, a_try_that_ends_at_once_has_failed, .init = begin, .fini = rig_end)
{
	fail_six_times();
	meanwhile = crash_soon;
	waiting.timeout_ms = LONG_MS;
	cr_assert_eq(blx_service_start(client, "web", &waiting, &error), BLX_EFAILED);
	cr_assert_null(strstr(error.message, "no disk"), "%s", error.message);
}

/* The record says Failed until the host's own try has lasted for 30 s. */
Test(outcomes, a_start_does_not_interrupt_the_try_of_the_host, .init = begin, .fini = rig_end)
{
	fail_six_times();
	while (starts == 0) {
		rig_sleep(500);
	}
	OK(blx_service_start(client, "web", &waiting, &error));
	cr_assert_eq(starts, 1);
	OK(blx_service_restart(client, "web", &waiting, &error));
	cr_assert_eq(starts, 2);
}

static void stop_and_start(void)
{
	OK(blx_service_stop(client, "web", NULL, &error));
	OK(blx_service_start(client, "web", NULL, &error));
	is_held = false;
}

Test(outcomes, an_overruled_start_stays_so_after_another_start, .init = begin, .fini = rig_end)
{
	is_held = true;
	meanwhile = stop_and_start;
	cr_assert_eq(blx_service_start(client, "web", &waiting, &error), BLX_ECONFLICT);
	cr_assert_str_eq(error.message, "web: it was stopped meanwhile");
	assert_outcomes("Done");
}

static void stop_later(void)
{
	rig_sleep(5000);
	OK(blx_service_stop(client, "web", NULL, &error));
}

Test(outcomes, a_start_that_was_done_stays_so_after_a_stop, .init = begin, .fini = rig_end)
{
	meanwhile = stop_later;
	OK(blx_service_start(client, "web", &waiting, &error));
	cr_assert(!runs[1] && !runs[2] && !runs[3]);
}

Test(outcomes, a_start_after_an_unfinished_stop_is_done_by_a_new_run, .init = begin,
	.fini = rig_end)
{
	OK(blx_service_start(client, "web", &waiting, &error));
	OK(blx_service_stop(client, "web", NULL, &error));
	OK(blx_service_start(client, "web", &waiting, &error));
	cr_assert(runs[1] || runs[2] || runs[3]);
	assert_outcomes("Overruled");
}

static int await_drain(blx_client *by, void *data, blx_error *why)
{
	return blx_host_drain_wait(by, data, LONG_MS, why);
}

static void on_drained(int code, const blx_error *why, void *data)
{
	drained = code;
}

/* The member of the call is cut off from the beginning of the drain until after its end. */
static int drain_and_undrain(bool is_completed)
{
	uint32_t leader = rig_leader();
	char node[] = {'n', (char)('0' + leader), '\0'};
	blx_client *other = rig_open(leader);
	blx_op *op = NULL;

	waiting.node = node;
	OK(blx_service_start(client, "web", &waiting, &error));
	OK(blx_host_set_maintenance(client, node, 1, LONG_MS, &error));
	OK(blx_host_drain(client, node, 0, 0, &error));
	OK(blx_async(client, await_drain, on_drained, node, &op, &error));
	rig_sleep(1000); /* until the wait has read the pending drain */
	OK(blx_testcluster_cut(cluster, leader % 3 + 1, BLX_TESTCLUSTER_ALL, &error));
	if (is_completed) {
		OK(blx_service_stop(other, "web", &waiting, &error));
		OK(blx_host_drain_wait(other, node, LONG_MS, &error));
	}
	OK(blx_host_undrain(other, node, 0, &error));
	OK(blx_host_set_maintenance(other, node, 0, 0, &error));
	OK(blx_service_start(other, "web", &waiting, &error));
	OK(blx_testcluster_heal(cluster, &error));
	rig_sleep(LATE_MS); /* until the waiter's replica has caught up */
	blx_op_free(op);
	return drained;
}

Test(outcomes, a_drain_that_was_done_stays_so_after_its_end, .init = begin, .fini = rig_end)
{
	cr_assert_eq(drain_and_undrain(true), 0);
}

Test(outcomes, a_drain_that_ends_early_is_overruled, .init = begin, .fini = rig_end)
{
	cr_assert_eq(drain_and_undrain(false), BLX_ECONFLICT);
}

static void lose_leader(void)
{
	OK(blx_testcluster_kill(cluster, rig_leader(), &error));
	is_held = false;
}

Test(outcomes, a_restart_is_done_by_a_failover_from_the_leader, .init = begin, .fini = rig_end)
{
	uint32_t leader = rig_leader();
	char node[] = {'n', (char)('0' + leader), '\0'};

	waiting.node = node;
	OK(blx_service_start(client, "web", &waiting, &error));
	waiting.node = NULL;
	is_held = true;
	meanwhile = lose_leader;
	OK(blx_service_restart(client, "web", &waiting, &error));
	cr_assert(runs[leader % 3 + 1] || runs[(leader + 1) % 3 + 1]);
}
