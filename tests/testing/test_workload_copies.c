/* SPDX-License-Identifier: Apache-2.0 */
/* Copies, rollouts and the start order of a program's own workloads, in a test cluster. */
#include "rig.h"

#include <blixard/blixard.h>
#include <blixard/testcluster.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define MEMBERS  3
#define RUNS_MAX 16
#define WAIT_MS  60000

#define APP                                                                                        \
	"{\"manager\":\"driver:tenants\",\"copies\":3,\"command\":[\"v1\"],\"stop_timeout\":100,"  \
	"\"update\":{\"healthy_for\":\"200ms\",\"shutdown_delay\":0,\"deadline\":\"3s\"}}"

static struct run {
	const blx_workload *workload; /* NULL: the slot is free */
	uint32_t member;
} runs[RUNS_MAX];
static uint32_t members[MEMBERS + 1] = {0, 1, 2, 3};
static const char *loading = "hang"; /* the argument of the runs that are not ready */
static unsigned fewest_ready;        /* after any stop */
static blx_client *client;

static struct run *run_of(const blx_workload *workload)
{
	size_t i = 0;

	while (runs[i].workload != workload) {
		cr_assert_lt(++i, RUNS_MAX);
	}
	return &runs[i];
}

/* argument NULL: the runs that are ready. member 0: on any. */
static unsigned count(const char *argument, uint32_t member)
{
	unsigned found = 0;

	for (size_t i = 0; i < RUNS_MAX; i++) {
		const blx_workload *workload = runs[i].workload;

		found += workload != NULL && (member == 0 || runs[i].member == member) &&
			 (argument != NULL ? strcmp(workload->args[0], argument) == 0
					   : strcmp(workload->args[0], loading) != 0);
	}
	return found;
}

static int start(const blx_workload *workload, blx_error *why, void *data)
{
	if (strcmp(workload->args[0], "crash") == 0) {
		(void)snprintf(why->message, sizeof why->message, "its index is damaged");
		return BLX_EIO;
	}
	*run_of(NULL) = (struct run){workload, *(const uint32_t *)data};
	return 0;
}

static void stop(const blx_workload *workload, void *data)
{
	run_of(workload)->workload = NULL;
	fewest_ready = count(NULL, 0) < fewest_ready ? count(NULL, 0) : fewest_ready;
}

static int observe(const blx_workload *workload, blx_error *why, void *data)
{
	for (size_t i = 0; i < RUNS_MAX; i++) {
		if (runs[i].workload == workload) {
			return strcmp(workload->args[0], loading) == 0 ? BLX_WORKLOAD_NOT_READY
								       : BLX_WORKLOAD_RUNNING;
		}
	}
	return BLX_WORKLOAD_STOPPED;
}

static void begin(void)
{
	static const char *const settings[][2] = {{"host.lease", "800ms"}, {"fence.margin", "50ms"},
		{"health.degraded_after", "500ms"}, {"health.failed_after", "1s"}};
	blx_testcluster_opts opts = {.size = sizeof opts, .flags = BLX_TESTCLUSTER_VIRTUAL_TIME};

	OK(blx_testcluster_create(&opts, &cluster, &error));
	OK(blx_testcluster_client(cluster, BLX_TESTCLUSTER_ALL, NULL, &client, &error));
	OK(blx_testcluster_sleep(cluster, 1000, &error));
	for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
		OK(blx_config_set(client, settings[i][0], settings[i][1], 0, NULL, &error));
	}
	for (uint32_t i = 1; i <= MEMBERS; i++) {
		blx_driver_opts driver = {.size = sizeof driver,
			.name = "tenants",
			.start = start,
			.stop = stop,
			.observe = observe,
			.data = &members[i]};

		OK(blx_testcluster_add_driver(cluster, i, &driver, &error));
	}
	OK(blx_testcluster_sleep(cluster, 2000, &error));
}

static void end(void)
{
	blx_testcluster_free(cluster);
}

static void deploy(void)
{
	OK(blx_deployment_define(client, "app", APP, 0, NULL, NULL, &error));
	OK(blx_deployment_wait(client, "app", 0, WAIT_MS, &error));
}

static int roll_out(const char *changes)
{
	OK(blx_deployment_set(client, "app", changes, 0, NULL, NULL, &error));
	return blx_deployment_wait(client, "app", 0, WAIT_MS, &error);
}

TestSuite(workload_copies, .init = begin, .fini = end);

Test(workload_copies, are_spread_and_replaced_after_a_drain_and_a_partition)
{
	deploy();
	cr_assert(count("v1", 1) == 1 && count("v1", 2) == 1 && count("v1", 3) == 1);
	fewest_ready = 3;
	OK(blx_host_drain(client, "n1", 0, 0, &error));
	OK(blx_host_drain_wait(client, "n1", WAIT_MS, &error));
	cr_assert(count("v1", 1) == 0 && fewest_ready == 3);

	OK(blx_testcluster_cut(cluster, 2, BLX_TESTCLUSTER_ALL, &error));
	OK(blx_testcluster_sleep(cluster, 5000, &error));
	cr_assert(count("v1", 2) == 0 && count("v1", 3) == 3);
}

