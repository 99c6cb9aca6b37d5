/* SPDX-License-Identifier: Apache-2.0 */
/* What a member does differently under load. */
#include "rig.h"

#include <jansson.h>
#include <stdio.h>

enum { GROUPS = 16, VALUES = 48, VALUE_SIZE = 1 << 20 };

TestSuite(load, .fini = rig_end);

static json_int_t status_number(blx_client *client, const char *section, const char *name)
{
	json_int_t number = 0;
	char *text = NULL;
	json_t *status;

	OK(blx_status(client, 0, &text, &error));
	status = json_loads(text, 0, NULL);
	cr_assert_eq(json_unpack(status, "{s:{s:I}}", section, name, &number), 0);
	json_decref(status);
	blx_free(text);
	return number;
}

static void write_for(blx_client *client, unsigned ms)
{
	for (unsigned i = 0; i < ms; i += 100) {
		OK(rig_put(client, "/other", "x"));
		rig_sleep(100);
	}
}

Test(load, a_mass_delete_lowers_the_limit_of_the_log_when_writing_pauses)
{
	static char value[VALUE_SIZE];
	blx_write_opts opts = {.size = sizeof opts, .flags = BLX_DELETE_TREE};
	char path[RIG_PATH_SIZE];
	blx_client *client;
	json_int_t empty;
	json_int_t full;

	rig_begin(1, rig_first_seed());
	client = rig_open(1);
	write_for(client, 200);
	empty = status_number(client, "disk", "log_limit_bytes");
	for (int i = 0; i < VALUES; i++) {
		(void)snprintf(path, sizeof path, "/large/%d", i);
		OK(blx_put(client, path, value, sizeof value, NULL, NULL, &error));
	}
	write_for(client, 200);
	full = status_number(client, "disk", "log_limit_bytes");
	cr_assert_gt(full / 10 * 9, empty);

	OK(blx_delete(client, "/large", &opts, NULL, &error));
	write_for(client, 2000);
	cr_assert_gt(status_number(client, "disk", "log_limit_bytes"), full / 10 * 9);
	cr_assert_lt(status_number(client, "disk", "log_limit_bytes"), full);
	rig_sleep(10000);
	cr_assert_eq(status_number(client, "disk", "log_limit_bytes"), empty);
}

static void on_put(int code, const blx_error *why, uint64_t revision, void *data)
{
	cr_assert_eq(code, 0, "%s", why->message);
	++*(unsigned *)data;
}

/* A member ticks once a second here, so no tick makes up for a round that was forgotten. */
Test(load, writes_to_many_groups_wait_for_no_tick)
{
	blx_testcluster_opts opts = {.size = sizeof opts,
		.members = 1,
		.flags = BLX_TESTCLUSTER_VIRTUAL_TIME,
		.election_timeout_ms = 10000,
		.seed = rig_first_seed()};
	char path[RIG_PATH_SIZE];
	blx_client *client;
	unsigned begun = 0;
	unsigned done = 0;

	OK(blx_testcluster_create(&opts, &cluster, &error));
	client = rig_open(1);
	rig_shard(client, GROUPS, GROUPS);
	for (uint32_t stall_ms = 1; stall_ms < 30; stall_ms *= 2) {
		OK(blx_testcluster_disk_stall(cluster, 1, stall_ms, &error));
		for (int i = 0; i < 4 * GROUPS; i++) {
			(void)snprintf(path, sizeof path, "/a/%u", begun++);
			OK(blx_put_async(client, path, "x", 1, NULL, on_put, &done, NULL, &error));
			if (i % GROUPS == 0) {
				rig_sleep(1);
			}
		}
		rig_sleep(stall_ms + 50);
		cr_assert_eq(done, begun, "%u of %u", done, begun);
	}
}
