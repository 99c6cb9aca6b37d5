/* SPDX-License-Identifier: Apache-2.0 */
/* Clusters that follow each other. Each has one member in this process. */
#include "one.h"
#include "support/test.h"

#include <pthread.h>
#include <stdatomic.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

/* More of these than the history of a member holds. */
#define LARGE_LEN     (512 * 1024)
#define LARGE_COUNT   20

#define OK(one, call) cr_assert_eq(call, 0, "%s", (one)->error.message)

static struct one a;
static struct one b;
static struct one c;

static void begin(void)
{
	one_init(&a, false);
	one_init(&b, false);
}

static void end(void)
{
	one_finish(&a);
	one_finish(&b);
}

static void start(struct one *one)
{
	one_start(one);
	one->client = blx_node_client(one->node);
}

static int try_follow(struct one *one, const struct one *source, uint32_t flags)
{
	char address[192];

	(void)snprintf(address, sizeof address, "unix:/dev/null/s,unix:%s", source->socket_path);
	return blx_region_follow(one->client, address, flags, ONE_LONG_MS, &one->error);
}

/* Asks until the status has the text. Each answer takes a round of the member. */
static void wait_for_status(struct one *one, const char *text)
{
	bool has = false;

	while (!has) {
		char *json = NULL;
		int rv = blx_region_status(one->client, ONE_LONG_MS, &json, &one->error);

		cr_assert(rv == 0 || rv == BLX_ENOQUORUM, "%s", one->error.message);
		has = rv == 0 && strstr(json, text) != NULL;
		blx_free(json);
	}
}

static void follow(struct one *one, const struct one *source)
{
	OK(one, try_follow(one, source, 0));
	wait_for_status(one, "streaming");
}

static void promote(struct one *one, uint32_t flags)
{
	OK(one, blx_region_promote(one->client, flags, ONE_LONG_MS, &one->error));
}

static int try_put(struct one *one, const char *path)
{
	return blx_put(one->client, path, "x", 1, NULL, NULL, &one->error);
}

/* Returns the revision of the value. 0: there is none. */
static uint64_t revision_of(struct one *one, const char *path)
{
	blx_value *value = NULL;
	int rv = blx_get_consistent(one->client, path, NULL, &value, NULL, &one->error);
	uint64_t revision = rv == 0 ? blx_value_revision(value) : 0;

	cr_assert(rv == 0 || rv == BLX_ENOENT, "%s", one->error.message);
	blx_value_free(value);
	return revision;
}

/* Returns when the follower has all that the source has now. */
static void catch_up(struct one *one, struct one *source)
{
	uint64_t revision = one_put(source, "/mark", "x");

	while (revision_of(one, "/mark") != revision) {
	}
}

static void erase(struct one *one, const char *path)
{
	OK(one, blx_delete(one->client, path, NULL, NULL, &one->error));
}

Test(region, a_follower_has_the_values_and_revisions_of_its_source, .init = begin, .fini = end)
{
	uint64_t before = one_put(&a, "/before", "1");
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;
	uint64_t after;

	one_put(&a, "/:config/drain.parallel", "2");
	follow(&b, &a);
	OK(&b, blx_watch_open(b.client, "/after", NULL, &watch, &b.error));
	after = one_put(&a, "/after", "2");
	OK(&b, blx_watch_next(watch, ONE_LONG_MS, &event, &b.error));
	blx_watch_free(watch);
	cr_assert_eq(revision_of(&b, "/before"), before);
	cr_assert_eq(revision_of(&b, "/after"), after);
	cr_assert_eq(revision_of(&b, "/:config/drain.parallel"), 0);

	cr_assert_eq(try_put(&b, "/own"), BLX_EREADONLY);
	cr_assert_not_null(strstr(b.error.message, a.socket_path));
	one_put(&b, "/:config/drain.parallel", "3");

	one_stop(&b);
	erase(&a, "/before");
	start(&b);
	catch_up(&b, &a);
	cr_assert_eq(revision_of(&b, "/before"), 0);
	wait_for_status(&b, "\"lag_revisions\":0");
}

