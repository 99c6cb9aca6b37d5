/* SPDX-License-Identifier: Apache-2.0 */
/* A handle of three members leaves one that does not serve it. All times are the defaults. */
#include "rig.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALL     BLX_TESTCLUSTER_ALL
#define LONG_MS 600000
#define STEP_MS 100
#define SEEDS   4

enum fault { FROZEN, POWERED_OFF, CUT_OFF, DISK_HANGS, FAULTS };

static blx_client *client; /* begins at n1 */
static blx_client *writer; /* of n3 */

static void begin(uint64_t seed, const char *leader)
{
	blx_testcluster_opts opts = {.size = sizeof opts,
		.flags = BLX_TESTCLUSTER_VIRTUAL_TIME,
		.election_timeout_ms = 1000,
		.seed = seed};

	OK(blx_testcluster_create(&opts, &cluster, &error));
	rig_sleep(3000); /* the leader writes the cluster version */
	writer = rig_open(3);
	if (rig_leader() != (uint32_t)(leader[1] - '0')) {
		OK(blx_leader_transfer(writer, leader, 0, &error));
	}
	client = rig_open(ALL);
}

static void hit(enum fault fault)
{
	if (fault == FROZEN) {
		OK(blx_testcluster_pause(cluster, 1, LONG_MS, &error));
	} else if (fault == POWERED_OFF) {
		OK(blx_testcluster_power_off(cluster, 1, &error));
	} else if (fault == CUT_OFF) {
		OK(blx_testcluster_cut(cluster, 1, ALL, &error));
	} else {
		OK(blx_testcluster_disk_stall(cluster, 1, LONG_MS, &error));
	}
}

/* Returns the number of the member that the handle uses. */
static int member_used(void)
{
	char *text = NULL;
	json_t *status;
	int number;

	OK(blx_status(client, 0, &text, &error));
	status = json_loads(text, 0, NULL);
	number = json_string_value(json_object_get(status, "name"))[1] - '0';
	json_decref(status);
	blx_free(text);
	return number;
}

/* The fault begins at different times between two renewals. */
static void keep_lock(uint64_t seed, enum fault fault, const char *leader)
{
	blx_lock *lock = NULL;

	begin(seed, leader);
	OK(blx_lock_acquire(client, "l", NULL, &lock, &error));
	rig_sleep(3300 - (uint32_t)(seed % SEEDS) * 770);
	hit(fault);
	for (unsigned ms = 0; ms < 30000; ms += STEP_MS) {
		rig_sleep(STEP_MS);
		/* With less than a second, "blixard lock" ends its command. */
		cr_assert_gt(blx_lock_left_ms(lock), 1000,
			"seed %u, fault %d, leader %s, after %u ms", (unsigned)seed, fault, leader,
			ms);
	}
	blx_lock_free(lock);
	rig_end();
}

Test(silent, a_lock_outlasts_the_fault_of_its_member_whether_that_leads_or_not)
{
	for (uint64_t seed = rig_first_seed(); seed < rig_first_seed() + SEEDS; seed++) {
		for (enum fault fault = 0; fault < FAULTS; fault++) {
			keep_lock(seed, fault, "n1");
			keep_lock(seed, fault, "n2");
		}
	}
}

/* Writes the numbers up to 100 in ten seconds. Returns the longest delay of an event. */
static uint64_t count_through(const char *path, enum fault fault)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	uint64_t put_ms[100] = {0};
	uint64_t worst_ms = 0;
	unsigned seen = 0;
	char text[16];

	OK(blx_watch_open(client, path, NULL, &watch, &error));
	rig_sleep(60000); /* the handle has only sent its watch */
	for (unsigned i = 0; i < 100 || seen < 100; i++) {
		cr_assert_lt(i, 300, "fault %d: the watch has stopped at %u", fault, seen);
		if (i == 10) {
			hit(fault);
		}
		if (i < 100) {
			(void)snprintf(text, sizeof text, "%u", i);
			OK(rig_put(writer, path, text));
			put_ms[i] = rig_now_ms();
		}
		rig_sleep(STEP_MS);
		while (blx_watch_next(watch, 0, &event, &error) == 0) {
			uint64_t delay_ms = rig_now_ms() - put_ms[seen];

			(void)snprintf(text, sizeof text, "%u", seen++);
			cr_assert(event.value_len == strlen(text) &&
				  memcmp(event.value, text, event.value_len) == 0);
			worst_ms = delay_ms > worst_ms ? delay_ms : worst_ms;
		}
	}
	blx_watch_free(watch);
	return worst_ms;
}

