/* SPDX-License-Identifier: Apache-2.0 */
/* What transactions and watches do while a part of the cluster is out. */
#include "rig.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALL BLX_TESTCLUSTER_ALL

/* ---- a group without a majority ---- */

struct outage {
	blx_client *client;
	bool has_failed;             /* commit_until_failure() has returned */
	unsigned lost;               /* a bit for each member that goes down */
	char dead[RIG_PATH_SIZE];    /* in the group that loses its majority */
	char healthy[RIG_PATH_SIZE]; /* in one that keeps it */
};

/* Chooses two voters of group 1, with or without its leader. Returns a group that outlasts them. */
static uint32_t choose_lost(blx_client *client, bool with_leader, unsigned *ret_lost)
{
	char path[RIG_PATH_SIZE];
	unsigned voters = rig_voters(client, 1);
	unsigned leader;

	rig_path_in(client, 1, "/a/k", path);
	leader = 1U << (rig_locate(client, path).leader[1] - '0');
	for (unsigned kept = 2; kept <= 1U << 5; kept <<= 1) {
		for (uint32_t group = 2; group <= 5; group++) {
			*ret_lost = voters & ~kept;
			if ((voters & kept) != 0 && (kept != leader) == with_leader &&
				__builtin_popcount(rig_voters(client, group) & *ret_lost) <= 1) {
				return group;
			}
		}
	}
	cr_assert_fail("all groups have the same voters");
	return 0;
}

/* The group of the least key is the home of a transaction. */
static struct outage outage_plan(bool with_leader, bool is_home)
{
	struct outage outage = {.has_failed = false};
	uint32_t member = 1;
	uint32_t healthy;

	rig_begin(5, 1);
	outage.client = rig_open(1);
	rig_shard(outage.client, 5, 5);
	healthy = choose_lost(outage.client, with_leader, &outage.lost);
	rig_path_in(outage.client, 1, is_home ? "/a/a" : "/a/z", outage.dead);
	rig_path_in(outage.client, healthy, "/a/m", outage.healthy);
	while ((outage.lost & 1U << member) != 0) {
		member++;
	}
	outage.client = rig_open(member);
	return outage;
}

/* act: blx_testcluster_power_off() or blx_testcluster_restart(). */
static void for_each_lost(
	const struct outage *outage, int (*act)(blx_testcluster *, uint32_t, blx_error *))
{
	for (uint32_t member = 1; member <= 5; member++) {
		if ((outage->lost & 1U << member) != 0) {
			OK(act(cluster, member, &error));
		}
	}
}

static struct outage outage_begin(bool with_leader, bool is_home)
{
	struct outage outage = outage_plan(with_leader, is_home);

	for_each_lost(&outage, blx_testcluster_power_off);
	return outage;
}

static void txn_fails(const struct outage *outage, bool writes)
{
	blx_txn *txn = NULL;

	OK(blx_txn_create(&txn));
	OK(writes ? blx_txn_put(txn, outage->dead, "t", 1) : blx_txn_get(txn, outage->dead));
	OK(writes ? blx_txn_put(txn, outage->healthy, "t", 1) : blx_txn_get(txn, outage->healthy));
	cr_assert_eq(blx_txn_commit(outage->client, txn, NULL, NULL, &error), BLX_ENOQUORUM, "%s",
		error.message);
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED, "%s", error.message);
	blx_txn_free(txn);
}

Test(outage, a_transaction_right_after_the_loss_of_a_majority_leaves_no_lock)
{
	for (unsigned kind = 0; kind < 4; kind++) {
		struct outage outage = outage_begin((kind & 1) != 0, (kind & 2) != 0);

		txn_fails(&outage, true);
		OK(rig_put(outage.client, outage.healthy, "after"));
		rig_end();
	}
}

Test(outage, a_member_with_a_slow_disk_invites_the_name_that_it_has_just_removed)
{
	blx_token_opts opts = {.size = sizeof opts, .role = BLX_TOKEN_LEARNER};
	blx_client *client;
	char *token = NULL;
	uint32_t slow;
	char name[16];

	rig_begin(5, 1);
	slow = rig_leader() % 5 + 1;
	(void)snprintf(name, sizeof name, "n%u", (unsigned)(slow % 5 + 1));
	opts.name = name;
	client = rig_open(slow);
	OK(blx_ready_wait(client, 0, &error));
	cr_assert_eq(blx_token_create(client, &opts, &token, &error), BLX_EEXIST);

	OK(blx_testcluster_disk_stall(cluster, slow, 1000, &error));
	OK(blx_member_remove(client, name, 0, &error));
	OK(blx_token_create(client, &opts, &token, &error));
	blx_free(token);
	rig_end();
}