Test(region, a_follower_gets_an_image_if_the_history_is_too_short, .init = begin, .fini = end)
{
	char *large = calloc(1, LARGE_LEN + 1);
	uint64_t own;
	char path[32];
	int i;

	one_put(&a, "/gone", "1");
	follow(&b, &a);
	own = one_put(&b, "/:config/drain.parallel", "3");
	OK(&b, blx_region_pause(b.client, ONE_LONG_MS, &b.error));
	erase(&a, "/gone");
	memset(large, 'x', LARGE_LEN);
	for (i = 0; i < LARGE_COUNT + 6; i++) {
		(void)snprintf(path, sizeof path, "/large/%d", i % 6);
		one_put(&a, path, large);
	}
	free(large);
	cr_assert_neq(revision_of(&b, "/gone"), 0);

	OK(&b, blx_region_resume(b.client, ONE_LONG_MS, &b.error));
	catch_up(&b, &a);
	cr_assert_eq(revision_of(&b, "/gone"), 0);
	cr_assert_eq(revision_of(&b, "/:config/drain.parallel"), own);
	for (i = 0; i < 6; i++) {
		(void)snprintf(path, sizeof path, "/large/%d", i);
		cr_assert_eq(revision_of(&b, path), revision_of(&a, path));
	}
}

static void put_large(struct one *one, const char *dir)
{
	char *large = calloc(1, LARGE_LEN + 1);
	char path[32];
	int i;

	memset(large, 'x', LARGE_LEN);
	for (i = 0; i < LARGE_COUNT; i++) {
		(void)snprintf(path, sizeof path, "%s/%02d", dir, i);
		one_put(one, path, large);
	}
	free(large);
}

Test(region, a_follower_stops_at_its_quota_until_that_is_raised, .init = begin, .fini = end)
{
	one_put(&b, "/:config/quota.bytes", "1000000");
	put_large(&a, "/image");
	OK(&b, try_follow(&b, &a, 0));
	wait_for_status(&b, "exceed quota.bytes");
	cr_assert_eq(revision_of(&b, "/image/00"), 0);

	one_put(&b, "/:config/quota.bytes", "11000000");
	catch_up(&b, &a);
	put_large(&a, "/stream");
	wait_for_status(&b, "exceed quota.bytes");
	cr_assert_eq(revision_of(&b, "/stream/19"), 0);

	erase(&b, "/:config/quota.bytes");
	catch_up(&b, &a);
}

static void limit_memory(rlim_t mib)
{
	struct rlimit limit;

	cr_assert_eq(getrlimit(RLIMIT_RSS, &limit), 0);
	limit.rlim_cur = mib != 0 ? mib * 1024 * 1024 : limit.rlim_max;
	cr_assert_eq(setrlimit(RLIMIT_RSS, &limit), 0);
}

/* Each put_large() adds 10 MiB. An image takes its size twice until it is complete. */
Test(region, a_follower_without_a_quota_stops_before_its_memory_is_full, .init = begin, .fini = end)
{
	limit_memory(3);
	put_large(&a, "/image");
	OK(&b, try_follow(&b, &a, 0));
	wait_for_status(&b, "two thirds of this follower's memory of 3 MiB");
	cr_assert_eq(revision_of(&b, "/image/00"), 0);

	limit_memory(36);
	catch_up(&b, &a);
	put_large(&a, "/stream");
	catch_up(&b, &a); /* or the history of a may lose what b lacks, and b would need an image */
	put_large(&a, "/more");
	wait_for_status(&b, "two thirds of this follower's memory of 36 MiB");
	cr_assert_neq(revision_of(&b, "/stream/19"), 0);
	cr_assert_eq(revision_of(&b, "/more/19"), 0);

	one_put(&b, "/:config/quota.bytes", "40000000");
	catch_up(&b, &a);
	limit_memory(0);
}

