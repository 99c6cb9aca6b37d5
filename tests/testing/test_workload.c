/* SPDX-License-Identifier: Apache-2.0 */
/* A workload of the program's own driver, in a test cluster and in the simulator. */
#include "rig.h"

#include <blixard/blixard.h>
#include <blixard/sim.h>
#include <blixard/testcluster.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define MEMBERS 3

static struct host {
	const blx_workload *run; /* NULL: none */
	bool refuses;
	bool fails;
	bool has_crashed;
	bool is_loading;
	int polls; /* until a start or a stop is done */
	bool stops;
	unsigned leases_lost;
	uint64_t token;
} hosts[MEMBERS + 1];
static uint64_t last_token;
static unsigned owners;
static const char *fault;
static blx_client *client;
static const blx_service_opts waits = {.size = sizeof waits, .wait = 1, .timeout_ms = 20000};

static int can_accept(const blx_workload *workload, blx_error *why, void *data)
{
	(void)snprintf(why->message, sizeof why->message, "no disk for %s", workload->args[0]);
	return ((struct host *)data)->refuses ? BLX_ENOSPC : 0;
}

/* A paused member cannot end its run, but the run has no lease then. */
static int start(const blx_workload *workload, blx_error *why, void *data)
{
	struct host *host = data;

	for (int i = 1; i <= MEMBERS; i++) {
		if (hosts[i].run != NULL && (&hosts[i] == host || cluster != NULL ||
						    blx_workload_lease_ms(hosts[i].run) > 0)) {
			fault = "the workload is active twice";
		}
	}
	if (workload->token < last_token ||
		(workload->token == last_token && workload->token != host->token)) {
		fault = "the token has not risen";
	}
	owners += workload->token > last_token;
	last_token = host->token = workload->token;
	if (host->fails) {
		(void)snprintf(
			why->message, sizeof why->message, "%s is damaged", workload->args[0]);
		return BLX_ECONNECT;
	}
	host->run = workload;
	host->polls = 3;
	host->stops = false;
	return 0;
}

static void stop(const blx_workload *workload, void *data)
{
	struct host *host = data;

	host->polls = 3;
	host->stops = true;
}

static int observe(const blx_workload *workload, blx_error *why, void *data)
{
	struct host *host = data;

	if (host->polls > 0) {
		host->polls--;
		return host->stops ? BLX_WORKLOAD_RUNNING : BLX_WORKLOAD_STARTING;
	}
	if (!host->stops && !host->has_crashed) {
		(void)snprintf(why->message, sizeof why->message, "it loads its index");
		return host->is_loading ? BLX_WORKLOAD_NOT_READY : BLX_WORKLOAD_RUNNING;
	}
	host->run = NULL;
	host->has_crashed = false;
	return host->stops ? BLX_WORKLOAD_STOPPED : BLX_EIO;
}

static void lease_lost(const blx_workload *workload, void *data)
{
	struct host *host = data;

	fault = blx_workload_lease_ms(workload) > 0 ? "a lost lease has time left" : fault;
	host->leases_lost++;
	host->run = NULL;
}

static blx_driver_opts driver_of(uint32_t member)
{
	return (blx_driver_opts){.size = sizeof(blx_driver_opts),
		.name = "tenants",
		.can_accept = can_accept,
		.start = start,
		.stop = stop,
		.observe = observe,
		.lease_lost = lease_lost,
		.data = &hosts[member]};
}

static int define(blx_client *by)
{
	static const char *const settings[][2] = {{"host.lease", "800ms"}, {"fence.margin", "50ms"},
		{"health.degraded_after", "500ms"}, {"health.failed_after", "1s"}};
	static const char *const args[] = {"/data/acme", NULL};
	static const char json[] = "{\"stop_timeout\":100}";
	blx_record *record = NULL;
	int rv = blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &record, &error);

	for (size_t i = 0; rv == 0 && i < sizeof settings / sizeof settings[0]; i++) {
		rv = blx_config_set(by, settings[i][0], settings[i][1], 0, NULL, &error);
	}
	rv = rv != 0 ? rv : blx_workload_define(by, "acme", "tenants", args, record, 0, &error);
	blx_record_free(record);
	return rv;
}

/* Returns the only member that runs the workload under a lease; 0: none, or several. */
static uint32_t active(void)
{
	uint32_t found = 0;
	unsigned count = 0;

	for (uint32_t i = 1; i <= MEMBERS; i++) {
		if (blx_workload_lease_ms(hosts[i].run) > 0) {
			found = i;
			count++;
		}
	}
	return count == 1 ? found : 0;
}

