/* SPDX-License-Identifier: Apache-2.0 */
/* What works on full disks. The public calls know no disk of a size, so this reaches into the lab.
 */
#include "sim/testing/cluster.h" /* first: its parameters would shadow the rig's variables */

#include "cluster/member/impl.h"
#include "rig.h"
#include "support/scratch.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* The log has the smallest segments that a disk gets, of 64 blocks. The deletes need several. */
enum { DISK_BYTES = 4 << 20, SEGMENT_BYTES = 256 << 10, DELETES = 200 };
enum { VALUE_SIZE = 3000, KEYS_MAX = 2000 };

/* The first segment of a log is smaller. A quiet member takes a snapshot after this many blocks. */
enum { FIRST_BLOCKS = 520 };

static blx_client *client; /* at member 3, whose disk has no bound */
static unsigned keys;

TestSuite(full_disk, .fini = rig_end);

static struct sim_disk *disk_of(uint32_t member)
{
	return &cluster->lab.members[member - 1].env.disk;
}

static const char *path_of(unsigned key)
{
	static char path[RIG_PATH_SIZE];

	(void)snprintf(path, sizeof path, "/a/%u", key);
	return path;
}

static int put_next(void)
{
	static const char value[VALUE_SIZE];
	int rv = blx_put(client, path_of(keys), value, sizeof value, NULL, NULL, &error);

	keys += rv == 0;
	return rv;
}

static void begin_with(uint64_t seed, uint32_t groups, uint64_t disk_bytes)
{
	rig_begin(3, seed);
	cluster->lab.segment_bytes = SEGMENT_BYTES;
	OK(blx_testcluster_restart(cluster, BLX_TESTCLUSTER_ALL, &error));
	client = rig_open(3);
	keys = 0;
	for (unsigned i = 0; i < FIRST_BLOCKS; i++) {
		OK(rig_put(client, "/other", "x"));
	}
	rig_sleep(10000); /* until a snapshot has released them */
	if (groups > 0) {
		rig_shard(client, groups, 4 * groups);
	}
	disk_of(1)->capacity = disk_bytes;
	disk_of(2)->capacity = disk_bytes;
	rig_sleep(2000); /* the members notice the new size */
}

static void begin(uint32_t groups, uint64_t disk_bytes)
{
	begin_with(rig_first_seed(), groups, disk_bytes);
}

static void put_until_refused(void)
{
	for (unsigned refused = 0; refused < 3;) {
		int rv;

		rig_sleep(refused * 2000); /* a snapshot may still free space */
		rv = put_next();
		cr_assert(rv == 0 || rv == BLX_ENOSPC, "%s", error.message);
		cr_assert_lt(keys, KEYS_MAX);
		refused = rv == 0 ? 0 : refused + 1;
	}
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
}

/* Another program takes all free space. */
static void fill(uint32_t member)
{
	json_int_t free_bytes = 0;
	char *text = NULL;
	json_t *status;

	rig_sleep(2000); /* the status gets a fresh figure */
	OK(blx_status(rig_open(member), 0, &text, &error));
	status = json_loads(text, 0, NULL);
	cr_assert_eq(json_unpack(status, "{s:{s:I}}", "disk", "free_bytes", &free_bytes), 0);
	disk_of(member)->capacity -= (uint64_t)free_bytes;
	json_decref(status);
	blx_free(text);
}

static const blx_read_opts consistent = {
	.size = sizeof consistent, .consistency = BLX_READ_LINEARIZABLE};

static void check_reads(void)
{
	OK(blx_barrier(client, &consistent, &error));
}

/* Deletes that free nothing must go on for ever too. */
static void check_frees_itself(void)
{
	blx_txn *txn;

	cr_assert_not_null(strstr(error.message, "deletes and reads work"), "%s", error.message);
	for (unsigned i = 0; i < DELETES; i++) {
		int rv = blx_delete(client, path_of(keys + i), NULL, NULL, &error);

		cr_assert(rv == 0 || rv == BLX_ENOENT, "delete %u: %s", i, error.message);
		if (i % 45 == 0) {
			OK(blx_testcluster_restart(cluster, 1 + i % 2, &error));
			check_reads();
		}
	}
	OK(blx_delete(client, path_of(0), NULL, NULL, &error));
	OK(blx_txn_create(&txn));
	for (unsigned i = 1; i < keys; i++) {
		OK(blx_txn_delete(txn, path_of(i)));
		if (i % 20 == 0 || i == keys - 1) {
			OK(blx_txn_commit(client, txn, NULL, NULL, &error));
			blx_txn_free(txn);
			OK(blx_txn_create(&txn));
		}
	}
	blx_txn_free(txn);
	rig_sleep(10000); /* until a snapshot has released the deleted values */
	OK(put_next());
}

