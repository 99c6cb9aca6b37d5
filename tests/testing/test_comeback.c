/* SPDX-License-Identifier: Apache-2.0 */
/* Restores and shares, with workloads that start and stop at once. */
#include "rig.h"

#include <blixard/blixard.h>
#include <blixard/testcluster.h>
#include <stdio.h>
#include <string.h>

#define MEMBERS 3

static blx_client *client;
static const blx_service_opts waits = {.size = sizeof waits, .wait = 1, .timeout_ms = 60000};
static int counts[MEMBERS + 1]; /* of the workloads at each member */
static const char *refused;     /* the workload that no member accepts */

static int can_accept(const blx_workload *workload, blx_error *why, void *data)
{
	return refused != NULL && strcmp(workload->name, refused) == 0 ? BLX_ENOSPC : 0;
}

static int start(const blx_workload *workload, blx_error *why, void *data)
{
	++*(int *)data;
	return 0;
}

static void stop(const blx_workload *workload, void *data)
{
	--*(int *)data;
}

static void begin(void)
{
	blx_testcluster_opts opts = {.size = sizeof opts, .flags = BLX_TESTCLUSTER_VIRTUAL_TIME};

	OK(blx_testcluster_create(&opts, &cluster, &error));
	OK(blx_testcluster_client(cluster, BLX_TESTCLUSTER_ALL, NULL, &client, &error));
	for (uint32_t i = 1; i <= MEMBERS; i++) {
		blx_driver_opts driver = {.size = sizeof driver,
			.name = "d",
			.can_accept = can_accept,
			.start = start,
			.stop = stop,
			.data = &counts[i]};

		OK(blx_testcluster_add_driver(cluster, i, &driver, &error));
	}
	OK(blx_testcluster_sleep(cluster, 3000, &error));
}

static void end(void)
{
	blx_testcluster_free(cluster);
}

static void run_on(const char *name, const char *node, const char *json)
{
	blx_service_opts opts = waits;
	blx_record *record = NULL;

	OK(blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &record, &error));
	OK(blx_workload_define(client, name, "d", NULL, record, 0, &error));
	blx_record_free(record);
	opts.node = node;
	OK(blx_service_start(client, name, &opts, &error));
}

typedef int (*moves_call)(blx_client *client, const char *node, int is_dry_run,
	const blx_service_opts *opts, char **ret_moves, blx_error *error);

/* expected has the name and the state of each move, such as "a Moved b Failed ". */
static void moves(moves_call call, const char *node, int is_dry_run, const char *expected)
{
	char found[256] = "";
	char *text = NULL;

	OK(call(client, node, is_dry_run, &waits, &text, &error));
	for (const char *at = strstr(text, "\"service\":"); at != NULL;
		at = strstr(at + 1, "\"service\":")) {
		const char *name = at + strlen("\"service\":\"");
		const char *state = strstr(at, "\"state\":") + strlen("\"state\":\"");
		size_t len = strlen(found);

		(void)snprintf(found + len, sizeof found - len, "%.*s %.*s ",
			(int)strcspn(name, "\""), name, (int)strcspn(state, "\""), state);
	}
	cr_assert_str_eq(found, expected, "%s", text);
	blx_free(text);
}

Test(comeback, a_restore_brings_back_what_a_drain_has_moved)
{
	char *text;

	begin();
	run_on("a", "n1", "{}");
	run_on("b", "n1", "{\"priority\":5}");
	run_on("c", "n1", "{}");
	run_on("d", "n1", "{}");
	run_on("other", "n2", "{}");
	OK(blx_host_drain(client, "n1", 0, 0, &error));
	OK(blx_host_drain_wait(client, "n1", 60000, &error));
	OK(blx_testcluster_sleep(cluster, 1000, &error));
	OK(blx_service_set_maintenance(client, "c", 1, 0, &error));
	cr_assert_eq(blx_host_fill(client, "n1", 1, &waits, &text, &error), BLX_ECONFLICT);
	cr_assert_eq(blx_host_restore(client, "n9", 1, &waits, &text, &error), BLX_ENOENT);

	moves(blx_host_restore, "n1", 1, "b Planned a Planned c Skipped d Planned ");
	cr_assert_eq(counts[1], 0);
	refused = "a";
	moves(blx_host_restore, "n1", 0, "b Moved a Failed c Skipped d Moved ");
	cr_assert_eq(counts[1], 2);
	refused = NULL;
	OK(blx_service_set(client, "a",
		"{\"constraints\":[{\"kind\":\"apart-from\",\"values\":[\"b\"]}]}", 0, NULL,
		&error));
	OK(blx_service_set_maintenance(client, "c", 0, 0, &error));
	moves(blx_host_restore, "n1", 0, "a Skipped c Moved ");
	end();
}