Test(region, a_planned_switchover_and_the_way_back_lose_nothing, .init = begin, .fini = end)
{
	uint64_t last;
	uint64_t next;

	follow(&b, &a);
	OK(&b, blx_region_pause(b.client, ONE_LONG_MS, &b.error));
	last = one_put(&a, "/last", "1");
	promote(&b, 0);
	cr_assert_eq(revision_of(&b, "/last"), last);
	cr_assert_eq(try_put(&a, "/late"), BLX_EREADONLY);
	cr_assert_eq(blx_region_promote(a.client, 0, ONE_LONG_MS, &a.error), BLX_ECONFLICT);
	next = one_put(&b, "/next", "2");
	cr_assert_gt(next, last + UINT32_MAX);

	cr_assert_eq(try_follow(&b, &a, 0), BLX_ECONFLICT);
	follow(&a, &b);
	promote(&a, 0);
	cr_assert_eq(revision_of(&a, "/next"), next);
	cr_assert_gt(one_put(&a, "/back", "3"), next + UINT32_MAX);
	cr_assert_eq(try_put(&b, "/late"), BLX_EREADONLY);
	wait_for_status(&b, "\"epoch\":2");
}

Test(region, the_old_primary_is_fenced_and_lists_what_it_would_lose, .init = begin, .fini = end)
{
	char *diff;

	one_put(&a, "/changed", "old");
	one_put(&a, "/removed", "old");
	one_put(&a, "/theirs", "old");
	follow(&b, &a);
	OK(&b, blx_region_pause(b.client, ONE_LONG_MS, &b.error));
	one_put(&a, "/changed", "unsent");
	erase(&a, "/removed");
	one_stop(&a);
	cr_assert_eq(blx_region_promote(b.client, 0, 300, &b.error), BLX_ETIMEOUT);
	promote(&b, BLX_REGION_FORCE);
	one_put(&b, "/theirs", "new");
	one_put(&b, "/theirs-too", "new");

	start(&a);
	wait_for_status(&b, "writable");
	cr_assert_eq(try_put(&a, "/late"), BLX_EREADONLY);
	OK(&a, try_follow(&a, &b, 0));
	wait_for_status(&a, "diverged");
	one_stop(&a);
	start(&a);
	wait_for_status(&a, "diverged");
	OK(&a, blx_region_diff(a.client, NULL, ONE_LONG_MS, &diff, &a.error));
	cr_assert(strstr(diff, "\"/changed\"") != NULL && strstr(diff, "\"unsent\"") != NULL &&
			  strstr(diff, "\"/removed\",\"removed\":true") != NULL &&
			  strstr(diff, "theirs") == NULL,
		"%s", diff);
	blx_free(diff);
	cr_assert_eq(revision_of(&a, "/removed"), 0);

	OK(&a, blx_region_accept(a.client, ONE_LONG_MS, &a.error));
	catch_up(&a, &b);
	cr_assert_eq(revision_of(&a, "/changed"), revision_of(&b, "/changed"));
	cr_assert_neq(revision_of(&a, "/removed"), 0);
}

Test(region, two_promoted_followers_are_told_apart, .init = begin, .fini = end)
{
	one_init(&c, false);
	follow(&b, &a);
	follow(&c, &a);
	promote(&b, BLX_REGION_FORCE);
	wait_for_status(&b, "writable");
	wait_for_status(&c, "epoch 1 has begun");
	OK(&c, try_follow(&c, &b, 0));
	catch_up(&c, &b);

	follow(&a, &b);
	one_stop(&b);
	promote(&a, BLX_REGION_FORCE);
	promote(&c, BLX_REGION_FORCE);
	one_stop(&c);
	start(&b);
	wait_for_status(&a, "writable");
	start(&c);
	wait_for_status(&c, "demote one of the two");
	one_finish(&c);
}

