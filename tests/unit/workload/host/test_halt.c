/* SPDX-License-Identifier: Apache-2.0 */
/* When a demoted cluster may say that a silent host has stopped its exclusive services. */
#include "workload/host/decide/halt.h"

#include "store/record/cluster/failover_times.h"
#include "store/record/table/fields.h"
#include "support/test.h"
#include "support/txns.h"
#include "workload/leader/decide/scene/scene.h"

#include <stdlib.h>

#define LEASE_MS 2000

static struct blx__tree *tree;
static struct blx__host host;
static struct blx__service service;

static void write_record(int kind, const char *path, const void *record)
{
	char *json = blx__record_encode(blx__record_of(kind), record, NULL);

	(void)tree_write(&tree, path, json, 1);
	free(json);
}

static void store(void)
{
	write_record(BLX_RECORD_HOST, "/:nodes/n1", &host);
	write_record(BLX_RECORD_SERVICE, "/:services/db", &service);
}

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
	host = (struct blx__host){.lease = LEASE_MS, .member = 1};
	service = (struct blx__service){.wanted = BLX_SERVICE_RUNNING,
		.state = BLX_SERVICE_RUNNING,
		.seen = BLX_SERVICE_RUNNING,
		.node = "n1",
		.owner = "n1",
		.seen_node = "n1",
		.epoch = 1};
	store();
}

static void end(void)
{
	blx__tree_unref(tree);
}

static bool has_reported(const char *node, void *data)
{
	return false;
}

static bool is_halted_after(int64_t ns)
{
	struct blx__halt halt = {.has_reported = has_reported};

	return blx__plan_is_halted(&halt, tree, ns);
}

static void assert_waits_for(int64_t lease_ms, int64_t stop_ms)
{
	int64_t fence_ns =
		blx__fence_ns(lease_ms, stop_ms, (int64_t)blx__failover_times_of(tree).margin_ns);

	cr_assert_not(is_halted_after(fence_ns - 1));
	cr_assert(is_halted_after(fence_ns));
}

Test(halt, the_slowest_exclusive_service_has_its_time_to_stop, .init = begin, .fini = end)
{
	assert_waits_for(LEASE_MS, BLX__STOP_TIMEOUT_MS);
	service.stop_agreed = 60000;
	store();
	assert_waits_for(LEASE_MS, 60000);
	service.shared = 1;
	store();
	assert_waits_for(LEASE_MS, BLX__STOP_TIMEOUT_MS);
}

Test(halt, a_host_with_an_invalid_record_has_the_longest_lease, .init = begin, .fini = end)
{
	(void)tree_write(&tree, "/:nodes/n1", "[]", 2);
	assert_waits_for(BLX__LEASE_MAX_MS, BLX__STOP_TIMEOUT_MS);
}

Test(halt, a_node_without_a_member_counts_only_while_a_service_names_it, .init = begin, .fini = end)
{
	host.member = 0;
	store();
	assert_waits_for(BLX__LEASE_MAX_MS, BLX__STOP_TIMEOUT_MS);
	service = (struct blx__service){0};
	store();
	cr_assert(is_halted_after(0));
}