static uint64_t revision_of(blx_client *client, const char *path)
{
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_value *value = NULL;

	OK(blx_get_consistent(client, path, NULL, &value, &info, &error));
	blx_value_free(value);
	return info.revision;
}

Test(outage, a_transaction_fails_at_once_if_a_group_is_known_to_have_no_quorum)
{
	struct outage outage = outage_begin(true, true);
	uint64_t began_ms;
	uint64_t revision;

	rig_sleep(10 * RIG_ELECTION_MS); /* until the member knows that group 1 has no leader */
	OK(rig_put(outage.client, outage.healthy, "before"));
	revision = revision_of(outage.client, outage.healthy);
	began_ms = rig_now_ms();
	txn_fails(&outage, true);
	txn_fails(&outage, false);
	cr_assert_eq(revision_of(outage.client, outage.healthy), revision);
	OK(rig_put(outage.client, outage.healthy, "after"));
	cr_assert_lt(rig_now_ms() - began_ms, RIG_ELECTION_MS / 4);
	rig_end();
}

static int commit_until_failure(blx_client *client, void *data, blx_error *why)
{
	const struct outage *outage = data;
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	rv = rv != 0 ? rv : blx_txn_put(txn, outage->dead, "t", 1);
	rv = rv != 0 ? rv : blx_txn_get(txn, outage->healthy);
	rv = rv != 0 ? rv : blx_txn_put(txn, outage->healthy, "t", 1);
	while (rv == 0) {
		rv = blx_txn_commit(client, txn, NULL, NULL, why);
	}
	blx_txn_free(txn);
	return rv;
}

static void on_failure(int code, const blx_error *why, void *data)
{
	struct outage *outage = data;

	outage->has_failed = true;
}

/* The coordinator aborts while it is cut off, and the home cannot end the part in its place. */
Test(outage, an_abort_is_repeated_until_the_prepared_group_answers)
{
	for (uint32_t member = 1; member <= 5; member++) {
		struct outage outage = outage_begin(true, true);

		if ((outage.lost & 1U << member) == 0) {
			outage.client = rig_open(member);
			OK(blx_async(outage.client, commit_until_failure, on_failure, &outage, NULL,
				&error));
			rig_sleep(RIG_ELECTION_MS / 2); /* until the healthy group has prepared */
			OK(blx_testcluster_cut(cluster, member, ALL, &error));
			rig_sleep(
				2 * BLX_TIMEOUT_DEFAULT_MS); /* until the first abort has failed */
			cr_assert(outage.has_failed);
			OK(blx_testcluster_heal(cluster, &error));
			rig_sleep(10 * RIG_ELECTION_MS); /* until the healthy group has a leader */
			OK(rig_put(outage.client, outage.healthy, "after"));
		}
		rig_end();
	}
}

/* Returns how many members name the healthy key, and no other, as locked by group 1. */
static unsigned count_naming(const struct outage *outage)
{
	unsigned count = 0;

	for (uint32_t member = 1; member <= 5; member++) {
		const char *path = NULL;
		char *text = NULL;
		json_t *status;
		json_t *locked;
		int home;

		if ((outage->lost & 1U << member) != 0) {
			continue;
		}
		OK(blx_shard_status(rig_open(member), NULL, &text, &error));
		status = json_loads(text, 0, NULL);
		locked = json_object_get(status, "locked");
		if (json_array_size(locked) > 0) {
			cr_assert_eq(json_unpack(locked, "[{s:i, s:[s!]}!]", "home", &home, "paths",
					     &path),
				0, "%s", text);
			cr_assert(home == 1 && strcmp(path, outage->healthy) == 0, "%s", text);
			count++;
		}
		json_decref(status);
		blx_free(text);
	}
	return count;
}

/* The loss hits the transactions at another step each time, until one stays undecided. */
Test(outage, the_status_names_the_keys_that_stay_locked_until_their_home_is_back)
{
	bool is_locked = false;

	for (uint32_t delay_ms = 20; !is_locked; delay_ms++) {
		struct outage outage = outage_plan(true, true);

		cr_assert_lt(delay_ms, 60, "no transaction has stayed undecided");
		OK(blx_async(
			outage.client, commit_until_failure, on_failure, &outage, NULL, &error));
		rig_sleep(delay_ms); /* transactions run */
		cr_assert_eq(count_naming(&outage), 0);
		for_each_lost(&outage, blx_testcluster_power_off);
		while (!outage.has_failed) {
			rig_sleep(RIG_ELECTION_MS); /* between two polls */
		}
		is_locked = rig_put(outage.client, outage.healthy, "during") != 0;
		cr_assert_eq(count_naming(&outage) >= 2, is_locked);
		if (is_locked) {
			for_each_lost(&outage, blx_testcluster_restart);
			OK(rig_put(outage.client, outage.healthy, "after"));
			cr_assert_eq(count_naming(&outage), 0);
		}
		rig_end();
	}
}