Test(region, a_cluster_with_other_data_keeps_them_unless_told_otherwise, .init = begin, .fini = end)
{
	one_put(&b, "/own", "1");
	OK(&b, blx_region_demote(b.client, ONE_LONG_MS, &b.error));
	OK(&b, try_follow(&b, &a, 0));
	wait_for_status(&b, "diverged");

	promote(&b, BLX_REGION_FORCE);
	wait_for_status(&b, "writable");
	cr_assert_neq(revision_of(&b, "/own"), 0);
	one_put(&a, "/unfenced", "1");

	OK(&b, blx_region_demote(b.client, ONE_LONG_MS, &b.error));
	OK(&b, try_follow(&b, &a, BLX_REGION_DISCARD));
	catch_up(&b, &a);
	cr_assert_eq(revision_of(&b, "/own"), 0);
}

/* The switchover is ordered before the follower has seen the image that it may not install. */
Test(region, a_follower_that_diverges_during_a_switchover_does_not_fence_its_source, .init = begin,
	.fini = end)
{
	one_put(&b, "/own", "1");
	OK(&b, blx_region_demote(b.client, ONE_LONG_MS, &b.error));
	one_stop(&a);
	OK(&b, try_follow(&b, &a, 0));
	cr_assert_eq(blx_region_promote(b.client, 0, 200, &b.error), BLX_ETIMEOUT, "%s",
		b.error.message);
	start(&a);
	wait_for_status(&b, "diverged");

	one_stop(&b); /* so that all its requests have been sent */
	one_put(&a, "/unfenced", "1");
	start(&b);
}

Test(region, leases_end_only_at_the_primary, .init = begin, .fini = end)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	follow(&b, &a);
	opts.ttl_ms = 1000;
	OK(&a, blx_put(a.client, "/short", "x", 1, &opts, NULL, &a.error));
	catch_up(&b, &a);
	OK(&b, blx_region_pause(b.client, ONE_LONG_MS, &b.error));
	while (revision_of(&a, "/short") != 0) {
	}
	cr_assert_neq(revision_of(&b, "/short"), 0);
	promote(&b, BLX_REGION_FORCE);
	while (revision_of(&b, "/short") != 0) {
	}
}

Test(region, a_cluster_with_shards_feeds_gives_way_and_follows, .init = begin, .fini = end)
{
	char first[ONE_PATH_SIZE];
	char second[ONE_PATH_SIZE];
	uint64_t revision;

	follow(&b, &a);
	one_shard(&a, "/s", "1,2");
	one_put(&a, one_path_in(&a, "/s", 1, 0, first), "1");
	one_put(&a, one_path_in(&a, "/s", 2, 0, second), "2");
	catch_up(&b, &a);
	cr_assert_eq(revision_of(&b, first), revision_of(&a, first));
	erase(&a, first);
	catch_up(&b, &a);
	cr_assert_eq(revision_of(&b, first), 0);

	revision = one_put(&a, second, "3");
	promote(&b, 0);
	cr_assert_eq(revision_of(&b, second), revision);
	cr_assert_eq(try_put(&a, second), BLX_EREADONLY);
	OK(&b, blx_shard_wait(b.client, ONE_LONG_MS, &b.error));
	cr_assert_eq(one_group_of(&b, second), 2);

	revision = one_put(&b, second, "4");
	follow(&a, &b);
	cr_assert_eq(revision_of(&a, second), revision);
}

/* ---- a bank with shards ---- */

#define ACCOUNTS  12
#define OPENING   100
#define TELLERS   4
#define TRANSFERS 40 /* in each phase */

static atomic_uint transfers;
static atomic_bool is_closed;

static const char *account(unsigned i, char ret_path[ONE_PATH_SIZE])
{
	(void)snprintf(ret_path, ONE_PATH_SIZE, "/acct/%u", i);
	return ret_path;
}

static long number_of(const void *value, size_t len)
{
	char text[24];

	(void)snprintf(text, sizeof text, "%.*s", (int)len, (const char *)value);
	return strtol(text, NULL, 10);
}

