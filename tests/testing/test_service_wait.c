/* SPDX-License-Identifier: Apache-2.0 */
/* Calls that wait for a service, at a member whose replica lags. */
#include "rig.h"

#include <blixard/blixard.h>
#include <blixard/service.h>
#include <blixard/testcluster.h>

static void end(void)
{
	blx_testcluster_free(cluster);
}

static void note_wanted(
	const char *name, const blx_record *service, const blx_record *migration, void *data)
{
	(void)name;
	(void)migration;
	*(int64_t *)data = blx_record_integer(service, "wanted");
}

Test(service_wait, a_start_does_not_fail_for_the_reason_of_an_earlier_one, .fini = end)
{
	blx_testcluster_opts cluster_opts = BLX_TESTCLUSTER_OPTS_INIT;
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;
	int64_t wanted = BLX_SERVICE_UNKNOWN;
	blx_record *service = NULL;
	blx_client *client = NULL;
	uint32_t leader = 0;

	cluster_opts.flags = BLX_TESTCLUSTER_VIRTUAL_TIME;
	OK(blx_testcluster_create(&cluster_opts, &cluster, &error));
	OK(blx_testcluster_leader(cluster, 0, &leader, &error));
	OK(blx_testcluster_client(cluster, leader % 3 + 1, NULL, &client, &error));
	OK(blx_record_create(BLX_RECORD_SERVICE, "{\"shared\":true}", 15, &service, &error));
	OK(blx_service_define(client, "web", service, 0, &error));
	blx_record_free(service);
	opts.wait = 1;
	opts.on_progress = note_wanted;
	opts.data = &wanted;
	cr_assert_eq(blx_service_start(client, "web", &opts, &error), BLX_ENOPLACE);
	OK(blx_service_stop(client, "web", &opts, &error));
	OK(blx_testcluster_sleep(cluster, 1000, &error)); /* the replica gets all of that */

	OK(blx_testcluster_disk_stall(cluster, leader % 3 + 1, 500, &error));
	cr_assert_eq(blx_service_start(client, "web", &opts, &error), BLX_ENOPLACE);

	cr_assert_eq(wanted, BLX_SERVICE_RUNNING, "it has judged the record from before its write");
}