static void check_filled_by_store(uint64_t seed)
{
	begin_with(seed, 0, DISK_BYTES);
	put_until_refused();
	cr_assert_gt(keys * VALUE_SIZE, DISK_BYTES / 5, "%u keys", keys);
	check_frees_itself();
}

Test(full_disk, a_cluster_frees_the_disks_that_its_store_has_filled)
{
	check_filled_by_store(rig_first_seed());
}

/* With this seed, member 3 leads, and the others get full just after their last entry. */
Test(full_disk, followers_shrink_their_logs_while_the_leader_refuses_puts)
{
	check_filled_by_store(11);
}

Test(full_disk, it_does_so_over_groups)
{
	begin(3, DISK_BYTES);
	put_until_refused();
	check_frees_itself();
}

static void check_after_another_program(uint64_t seed)
{
	begin_with(seed, 3, UINT64_C(1) << 30);
	while (keys < 100) {
		OK(put_next());
	}
	fill(1);
	fill(2);
	put_until_refused();
	check_frees_itself();
}

Test(full_disk, it_does_so_after_another_program_has_filled_them)
{
	check_after_another_program(rig_first_seed());
}

/* With this seed, member 2 crashes between the write of a snapshot and its record. */
Test(full_disk, a_snapshot_that_a_crash_has_left_makes_way_for_the_next)
{
	check_after_another_program(62);
}

/* With this seed, the puts end before member 2 has checked its disk. Only its log has seen it. */
Test(full_disk, puts_stop_in_time_when_only_the_log_has_found_the_disk_full)
{
	check_after_another_program(12);
}

/* With this seed, a follower's last segment fills with deletes while group 0 holds the older one.
 */
Test(full_disk, deletes_leave_a_place_for_the_entry_that_triggers_a_snapshot)
{
	check_after_another_program(17);
}

static void count_snapshot(const char *name, void *count)
{
	*(unsigned *)count += strncmp(name, "snapshot-", strlen("snapshot-")) == 0;
}

static unsigned count_snapshots(uint32_t member)
{
	const struct blx__files *files = cluster->lab.members[member - 1].env.env.files;
	unsigned count = 0;

	OK(files->ops->list(files, "/blixard/snapshots", count_snapshot, &count, &error));
	return count;
}

Test(full_disk, a_restart_keeps_the_older_snapshot_on_a_small_disk_with_space)
{
	begin(0, 200 << 20);
	for (unsigned i = 0; i < FIRST_BLOCKS; i++) {
		OK(rig_put(client, "/other", "x"));
	}
	rig_sleep(10000); /* until the next snapshot */
	cr_assert_eq(count_snapshots(1), 2);
	OK(blx_testcluster_restart(cluster, 1, &error));
	rig_sleep(3000);
	cr_assert_eq(count_snapshots(1), 2);
}

/* This fault also takes each block that a member frees, so no snapshot can be written. */
Test(full_disk, deletes_without_any_space_are_refused_and_reads_go_on)
{
	blx_error why;
	uint64_t began_ms;
	int rv = 0;

	begin(0, 0);
	while (keys < DELETES) {
		OK(put_next());
	}
	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_FULL, &error));
	OK(blx_testcluster_disk_fault(cluster, 2, BLX_DISK_FULL, &error));
	while (rv == 0 && keys > 1) {
		rv = blx_delete(client, path_of(--keys), NULL, NULL, &error);
	}
	why = error;
	for (unsigned i = 0; i < 20; i++) {
		cr_assert_eq(rv, BLX_ENOSPC, "try %u: %s", i, why.message);
		cr_assert_eq(why.outcome, BLX_OUTCOME_NOT_APPLIED, "%s", why.message);
		cr_assert_not_null(strstr(why.message, "no space either"), "%s", why.message);
		check_reads();
		rig_sleep(500); /* BLX__WAL_SPACE_MS: the log tries the disk again */
		began_ms = rig_now_ms();
		rv = blx_delete(client, path_of(0), NULL, NULL, &error);
		why = error;
		cr_assert_lt(rig_now_ms() - began_ms, RIG_ELECTION_MS);
	}
	cr_assert_eq(put_next(), BLX_ENOSPC);
	cr_assert_null(strstr(error.message, "deletes and reads work"), "%s", error.message);

	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_HEALTHY, &error));
	rig_sleep(3000); /* the log finds the space, and a leader is elected */
	OK(blx_delete(client, path_of(0), NULL, NULL, &error));
}