/* The first members get the driver, and the workload starts on n1. */
static void begin(uint32_t drivers)
{
	blx_testcluster_opts opts = {.size = sizeof opts, .flags = BLX_TESTCLUSTER_VIRTUAL_TIME};
	blx_service_opts on_n1 = waits;

	OK(blx_testcluster_create(&opts, &cluster, &error));
	OK(blx_testcluster_client(cluster, BLX_TESTCLUSTER_ALL, NULL, &client, &error));
	OK(blx_testcluster_sleep(cluster, 1000, &error));
	OK(define(client));
	for (uint32_t i = 1; i <= MEMBERS; i++) {
		blx_driver_opts driver = driver_of(i);

		driver.name = i <= drivers ? "tenants" : "other";
		OK(blx_testcluster_add_driver(cluster, i, &driver, &error));
	}
	OK(blx_testcluster_sleep(cluster, 2000, &error));
	on_n1.node = "n1";
	OK(blx_service_start(client, "acme", &on_n1, &error));
	cr_assert_eq(active(), 1);
}

static void end(void)
{
	blx_testcluster_free(cluster);
	cr_assert_null(fault, "%s", fault);
}

static void assert_failure(int rv, const char *text)
{
	cr_assert_neq(rv, 0);
	cr_assert_not_null(strstr(error.message, text), "%s", error.message);
}

/* Leaves a record like that after a refused restart: a failure, and a process of an earlier
 * definition. But the restart itself was done. */
static void miss_a_failure(
	const char *name, const blx_record *service, const blx_record *migration, void *data)
{
	static const char *const args[] = {"/data/other", NULL};
	static const char json[] = "{\"stop_timeout\":100}";
	bool *is_done = data;
	blx_record *record = NULL;

	if (*is_done) {
		return;
	}
	*is_done = true;
	OK(blx_testcluster_sleep(cluster, 2000, &error)); /* the restart ends */
	hosts[1].has_crashed = true;
	OK(blx_testcluster_sleep(cluster, 5000, &error)); /* it runs again */
	OK(blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &record, &error));
	OK(blx_workload_define(client, name, "tenants", args, record, 0, &error));
	blx_record_free(record);
}

Test(workload, a_slow_caller_takes_no_later_failure_for_that_of_its_restart, .fini = end)
{
	blx_service_opts opts = waits;
	bool is_done = false;

	begin(MEMBERS);
	opts.on_progress = miss_a_failure;
	opts.data = &is_done;
	OK(blx_service_restart(client, "acme", &opts, &error));
	cr_assert_eq(active(), 1);
	OK(blx_service_restart(client, "acme", &waits, &error));
}

static unsigned many_started;
static unsigned many_observed;

static int start_one_of_many(const blx_workload *workload, blx_error *why, void *data)
{
	many_started++;
	return 0;
}

static int observe_one_of_many(const blx_workload *workload, blx_error *why, void *data)
{
	many_observed++;
	return BLX_WORKLOAD_RUNNING;
}

static void stop_one_of_many(const blx_workload *workload, void *data)
{
}

/* Each pass of the agent that starts something is followed by a poll of all workloads. */
Test(workload, a_host_that_gets_many_makes_few_passes)
{
	enum { MANY = 1000 };
	blx_testcluster_opts opts = {
		.size = sizeof opts, .members = 1, .flags = BLX_TESTCLUSTER_VIRTUAL_TIME};
	blx_driver_opts driver = {.size = sizeof driver,
		.name = "many",
		.start = start_one_of_many,
		.stop = stop_one_of_many,
		.observe = observe_one_of_many};
	static const char *const args[] = {"x", NULL};

	OK(blx_testcluster_create(&opts, &cluster, &error));
	OK(blx_testcluster_client(cluster, BLX_TESTCLUSTER_ALL, NULL, &client, &error));
	OK(blx_testcluster_sleep(cluster, 2000, &error));
	for (unsigned i = 0; i < 2 * MANY; i++) {
		char name[16];

		(void)snprintf(name, sizeof name, "s%u", i % MANY);
		OK(i < MANY ? blx_workload_define(client, name, "many", args, NULL, 0, &error)
			    : blx_service_start(client, name, NULL, &error));
	}
	OK(blx_testcluster_add_driver(cluster, 1, &driver, &error));
	for (unsigned ms = 0; many_started < MANY && ms < 5000; ms += 10) {
		OK(blx_testcluster_sleep(cluster, 10, &error));
	}
	cr_assert_eq(many_started, MANY);
	cr_assert_leq(many_observed / MANY, 15, "%u polls", many_observed);
	end();
}

