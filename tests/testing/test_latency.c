/* SPDX-License-Identifier: Apache-2.0 */
/* Steps that must not wait for a heartbeat or a tick. Both come once a second here. */
#include "rig.h"

static void begin(void)
{
	blx_testcluster_opts opts = {.size = sizeof opts,
		.flags = BLX_TESTCLUSTER_VIRTUAL_TIME,
		.election_timeout_ms = 10000,
		.seed = rig_first_seed()};

	OK(blx_testcluster_create(&opts, &cluster, &error));
	rig_sleep(10000);
}

TestSuite(latency, .init = begin, .fini = rig_end);

Test(latency, a_follower_outside_the_majority_applies_an_entry_once_it_has_stored_it)
{
	uint32_t slow = rig_leader() % 3 + 1;
	blx_client *writer = rig_open(rig_leader());
	blx_client *reader = rig_open(slow);

	for (char path[] = "/a"; path[1] < 'f'; path[1]++) {
		blx_value *value = NULL;

		OK(blx_testcluster_disk_stall(cluster, slow, 50, &error));
		OK(rig_put(writer, path, "x"));
		rig_sleep(150);
		OK(blx_get(reader, path, NULL, &value, NULL, &error));
		blx_value_free(value);
	}
}

Test(latency, a_follower_applies_the_last_write_of_a_burst)
{
	blx_client *writer = rig_open(rig_leader());
	blx_client *reader = rig_open(rig_leader() % 3 + 1);

	for (char path[] = "/a"; path[1] < 'f'; path[1]++) {
		blx_value *value = NULL;

		for (int i = 0; i < 100; i++) {
			OK(rig_put(writer, "/burst", "x"));
		}
		OK(rig_put(writer, path, "x"));
		rig_sleep(30);
		OK(blx_get(reader, path, NULL, &value, NULL, &error));
		blx_value_free(value);
	}
}

static int start(const blx_workload *workload, blx_error *why, void *data)
{
	return 0;
}

static void stop(const blx_workload *workload, void *data)
{
}

Test(latency, the_steps_of_a_migration_follow_each_other_at_once)
{
	static const char *const targets[] = {"n2", "n3", "n1"};
	blx_driver_opts driver = {.size = sizeof driver, .name = "d", .start = start, .stop = stop};
	blx_service_opts opts = {.size = sizeof opts, .wait = 1, .node = "n1"};
	blx_client *client = rig_open(rig_leader());

	for (uint32_t i = 1; i <= 3; i++) {
		OK(blx_testcluster_add_driver(cluster, i, &driver, &error));
	}
	rig_sleep(10000);
	OK(blx_workload_define(client, "db", "d", NULL, NULL, 0, &error));
	OK(blx_service_start(client, "db", &opts, &error));
	opts.node = NULL;
	for (size_t i = 0; i < sizeof targets / sizeof targets[0]; i++) {
		uint64_t began_ms = rig_now_ms();

		OK(blx_service_migrate(client, "db", targets[i], &opts, NULL, &error));
		cr_assert_lt(rig_now_ms() - began_ms, 400, "it took %d ms",
			(int)(rig_now_ms() - began_ms));
	}
}