/* Only the leader has such a sample. */
static void has_sample(const char *sample)
{
	bool is_found = false;

	OK(blx_testcluster_sleep(cluster, 1500, &error));
	for (char member[] = "n1"; member[1] <= '0' + MEMBERS; member[1]++) {
		char *text = NULL;

		OK(blx_metrics_text(client, member, 0, &text, &error));
		is_found = is_found || strstr(text, sample) != NULL;
		blx_free(text);
	}
	cr_assert(is_found, "%s", sample);
}

Test(comeback, the_metrics_count_what_is_displaced_suspended_or_waiting)
{
	begin();
	run_on("a", "n1", "{}");
	run_on("b", "n1",
		"{\"ports\":{\"http\":80},\"constraints\":[{\"kind\":\"node\",\"values\":[\"n1\"]}]"
		"}");
	has_sample("blixard_services_without_endpoints 0\n");
	OK(blx_host_drain(client, "n1", 500, 0, &error));
	OK(blx_host_drain_wait(client, "n1", 60000, &error));
	has_sample("blixard_services_displaced 1\n");
	has_sample("blixard_services_waiting{cause=\"place\"} 1\n");
	has_sample("blixard_services_without_endpoints 1\n");
	OK(blx_service_set_maintenance(client, "a", 1, 0, &error));
	has_sample("blixard_services_in_maintenance 1\n");
	end();
}

Test(comeback, a_colocation_returns_as_one)
{
	begin();
	run_on("a", "n1", "{\"colocation\":\"ab\"}");
	run_on("b", "n1", "{\"colocation\":\"ab\",\"after\":[\"a\"]}");
	OK(blx_host_drain(client, "n1", 0, 0, &error));
	OK(blx_host_drain_wait(client, "n1", 60000, &error));
	cr_assert(counts[2] == 2 || counts[3] == 2);
	refused = "a";
	moves(blx_host_restore, "n1", 0, "a Failed b Failed ");
	refused = NULL;
	moves(blx_host_restore, "n1", 0, "a Moved b Moved ");
	cr_assert_eq(counts[1], 2);
	end();
}

Test(comeback, a_node_gets_its_share_and_no_more)
{
	begin();
	run_on("a", "n1", "{\"priority\":5}");
	run_on("b", "n1", "{\"constraints\":[{\"kind\":\"node\",\"values\":[\"n1\"]}]}");
	run_on("c", "n1", "{}");
	run_on("d", "n1", "{}");
	run_on("e", "n2", "{}");
	run_on("f", "n2", "{}");
	moves(blx_host_fill, "n3", 1, "c Planned d Planned ");
	cr_assert_eq(counts[3], 0);
	moves(blx_host_fill, "n3", 0, "c Moved d Moved ");
	cr_assert(counts[1] == 2 && counts[2] == 2 && counts[3] == 2);
	moves(blx_host_fill, "n3", 0, "");
	moves(blx_host_fill, "n1", 0, "");
	end();
}

Test(comeback, another_service_takes_the_place_of_one_that_the_node_refuses)
{
	begin();
	run_on("a", "n1", "{}");
	run_on("b", "n1", "{}");
	run_on("c", "n1", "{}");
	run_on("d", "n1", "{}");
	refused = "a";
	moves(blx_host_fill, "n3", 1, "a Planned b Planned ");
	moves(blx_host_fill, "n3", 0, "a Failed b Moved c Moved ");
	cr_assert(counts[1] == 2 && counts[3] == 2);
	end();
}

static void set_memory(const char *node, int memory)
{
	blx_record *record = NULL;

	OK(blx_record_get(client, BLX_RECORD_HOST, node, NULL, &record, &error));
	OK(blx_record_set_integer(record, "memory", memory, &error));
	OK(blx_record_set_json(record, "fixed", "[\"memory\"]", &error));
	OK(blx_record_cas(client, node, NULL, record, NULL, &error));
	blx_record_free(record);
}

Test(comeback, a_share_is_by_reserved_resources)
{
	begin();
	set_memory("n1", 1000);
	set_memory("n3", 3000);
	run_on("a", "n1", "{\"memory\":200}");
	run_on("b", "n1", "{\"memory\":200}");
	run_on("c", "n1", "{\"memory\":200}");
	run_on("d", "n1", "{\"memory\":200}");
	moves(blx_host_fill, "n3", 1, "a Planned b Planned c Planned ");
	end();
}