Test(workload, migrates_or_returns_to_its_source)
{
	begin(2);
	assert_failure(blx_service_migrate(client, "acme", "n3", &waits, NULL, &error),
		"no driver tenants");
	hosts[2].refuses = true;
	assert_failure(blx_service_migrate(client, "acme", "n2", &waits, NULL, &error),
		"no disk for /data/acme");
	cr_assert_eq(owners, 1);

	hosts[2] = (struct host){.fails = true};
	assert_failure(blx_service_migrate(client, "acme", "n2", &waits, NULL, &error),
		"/data/acme is damaged");
	OK(blx_testcluster_sleep(cluster, 1000, &error));
	cr_assert_eq(active(), 1);
	cr_assert_eq(owners, 3);

	hosts[2].fails = false;
	OK(blx_service_migrate(client, "acme", "n2", &waits, NULL, &error));
	cr_assert_eq(active(), 2);
	OK(blx_host_drain(client, "n2", 0, 0, &error));
	OK(blx_host_drain_wait(client, "n2", 20000, &error));
	cr_assert_eq(active(), 1);
	cr_assert_eq(hosts[1].leases_lost + hosts[2].leases_lost, 0);
	end();
}

static bool is_ready(void)
{
	blx_record *record = NULL;
	int is = 0;

	OK(blx_testcluster_sleep(cluster, 500, &error));
	OK(blx_record_get(client, BLX_RECORD_SERVICE, "acme", NULL, &record, &error));
	OK(blx_service_is_ready(record, &is, &error));
	blx_record_free(record);
	return is != 0;
}

Test(workload, is_ready_when_its_driver_says_so)
{
	blx_service_opts patient = waits;

	begin(2);
	cr_assert(is_ready());
	hosts[1].is_loading = true;
	cr_assert_not(is_ready());
	assert_failure(blx_service_restart(client, "acme", &waits, &error), "it loads its index");
	hosts[1].is_loading = false;
	cr_assert(is_ready());

	hosts[2].is_loading = true;
	patient.timeout_ms = 90000;
	assert_failure(blx_service_migrate(client, "acme", "n2", &patient, NULL, &error),
		"it loads its index");
	cr_assert(is_ready());
	cr_assert_eq(active(), 1);
	end();
}

Test(workload, is_started_again_after_a_crash_and_ends_when_stopped)
{
	begin(1);
	hosts[1].has_crashed = true;
	OK(blx_testcluster_sleep(cluster, 500, &error));
	cr_assert_eq(active(), 0);
	OK(blx_testcluster_sleep(cluster, 3000, &error));
	cr_assert_eq(active(), 1);
	OK(blx_service_restart(client, "acme", &waits, &error));
	cr_assert_eq(owners, 1);
	OK(blx_service_stop(client, "acme", &waits, &error));
	cr_assert_null(hosts[1].run);
	OK(blx_service_remove(client, "acme", 0, &error));
	end();
}

Test(workload, fails_over_after_a_partition_and_a_kill)
{
	uint32_t second;

	begin(MEMBERS);
	OK(blx_testcluster_cut(cluster, 1, BLX_TESTCLUSTER_ALL, &error));
	OK(blx_testcluster_sleep(cluster, 4000, &error));
	second = active();
	cr_assert_gt(second, 1);
	cr_assert_eq(hosts[1].leases_lost, 1);
	OK(blx_testcluster_heal(cluster, &error));
	OK(blx_testcluster_sleep(cluster, 3000, &error));
	cr_assert_eq(active(), second);

	OK(blx_testcluster_kill(cluster, second, &error));
	OK(blx_testcluster_sleep(cluster, 4000, &error));
	cr_assert(active() != 0 && active() != second);
	cr_assert_eq(owners, 3);
	end();
}

Test(workload, that_stays_runs_without_a_quorum_and_moves_only_when_confirmed)
{
	const blx_workload *run;

	begin(MEMBERS);
	run = hosts[1].run;
	OK(blx_service_set(client, "acme", "{\"without_quorum\":\"stay\"}", 0, NULL, &error));
	OK(blx_testcluster_sleep(cluster, 500, &error));
	cr_assert_eq(blx_host_confirm_off(client, "n1", 0, &error), BLX_ECONFLICT);
	cr_assert_eq(blx_service_confirm_stopped(client, "acme", 0, &error), BLX_ECONFLICT);
	OK(blx_testcluster_cut(cluster, 1, BLX_TESTCLUSTER_ALL, &error));
	OK(blx_testcluster_sleep(cluster, 10000, &error));
	cr_assert_eq(hosts[1].run, run);
	cr_assert_eq(blx_workload_lease_ms(run), UINT32_MAX);
	hosts[1].has_crashed = true;
	OK(blx_testcluster_sleep(cluster, 3000, &error));
	cr_assert_eq(active(), 1);

	OK(blx_testcluster_kill(cluster, 1, &error));
	hosts[1].run = NULL;
	OK(blx_testcluster_sleep(cluster, 10000, &error));
	cr_assert_eq(active(), 0);
	OK(blx_host_confirm_off(client, "n1", 20000, &error));
	OK(blx_testcluster_sleep(cluster, 2000, &error));
	cr_assert_gt(active(), 1);
	end();
}