/* Without an amount, the account is only read. */
static int book(blx_txn *txn, unsigned i, long amount)
{
	char path[ONE_PATH_SIZE];
	char text[24];
	blx_value *value;
	long balance;
	int rv = blx_get_consistent(a.client, account(i, path), NULL, &value, NULL, NULL);

	if (rv != 0) {
		return rv;
	}
	balance = number_of(blx_value_data(value), blx_value_len(value));
	blx_value_free(value);
	(void)snprintf(text, sizeof text, "%ld", balance);
	rv = blx_txn_if_value(txn, path, text, strlen(text));
	(void)snprintf(text, sizeof text, "%ld", balance + amount);
	return rv != 0 || amount == 0 ? rv : blx_txn_put(txn, path, text, strlen(text));
}

static void *tell(void *data)
{
	unsigned *seed = data;

	while (!atomic_load(&is_closed)) {
		unsigned from = (unsigned)rand_r(seed) % ACCOUNTS;
		long amount = 1 + rand_r(seed) % 50;
		blx_txn *txn = NULL;
		int rv = blx_txn_create(&txn);

		rv = rv != 0 ? rv : book(txn, from, -amount);
		rv = rv != 0 ? rv : book(txn, (from + 1 + (unsigned)amount % 5) % ACCOUNTS, amount);
		rv = rv != 0 ? rv : book(txn, (from + 7) % ACCOUNTS, 0);
		rv = rv != 0 ? rv : blx_txn_commit(a.client, txn, NULL, NULL, NULL);
		blx_txn_free(txn);
		atomic_fetch_add(&transfers, rv == 0);
	}
	return NULL;
}

/* What the follower has shown so far. */
struct audit {
	blx_watch *watch;
	long sum;
	long balances[ACCOUNTS];
	uint64_t versions[ACCOUNTS];
	unsigned transfers;
};

/* Each change must come once and in its order, so a cut in the place of the stream fails, too. */
static void audit_until(struct audit *audit, unsigned count)
{
	while (audit->transfers < count) {
		blx_event event = BLX_EVENT_INIT;
		long balance;
		long i;

		OK(&b, blx_watch_next(audit->watch, ONE_LONG_MS, &event, &b.error));
		cr_assert_eq(event.kind, BLX_EVENT_PUT);
		i = strtol(event.path + strlen("/acct/"), NULL, 10);
		balance = number_of(event.value, event.value_len);
		cr_assert_eq(event.version, ++audit->versions[i], "%s", event.path);
		audit->sum += balance - audit->balances[i];
		audit->balances[i] = balance;
		cr_assert(event.more || audit->sum == ACCOUNTS * OPENING, "%ld", audit->sum);
		audit->transfers += !event.more;
	}
}

static void audit_begin(struct audit *audit)
{
	char path[ONE_PATH_SIZE];
	unsigned i;

	*audit = (struct audit){.sum = ACCOUNTS * OPENING};
	for (i = 0; i < ACCOUNTS; i++) {
		one_put(&a, account(i, path), "100");
		audit->balances[i] = OPENING;
		audit->versions[i] = 1;
	}
	one_shard(&a, "/acct", "1,2");
	follow(&b, &a);
	OK(&b, blx_watch_open(b.client, "/acct/*", NULL, &audit->watch, &b.error));
}