Test(silent, a_handle_with_only_a_watch_goes_on_without_loss_or_repeat)
{
	for (enum fault fault = 0; fault < FAULTS; fault++) {
		begin(rig_first_seed(), "n2");
		cr_assert_lt(count_through("/k", fault), 4000, "fault %d", fault);
		rig_end();
	}
}

Test(silent, a_watch_leaves_a_member_that_lacks_only_the_changes_of_a_shard_group, .fini = rig_end)
{
	char path[RIG_PATH_SIZE];

	begin(rig_first_seed(), "n2");
	rig_shard(writer, 2, 4);
	rig_path_in(writer, 1, "/a/k", path);
	if (strcmp(rig_locate(writer, path).leader, "n1") == 0) {
		rig_path_in(writer, 2, "/a/k", path);
	}
	cr_assert_lt(count_through(path, DISK_HANGS), 10000);
}

Test(silent, a_call_that_waits_at_a_silent_member_ends_within_its_default_timeout)
{
	for (enum fault fault = 0; fault <= POWERED_OFF; fault++) {
		blx_value *value = NULL;

		begin(rig_first_seed(), "n2");
		rig_sleep(60000); /* the handle is idle */
		hit(fault);
		OK(rig_put(client, "/k", "v"));
		OK(blx_get_consistent(client, "/k", NULL, &value, NULL, &error));
		cr_assert_eq(blx_value_version(value), 1);
		blx_value_free(value);
		rig_end();
	}
}

Test(silent, a_handle_that_only_reads_locally_leaves_a_member_that_is_cut_off, .fini = rig_end)
{
	begin(rig_first_seed(), "n2");
	hit(CUT_OFF);
	for (unsigned ms = 0; member_used() == 1; ms += STEP_MS) {
		cr_assert_lt(ms, 4000);
		rig_sleep(STEP_MS);
	}
}

Test(silent, elections_short_pauses_and_long_calls_move_no_handle, .fini = rig_end)
{
	blx_read_opts future = {
		.size = sizeof future, .timeout_ms = 30000, .min_revision = 1000000};
	blx_value *value = NULL;
	blx_lock *lock = NULL;

	begin(rig_first_seed(), "n2");
	OK(blx_lock_acquire(client, "l", NULL, &lock, &error));
	cr_assert_eq(blx_get(client, "/k", &future, &value, NULL, &error), BLX_ETIMEOUT);
	for (unsigned i = 0; i < 10; i++) {
		uint32_t leader = rig_leader();

		OK(blx_testcluster_pause(cluster, leader, leader == 1 ? 900 : 4000, &error));
		rig_sleep(6130);
		OK(blx_testcluster_pause(cluster, 1, 1500, &error));
		rig_sleep(6000);
		cr_assert_eq(member_used(), 1, "round %u", i);
	}
	blx_lock_free(lock);
}

Test(silent, a_handle_stays_and_reads_locally_while_no_member_has_a_quorum, .fini = rig_end)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;

	begin(rig_first_seed(), "n2");
	OK(blx_watch_open(client, "/k", NULL, &watch, &error));
	OK(blx_testcluster_power_off(cluster, 2, &error));
	OK(blx_testcluster_cut(cluster, 3, ALL, &error));
	for (unsigned ms = 0; ms < 120000; ms += 5 * STEP_MS) {
		uint64_t asked_ms = rig_now_ms();

		cr_assert_eq(member_used(), 1, "after %u ms", ms);
		cr_assert_lt(rig_now_ms() - asked_ms, STEP_MS);
		rig_sleep(5 * STEP_MS);
	}
	OK(blx_testcluster_heal(cluster, &error));
	OK(blx_testcluster_cut(cluster, 1, ALL, &error));
	OK(blx_testcluster_restart(cluster, 2, &error));
	OK(blx_ready_wait(writer, 30000, &error));
	OK(rig_put(writer, "/k", "v"));
	OK(blx_watch_next(watch, 10000, &event, &error));
	blx_watch_free(watch);
}