Test(full_disk, a_renewal_is_refused_only_if_it_must_remove_a_checkpoint)
{
	enum { TTL_MS = 600000 };
	uint64_t old = 0;
	uint64_t young = 0;

	begin(0, DISK_BYTES);
	OK(blx_lease_grant(client, TTL_MS, NULL, 0, &old, &error));
	rig_sleep(TTL_MS / 2); /* the leader writes a checkpoint */
	OK(blx_lease_grant(client, TTL_MS, NULL, 0, &young, &error));
	put_until_refused();
	OK(blx_lease_renew(client, young, 0, &error));
	cr_assert_eq(blx_lease_renew(client, old, 0, &error), BLX_ENOSPC, "%s", error.message);

	disk_of(1)->capacity = UINT64_C(1) << 30;
	disk_of(2)->capacity = UINT64_C(1) << 30;
	rig_sleep(3000); /* the members notice the new size */
	OK(blx_lease_renew(client, old, 0, &error));
}

/* What blx_node_ready_wait() would wait for; NULL: nothing. */
static const char *lack_of(uint32_t member)
{
	return cluster->lab.members[member - 1].node->lack;
}

Test(full_disk, a_follower_is_not_ready_while_it_lags)
{
	uint32_t leader;
	uint32_t follower;

	begin(0, 0);
	leader = rig_leader();
	follower = leader % 3 + 1;
	client = rig_open(leader);
	cr_assert_null(lack_of(follower));

	OK(blx_testcluster_disk_fault(cluster, follower, BLX_DISK_FULL, &error));
	while (keys < DELETES) {
		OK(put_next()); /* more than the segments that its log has in store */
	}
	rig_sleep(7000); /* a lag counts after about 6 s */
	cr_assert_not_null(lack_of(follower));
	cr_assert_str_eq(lack_of(follower), "it lags behind its leader");
	cr_assert_null(lack_of(leader));

	OK(blx_testcluster_disk_fault(cluster, follower, BLX_DISK_HEALTHY, &error));
	rig_sleep(3000); /* the log finds the space, and the member catches up */
	cr_assert_null(lack_of(follower), "%s", lack_of(follower));
}

Test(full_disk, a_member_with_a_full_disk_saves_a_backup)
{
	struct scratch scratch;

	begin(0, 0);
	while (keys < DELETES) {
		OK(put_next());
	}
	OK(blx_testcluster_disk_fault(cluster, 3, BLX_DISK_FULL, &error));
	scratch_init(&scratch);
	OK(blx_snapshot_save(client, scratch_path(&scratch, "first.db"), 0, &error));
	OK(blx_snapshot_save(client, scratch_path(&scratch, "second.db"), 0, &error));
	OK(blx_snapshot_verify(scratch_path(&scratch, "second.db"), &error));
	scratch_finish(&scratch);
}

/* No later entry tells that the last delete is committed, and the starts use up the log. */
Test(full_disk, a_sole_voter_starts_with_its_last_write_and_stops_in_time)
{
	blx_value *value = NULL;

	rig_begin(1, rig_first_seed());
	client = rig_open(1);
	OK(rig_put(client, "/gone", "x"));
	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_FULL, &error));
	put_until_refused();
	OK(blx_delete(client, "/gone", NULL, NULL, &error));
	for (unsigned i = 0; i < 50; i++) {
		OK(blx_testcluster_restart(cluster, 1, &error));
	}
	client = rig_open(1);
	cr_assert_eq(blx_barrier(client, &consistent, &error), BLX_ETIMEOUT, "%s", error.message);
	cr_assert_eq(blx_get(client, "/gone", NULL, &value, NULL, &error), BLX_ENOENT);

	uint64_t began_ms = rig_now_ms();

	OK(blx_testcluster_stop(cluster, 1, &error));
	cr_assert_lt(rig_now_ms() - began_ms, RIG_ELECTION_MS);
	OK(blx_testcluster_restart(cluster, 1, &error));
	OK(blx_testcluster_disk_fault(cluster, 1, BLX_DISK_HEALTHY, &error));
	rig_sleep(3000); /* the log finds the space */
	OK(rig_put(rig_open(1), "/other", "x"));
}