Test(region, transfers_arrive_whole_while_slots_move, .init = begin, .fini = end)
{
	static const char *const phases[] = {"1,2,3", "2,3", NULL};
	unsigned seeds[TELLERS] = {1, 2, 3, 4};
	pthread_t tellers[TELLERS];
	char path[ONE_PATH_SIZE];
	struct audit audit;
	unsigned i;

	audit_begin(&audit);
	for (i = 0; i < TELLERS; i++) {
		cr_assert_eq(pthread_create(&tellers[i], NULL, tell, &seeds[i]), 0);
	}
	for (i = 0; i < sizeof phases / sizeof phases[0]; i++) {
		audit_until(&audit, atomic_load(&transfers) + TRANSFERS);
		if (i == 1) {
			OK(&b, blx_region_pause(b.client, ONE_LONG_MS, &b.error));
		}
		one_shard(&a, "/acct", phases[i]);
		OK(&b, blx_region_resume(b.client, ONE_LONG_MS, &b.error));
	}
	atomic_store(&is_closed, true);
	for (i = 0; i < TELLERS; i++) {
		cr_assert_eq(pthread_join(tellers[i], NULL), 0);
	}
	audit_until(&audit, atomic_load(&transfers));
	blx_watch_free(audit.watch);
	for (i = 0; i < ACCOUNTS; i++) {
		cr_assert_eq(revision_of(&b, account(i, path)), revision_of(&a, path));
	}
	wait_for_status(&b, "\"cut\":false");
}

Test(region, a_follower_of_shards_resumes_or_gets_a_cut, .init = begin, .fini = end)
{
	char *large = calloc(1, LARGE_LEN + 1);
	char path[ONE_PATH_SIZE];
	uint64_t revision = 0;
	int i;

	one_shard(&a, "/s", "1,2");
	one_path_in(&a, "/s", 2, 0, path);
	follow(&b, &a);
	one_stop(&b);
	revision = one_put(&a, path, "1");
	start(&b);
	while (revision_of(&b, path) != revision) {
	}
	wait_for_status(&b, "\"lag_revisions\":0");

	OK(&b, blx_region_pause(b.client, ONE_LONG_MS, &b.error));
	erase(&a, path);
	one_path_in(&a, "/s", 2, 1, path);
	memset(large, 'x', LARGE_LEN);
	for (i = 0; i < 6; i++) {
		revision = one_put(&a, path, large);
	}
	free(large);
	OK(&b, blx_region_resume(b.client, ONE_LONG_MS, &b.error));
	while (revision_of(&b, path) != revision) {
	}
	cr_assert_eq(revision_of(&b, one_path_in(&a, "/s", 2, 0, path)), 0);
	catch_up(&b, &a);
}

static void on_overwritten(int code, const blx_error *error, blx_txn_result *result, void *data)
{
	(void)error;
	cr_assert_eq(code, 0);
	blx_txn_result_free(result);
	(void)sem_post(data);
}

Test(region, a_follower_gets_the_last_overwrite_of_each_batch, .init = begin, .fini = end)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char paths[2][ONE_PATH_SIZE];
	blx_txn *txn = NULL;
	sem_t done;

	opts.timeout_ms = ONE_LONG_MS;
	one_shard(&a, "/s", "1,2");
	cr_assert_eq(sem_init(&done, 0, 0), 0);
	cr_assert_eq(blx_txn_create(&txn), 0);
	for (unsigned i = 0; i < 2; i++) {
		cr_assert_eq(
			blx_txn_put(txn, one_path_in(&a, "/s", 1 + i, 0, paths[i]), "1", 1), 0);
	}
	follow(&b, &a);
	for (unsigned round = 0; round < 3; round++) {
		unsigned left;

		for (left = 0; left < 20; left++) {
			OK(&a, blx_txn_commit_async(a.client, txn, &opts, on_overwritten, &done,
				       NULL, &a.error));
		}
		while (left > 0) {
			left -= sem_wait(&done) == 0;
		}
		for (unsigned i = 0; i < 2; i++) {
			char below[2 * ONE_PATH_SIZE + 8];

			(void)snprintf(below, sizeof below, "%s/end", paths[i]);
			one_put(&a, below, "1"); /* waits for the locks */
		}
		catch_up(&b, &a);
		for (unsigned i = 0; i < 2; i++) {
			cr_assert_eq(revision_of(&b, paths[i]), revision_of(&a, paths[i]));
		}
	}
	blx_txn_free(txn);
}