Test(workload, in_maintenance_is_left_alone_and_needs_its_lease_afterwards)
{
	const blx_workload *run;

	begin(MEMBERS);
	run = hosts[1].run;
	cr_assert_eq(blx_service_set_maintenance(client, "none", 1, 0, &error), BLX_ENOENT);
	OK(blx_host_set_maintenance(client, "n1", 1, 0, &error));
	cr_assert_eq(blx_workload_lease_ms(run), UINT32_MAX);
	OK(blx_host_set_maintenance(client, "n1", 0, 0, &error));
	OK(blx_testcluster_sleep(cluster, 500, &error));
	cr_assert_eq(hosts[1].run, run);
	cr_assert_leq(blx_workload_lease_ms(run), 10000);

	OK(blx_service_set_maintenance(client, "acme", 1, 0, &error));
	hosts[1].has_crashed = true;
	OK(blx_testcluster_sleep(cluster, 10000, &error));
	cr_assert_eq(active(), 0);
	OK(blx_service_set_maintenance(client, "acme", 0, 0, &error));
	OK(blx_testcluster_sleep(cluster, 2000, &error));
	cr_assert_eq(active(), 1);
	OK(blx_testcluster_cut(cluster, 1, BLX_TESTCLUSTER_ALL, &error));
	OK(blx_testcluster_sleep(cluster, 4000, &error));
	cr_assert_gt(active(), 1);
	end();
}

Test(workload, wrong_drivers_and_units_are_refused)
{
	blx_driver_opts driver = driver_of(1);
	blx_record *unit = NULL;

	begin(1);
	cr_assert_eq(blx_testcluster_add_driver(cluster, 1, &driver, &error), BLX_EEXIST);
	driver.stop = NULL;
	assert_failure(blx_testcluster_add_driver(cluster, 2, &driver, &error), "must not be NULL");
	cr_assert_eq(blx_node_add_driver(NULL, &driver, &error), BLX_EINVAL);
	assert_failure(blx_workload_define(client, "a", "a b", NULL, NULL, 0, &error), "1 to 16");
	OK(blx_record_create(BLX_RECORD_SERVICE, "{\"shared\":true}", 15, &unit, &error));
	assert_failure(blx_workload_define(client, "a", "b", NULL, unit, 0, &error), "shared");
	OK(blx_service_define(client, "web", unit, 0, &error));
	blx_record_free(unit);
	assert_failure(blx_service_start(client, "web", &waits, &error), "runs no services");
	end();
}

/* ---- in the simulator ---- */

static void setup(blx_sim *sim, blx_client *by, void *data)
{
	int rv;

	memset(hosts, 0, sizeof hosts);
	last_token = 0;
	blx_sim_sleep(sim, 1000);
	rv = define(by);
	for (uint32_t i = 1; rv == 0 && i <= MEMBERS; i++) {
		blx_driver_opts driver = driver_of(i);

		rv = blx_sim_add_driver(sim, i, &driver, &error);
	}
	if (rv != 0 || blx_service_start(by, "acme", NULL, &error) != 0) {
		blx_sim_fail(sim, error.message);
	}
}

static void act(blx_sim *sim, uint32_t actor, blx_client *by, void *data)
{
	char node[] = {'n', (char)('1' + blx_sim_random(sim, MEMBERS)), '\0'};
	struct host *host = &hosts[node[1] - '0'];

	host->refuses = blx_sim_random(sim, 6) == 0;
	host->fails = blx_sim_random(sim, 6) == 0;
	if (blx_sim_random(sim, 4) == 0) {
		(void)blx_host_drain(by, node, 0, 0, NULL);
	} else {
		(void)blx_service_migrate(by, "acme", node, NULL, NULL, NULL);
	}
	blx_sim_sleep(sim, 500);
	(void)blx_host_undrain(by, node, 0, NULL);
	host->refuses = host->fails = false;
}

static void check(blx_sim *sim, blx_client *by, void *data)
{
	for (int i = 0; i < 600 && active() == 0; i++) {
		blx_sim_sleep(sim, 100);
	}
	if (fault != NULL || active() == 0) {
		blx_sim_fail(sim, fault != NULL ? fault : "the workload runs nowhere");
	}
}

Test(workload, is_never_active_twice_under_faults)
{
	blx_sim_opts opts = {.size = sizeof opts,
		.actors = 1,
		.fault_ms = 3000,
		.setup = setup,
		.act = act,
		.check = check};
	blx_sim *sim = NULL;

	OK(blx_sim_create(&opts, &sim, &error));
	OK(blx_sim_search(sim, 1, 6, &error));
	blx_sim_free(sim);
	cr_assert_gt(owners, 12);
}