/* ---- a watch at a member that gets no changes ---- */

static blx_watch *watch_with_progress(blx_client *client, const char *pattern)
{
	blx_watch_opts opts = {.size = sizeof opts, .progress_ms = 100};
	blx_watch *watch = NULL;

	OK(blx_watch_open(client, pattern, &opts, &watch, &error));
	return watch;
}

/* Skips progress for at most 10 s. */
static int next_change(blx_watch *watch, blx_event *event)
{
	uint64_t until_ms = rig_now_ms() + 10000;
	int rv;

	do {
		cr_assert_lt(rig_now_ms(), until_ms, "the watch reports nothing but progress");
		rv = blx_watch_next(watch, 8000, event, &error);
	} while (rv == 0 && event->kind == BLX_EVENT_PROGRESS);
	return rv;
}

static void remove_n1(bool has_shards, bool has_progress)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watches[2] = {NULL};
	blx_client *other;

	rig_begin(4, 1);
	other = rig_open(2);
	if (has_shards) {
		rig_shard(other, 2, 4);
	}
	for (unsigned i = 0; i < 2; i++) {
		blx_client *client = rig_open(i == 0 ? 1 : ALL);

		if (has_progress) {
			watches[i] = watch_with_progress(client, "/a/k");
		} else {
			OK(blx_watch_open(client, "/a/k", NULL, &watches[i], &error));
		}
	}
	OK(blx_member_remove(other, "n1", 60000, &error));
	OK(rig_put(other, "/a/k", "v"));
	cr_assert_eq(next_change(watches[0], &event), BLX_EREMOVED, "%s", error.message);
	OK(next_change(watches[1], &event));
	cr_assert_str_eq(event.path, "/a/k");
	blx_watch_free(watches[0]);
	blx_watch_free(watches[1]);
	rig_end();
}

Test(outage, a_watch_at_a_removed_member_moves_on_or_ends)
{
	for (unsigned kind = 0; kind < 4; kind++) {
		remove_n1((kind & 1) != 0, (kind & 2) != 0);
	}
}

static bool knows_its_removal(blx_client *client)
{
	char *json = NULL;
	bool knows;

	OK(blx_status(client, 0, &json, &error));
	knows = strstr(json, "\"removed\"") != NULL;
	blx_free(json);
	return knows;
}

/* A member that restarts does not know at first that the removal is committed, and connects. */
Test(outage, a_removed_member_stays_removed_while_the_others_restart)
{
	blx_client *removed;

	rig_begin(3, 1);
	removed = rig_open(3);
	OK(blx_leader_transfer(rig_open(1), "n1", 0, &error));
	OK(blx_testcluster_cut(cluster, 3, 1, &error)); /* so its log lacks the removal */
	OK(blx_member_remove(rig_open(1), "n3", 60000, &error));
	OK(blx_testcluster_heal(cluster, &error));
	while (!knows_its_removal(removed)) {
		cr_assert_lt(rig_now_ms(), 60000);
		rig_sleep(10); /* between two polls */
	}
	for (uint32_t member = 1; member <= 2; member++) {
		OK(blx_testcluster_power_off(cluster, member, &error));
		OK(blx_testcluster_restart(cluster, member, &error));
		for (unsigned i = 0; i < 100; i++) {
			cr_assert(knows_its_removal(removed));
			rig_sleep(RIG_ELECTION_MS / 10); /* between two polls */
		}
	}
	rig_end();
}

Test(outage, a_watch_at_a_member_that_is_cut_off_moves_on_or_reports_no_progress)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *alone;
	blx_watch *moving;

	rig_begin(3, 1);
	alone = watch_with_progress(rig_open(1), "/k");
	moving = watch_with_progress(rig_open(ALL), "/k");
	OK(blx_testcluster_cut(cluster, 1, ALL, &error));
	OK(rig_put(rig_open(2), "/k", "v"));
	OK(next_change(moving, &event));
	cr_assert_eq(next_change(alone, &event), BLX_ETIMEOUT);
	cr_assert_not_null(strstr(error.message, "no quorum"), "%s", error.message);
	OK(blx_testcluster_heal(cluster, &error));
	OK(next_change(alone, &event));
	cr_assert_str_eq(event.path, "/k");
	blx_watch_free(alone);
	blx_watch_free(moving);
	rig_end();
}

/* ---- a watch that opens at a member whose replicas lag unequally ---- */

#define KEY "/a/k"

static void move_to(blx_client *client, const char *path, uint32_t group)
{
	uint64_t until_ms = rig_now_ms() + 10000;

	OK(blx_shard_move(client, "a", rig_locate(client, path).slot, group, 0, &error));
	while (rig_locate(client, path).group != group) {
		cr_assert_lt(rig_now_ms(), until_ms);
		rig_sleep(10); /* between two polls */
	}
}