Test(workload_copies, get_a_good_version_and_return_from_a_bad_one)
{
	deploy();
	fewest_ready = 3;
	OK(roll_out("{\"command\":[\"v2\"]}"));
	cr_assert_eq(count("v2", 0), 3);

	cr_assert_eq(roll_out("{\"command\":[\"crash\"],\"failures_max\":1}"), BLX_EFAILED);
	cr_assert_not_null(strstr(error.message, "its index is damaged"), "%s", error.message);
	cr_assert_eq(roll_out("{\"command\":[\"hang\"]}"), BLX_EFAILED);
	cr_assert_not_null(strstr(error.message, "did not get healthy"), "%s", error.message);
	cr_assert_eq(count("v2", 0), 3);
	cr_assert_eq(fewest_ready, 2);
}

Test(workload_copies, of_a_failed_first_version_are_awaited_once_its_cause_is_gone)
{
	loading = "v1";
	OK(blx_deployment_define(client, "app", APP, 0, NULL, NULL, &error));
	cr_assert_eq(blx_deployment_wait(client, "app", 0, WAIT_MS, &error), BLX_EFAILED);
	cr_assert_not_null(strstr(error.message, "did not get healthy"), "%s", error.message);
	cr_assert_eq(blx_deployment_wait(client, "app", 0, WAIT_MS, &error), BLX_EFAILED);
	cr_assert_eq(blx_deployment_wait(client, "app", 0, 500, &error), BLX_EFAILED);
	loading = "hang";
	OK(blx_deployment_wait(client, "app", 0, WAIT_MS, &error));
	cr_assert_eq(count(NULL, 0), 3);
}

static int await_version(blx_client *by, void *data, blx_error *why)
{
	return blx_deployment_wait(by, "app", 2, WAIT_MS, why);
}

static void note_end(int code, const blx_error *why, void *data)
{
	*(int *)data = code;
}

Test(workload_copies, that_are_stopped_halfway_overrule_their_rollout)
{
	blx_op *op = NULL;
	int code = 1;

	deploy();
	OK(blx_deployment_set(client, "app", "{\"command\":[\"hang\"]}", 0, NULL, NULL, &error));
	OK(blx_async(client, await_version, note_end, &code, &op, &error));
	OK(blx_testcluster_sleep(cluster, 1000, &error));
	OK(roll_out("{\"wanted\":\"Stopped\"}"));
	OK(blx_testcluster_sleep(cluster, 1000, &error));
	blx_op_free(op);
	cr_assert_eq(code, BLX_ECONFLICT);
}

Test(workload_copies, of_a_complete_version_were_rolled_out_although_a_later_one_follows)
{
	deploy();
	OK(blx_deployment_set(client, "app", "{\"command\":[\"hang\"]}", 0, NULL, NULL, &error));
	OK(blx_deployment_wait(client, "app", 1, WAIT_MS, &error));
}

Test(workload_copies, that_stay_run_on_in_a_partition_and_end_after_it)
{
	deploy();
	OK(roll_out("{\"without_quorum\":\"stay\"}"));
	OK(blx_testcluster_cut(cluster, 1, BLX_TESTCLUSTER_ALL, &error));
	OK(blx_testcluster_sleep(cluster, 5000, &error));
	cr_assert(count("v1", 1) == 1 && count("v1", 0) == 4);
	OK(blx_testcluster_heal(cluster, &error));
	OK(blx_testcluster_sleep(cluster, 5000, &error));
	cr_assert_eq(count("v1", 0), 3);
}

Test(workload_copies, start_after_what_they_need_is_ready)
{
	static const char json[] = "{\"after\":[\"app\"]}";
	const blx_service_opts waits = {.size = sizeof waits, .wait = 1, .timeout_ms = WAIT_MS};
	blx_record *front = NULL;

	OK(blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &front, &error));
	OK(blx_workload_define(
		client, "front", "tenants", (const char *[]){"front", NULL}, front, 0, &error));
	blx_record_free(front);
	OK(blx_service_start(client, "front", NULL, &error));
	OK(blx_deployment_define(client, "app",
		"{\"manager\":\"driver:tenants\",\"copies\":2,\"command\":[\"v1\"],\"after\":["
		"\"db\"]}",
		0, NULL, NULL, &error));
	loading = "db";
	OK(blx_workload_define(
		client, "db", "tenants", (const char *[]){"db", NULL}, NULL, 0, &error));
	OK(blx_service_start(client, "db", NULL, &error));
	OK(blx_testcluster_sleep(cluster, 3000, &error));
	cr_assert(count("db", 0) == 1 && count(NULL, 0) == 0);

	loading = "";
	OK(blx_service_start(client, "front", &waits, &error));
	cr_assert(count("front", 0) == 1 && count("v1", 0) > 0);
}

static bool status_has(const char *part)
{
	char *status = NULL;
	bool has;

	OK(blx_deployment_status(client, "app", NULL, &status, &error));
	has = strstr(status, part) != NULL;
	blx_free(status);
	return has;
}

Test(workload_copies, that_find_no_node_keep_the_rollout_from_being_complete)
{
	deploy();
	OK(roll_out("{\"ports\":{\"http\":80}}"));
	OK(blx_deployment_set(client, "app", "{\"copies\":5}", 0, NULL, NULL, &error));
	OK(blx_testcluster_sleep(cluster, 2000, &error));
	cr_assert(status_has("\"rollout\":\"AwaitingCapacity\""));
	OK(roll_out("{\"copies\":3}"));
	cr_assert(status_has("\"rollout\":\"Complete\""));
}