/* The values of KEY count up to 4. The watch may begin with any, but must skip none. */
static void expect_no_gap(blx_watch *watch)
{
	blx_event event = BLX_EVENT_INIT;
	int last = 0;

	while (last != 4) {
		int value;

		OK(blx_watch_next(watch, 10000, &event, &error));
		if (strcmp(event.path, KEY) == 0) {
			value = *(const char *)event.value - '0';
			cr_assert(last == 0 || value == last + 1, "%d follows %d", value, last);
			last = value;
		}
	}
	cr_assert_eq(blx_watch_next(watch, 1000, &event, &error), BLX_ETIMEOUT, "an old change");
}

/* After a snapshot and a restart, the replica of the key's group has forgotten its moves. */
static void forget_moves(blx_client *writer, uint32_t member)
{
	enum { LARGE = 512 * 1024 };
	char *large = calloc(1, LARGE);

	for (unsigned i = 0; i < 6; i++) {
		OK(blx_put(writer, KEY "/large", large, LARGE, NULL, NULL, &error));
	}
	free(large);
	rig_sleep(6000); /* until the log has been quiet for long enough to cause a snapshot */
	OK(blx_testcluster_restart(cluster, member, &error));
	rig_sleep(10 * RIG_ELECTION_MS); /* until its replicas have heard their leaders */
}

/* Returns 0 if none is known, as during a transfer. */
static uint32_t leader_of(blx_client *client, uint32_t group)
{
	char path[RIG_PATH_SIZE];
	blx_shard_location location;

	rig_path_in(client, group, "/a/x", path);
	location = rig_locate(client, path);
	return location.leader[0] != '\0' ? (uint32_t)(location.leader[1] - '0') : 0;
}

/* The leaders may also differ between two transfers of the balancer, so this looks twice. */
static bool keep_own_leaders(blx_client *client, uint32_t a, uint32_t b)
{
	uint32_t of_a = leader_of(client, a);
	uint32_t of_b = leader_of(client, b);

	rig_sleep(5 * RIG_ELECTION_MS); /* between the two looks */
	return of_a != 0 && of_b != 0 && of_a != of_b && leader_of(client, a) == of_a &&
	       leader_of(client, b) == of_b;
}

static int open_wide(blx_client *client, blx_watch **ret_watch)
{
	blx_watch_opts opts = {.size = sizeof opts, .timeout_ms = 1000};

	return blx_watch_open(client, "/a/*", &opts, ret_watch, &error);
}

/* The member hears the leader of the target, but not that of the source. The slot that leaves the
 * target in exchange is a later move there. */
static void open_while_source_lags(bool forgets)
{
	blx_watch *watch = NULL;
	blx_client *writer;
	blx_client *reader;
	uint32_t source;
	uint32_t target;
	uint32_t member;

	rig_begin(3, 1);
	writer = rig_open(1);
	rig_shard(writer, 2, 4);
	source = rig_locate(writer, KEY).group;
	target = 3 - source;
	while (!keep_own_leaders(writer, source, target)) {
		cr_assert_lt(rig_now_ms(), 60000, "the leaders are not balanced");
	}
	member = 6 - leader_of(writer, source) - leader_of(writer, target);
	writer = rig_open(leader_of(writer, target));
	OK(blx_testcluster_cut(cluster, member, leader_of(writer, source), &error));
	OK(rig_put(writer, KEY, "1"));
	move_to(writer, KEY, target);
	OK(rig_put(writer, KEY, "2"));
	OK(rig_put(writer, KEY, "3"));
	rig_sleep(5 * RIG_ELECTION_MS); /* until the slot in exchange has moved, too */
	if (forgets) {
		forget_moves(writer, member);
	}
	reader = rig_open(member);
	if (open_wide(reader, &watch) != 0) {
		cr_assert(blx_err_is_temporary(error.code), "%s", error.message);
	}
	OK(blx_testcluster_heal(cluster, &error));
	if (watch == NULL) {
		OK(blx_ready_wait(reader, 0, &error));
		rig_sleep(10 * RIG_ELECTION_MS); /* until its replica of the source has caught up */
		OK(open_wide(reader, &watch));
	}
	OK(rig_put(writer, KEY, "4"));
	expect_no_gap(watch);
	blx_watch_free(watch);
	rig_end();
}

Test(outage, a_watch_skips_nothing_if_the_source_of_an_earlier_move_lags)
{
	open_while_source_lags(false);
}

Test(outage, a_watch_skips_nothing_if_the_target_has_forgotten_that_move)
{
	open_while_source_lags(true);
}
