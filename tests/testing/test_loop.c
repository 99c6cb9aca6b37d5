/* SPDX-License-Identifier: Apache-2.0 */
/* Leases, locks, watches, tokens and changes of members for a program that never waits. */
#include "rig.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define ALL    BLX_TESTCLUSTER_ALL
#define TTL_MS 1000

static blx_client *client;

static void begin(void)
{
	rig_begin(3, rig_first_seed());
	client = rig_open(ALL);
}

static size_t count_below(const char *path)
{
	blx_list_opts opts = {.size = sizeof opts, .consistency = BLX_READ_LINEARIZABLE};
	blx_list *list;
	size_t count;

	OK(blx_list_children(client, path, &opts, &list, &error));
	count = blx_list_count(list);
	blx_list_free(list);
	return count;
}

static void cut_all(void)
{
	OK(blx_testcluster_cut(cluster, 1, ALL, &error));
	OK(blx_testcluster_cut(cluster, 2, ALL, &error));
}

static void on_turn(int code, const blx_error *why, const char *json, void *data)
{
	(*(void (**)(void))data)();
}

/* Runs the function in a callback, where nothing may wait. */
static void on_the_loop(void (*function)(void))
{
	OK(blx_status_async(client, 0, on_turn, (void *)&function, NULL, &error));
	rig_sleep(10);
}

/* ---- locks --------------------------------------------------------------------------- */

struct contender {
	blx_lock *lock;
	char story[16]; /* '+': held; '-': lost; '.': ended otherwise */
	blx_error last;
	bool frees_when_held;
};

static void on_change(int code, const blx_error *why, void *data)
{
	struct contender *contender = data;

	cr_assert_eq(blx_lock_left_ms(contender->lock) > 0, code == 0);
	contender->story[strlen(contender->story)] =
		"+-."[(code != 0) + (code != 0 && code != BLX_ENOENT)];
	contender->last = *why;
	if (code == 0 && contender->frees_when_held) {
		blx_lock_free(contender->lock);
	}
}

static void contend(struct contender *contender, uint32_t flags, uint32_t timeout_ms)
{
	blx_lease_opts opts = {.size = sizeof opts,
		.ttl_ms = TTL_MS,
		.timeout_ms = timeout_ms,
		.holder = "me",
		.flags = flags,
		.on_change = on_change,
		.data = contender};
	uint64_t before_ms = rig_now_ms();

	OK(blx_lock_acquire(client, "l", &opts, &contender->lock, &error));
	cr_assert_eq(rig_now_ms(), before_ms);
	rig_sleep(50);
}

static int write_guarded(const blx_lock *lock)
{
	blx_txn *txn;
	int rv;

	OK(blx_txn_create(&txn));
	(void)blx_txn_if_held(txn, lock);
	(void)blx_txn_put(txn, "/guarded", "", 0);
	rv = blx_txn_commit(client, txn, NULL, NULL, NULL);
	blx_txn_free(txn);
	return rv;
}

Test(loop, a_lock_passes_on_past_waiters_that_are_late_or_freed, .init = begin, .fini = rig_end)
{
	struct contender all[5] = {[3] = {.frees_when_held = true}};

	for (int i = 0; i < 5; i++) {
		contend(&all[i], BLX_LOCK_FAIR, i == 1 ? 500 : BLX_FOREVER);
	}
	rig_sleep(3 * TTL_MS);
	cr_assert_str_eq(all[0].story, "+");
	cr_assert_eq(all[1].last.code, BLX_ETIMEOUT);
	cr_assert_not_null(strstr(all[1].last.message, "held by \"me\""));
	cr_assert_eq(
		count_below("/:locks/l"), 3, "a waiter that is late leaves before it is freed");
	cr_assert_eq(blx_lock_fd(all[0].lock), BLX_EINVAL);
	cr_assert_eq(write_guarded(all[0].lock), 0);

	blx_lock_free(all[2].lock);
	blx_lock_free(all[0].lock);
	rig_sleep(100);
	cr_assert(strcmp(all[0].story, "+") == 0 && all[2].story[0] == '\0');
	cr_assert(strcmp(all[3].story, "+") == 0 && strcmp(all[4].story, "+") == 0);
	blx_lock_free(all[4].lock);
	cr_assert_eq(write_guarded(all[1].lock), BLX_ECONFLICT, "not even for a free lock");
	blx_lock_free(all[1].lock);
	cr_assert_eq(count_below("/:leases"), 0);
}

Test(loop, a_lost_lock_stays_lost_without_the_flag, .init = begin, .fini = rig_end)
{
	struct contender one = {.lock = NULL};

	contend(&one, 0, 0);
	OK(blx_delete(client, "/:locks/l", NULL, NULL, &error));
	rig_sleep(100);
	cr_assert_eq(count_below("/:leases"), 0);
	rig_sleep(3 * TTL_MS);
	cr_assert_str_eq(one.story, "+-");
	blx_lock_free(one.lock);
}

Test(loop, a_candidacy_resumes_after_each_loss, .init = begin, .fini = rig_end)
{
	struct contender one = {.lock = NULL};
	uint64_t fence;

	cut_all();
	rig_sleep(TTL_MS);
	contend(&one, BLX_LEASE_RESUME, 0);
	rig_sleep(3 * BLX_TIMEOUT_DEFAULT_MS);
	cr_assert_str_eq(one.story, "");
	OK(blx_testcluster_heal(cluster, &error));
	rig_sleep(3 * TTL_MS);
	cr_assert_str_eq(one.story, "+");
	fence = blx_lock_fence(one.lock);

	OK(rig_put(client, "/:locks/l", "another"));
	rig_sleep(TTL_MS);
	cr_assert_str_eq(one.story, "+-+");
	cr_assert_gt(blx_lock_fence(one.lock), fence);

	cut_all();
	rig_sleep(TTL_MS + 50);
	cr_assert_str_eq(one.story, "+-+-");
	OK(blx_testcluster_heal(cluster, &error));
	rig_sleep(5 * TTL_MS);
	cr_assert_str_eq(one.story, "+-+-+");
	cr_assert_eq(write_guarded(one.lock), 0);
	blx_lock_free(one.lock);
}

Test(loop, a_lock_is_freed_at_any_moment_and_leaves_nothing, .init = begin, .fini = rig_end)
{
	blx_lease_opts opts = {.size = sizeof opts, .on_change = on_change};

	for (unsigned steps = 0; steps < 8; steps++) {
		struct contender one = {.lock = NULL};
		blx_value *value = NULL;

		opts.data = &one;
		OK(blx_lock_acquire(client, "l", &opts, &one.lock, &error));
		for (unsigned i = 0; i < steps; i++) { /* each takes a part of a millisecond */
			(void)blx_get(client, "/none", NULL, &value, NULL, NULL);
		}
		blx_lock_free(one.lock);
		rig_sleep(50);
		cr_assert_eq(count_below("/:leases") + count_below("/:locks"), 0, "%u", steps);
	}
}

static void never_lost(void *data)
{
	cr_assert_fail("the call has failed");
}

Test(loop, options_that_contradict_each_other_are_refused, .init = begin, .fini = rig_end)
{
	static const blx_lease_opts wrong[] = {{.flags = BLX_LEASE_RESUME},
		{.flags = BLX_LEASE_RESUME, .timeout_ms = 5, .on_change = on_change},
		{.on_lost = never_lost, .on_change = on_change},
		{.stop_fd = 1, .on_change = on_change}, {.ttl_ms = 1, .on_change = on_change}};
	blx_watch_opts resumes = {.size = sizeof resumes, .flags = BLX_WATCH_RESUME};
	blx_watch *watch = NULL;
	blx_lock *lock = NULL;

	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		blx_lease_opts opts = wrong[i];

		opts.size = sizeof opts;
		cr_assert_eq(
			blx_elect(client, "e", "", 0, &opts, &lock, NULL), BLX_EINVAL, "%zu", i);
	}
	cr_assert_eq(blx_elect(client, "e", NULL, 1, NULL, &lock, NULL), BLX_EINVAL);
	cr_assert_eq(blx_watch_open(client, "/a", &resumes, &watch, NULL), BLX_EINVAL);
}

/* ---- leases -------------------------------------------------------------------------- */

/* More than a handle may write at once. */
#define MANY (BLX_WRITES_DEFAULT + 200)

static blx_lease *leases[MANY];
static int held;

static void on_lease_change(int code, const blx_error *why, void *data)
{
	cr_assert_eq(code, 0, "%s", why->message);
	held++;
}

static void hold_many(void)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = TTL_MS, .on_change = on_lease_change};

	for (int i = 0; i < MANY; i++) {
		OK(blx_lease_hold(client, &opts, &leases[i], &error));
	}
}

static void free_many(void)
{
	for (int i = 0; i < MANY; i++) {
		blx_lease_free(leases[i]);
	}
}

Test(loop, one_callback_holds_and_frees_more_leases_than_it_may_write, .init = begin,
	.fini = rig_end)
{
	held = 0;
	on_the_loop(hold_many);
	rig_sleep(2 * TTL_MS);
	cr_assert_eq(held, MANY);
	cr_assert_eq(count_below("/:leases"), MANY);
	on_the_loop(free_many);
	rig_sleep(TTL_MS / 4);
	cr_assert_eq(count_below("/:leases"), 0);
}

static void sleep_when_lost(void *data)
{
	*(int *)data = 1;
	rig_sleep(10 * TTL_MS);
	*(int *)data = 2;
}

Test(loop, on_lost_delays_neither_renewals_nor_another_on_lost, .init = begin, .fini = rig_end)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = TTL_MS, .on_lost = sleep_when_lost};
	int stages[3] = {0};

	for (int i = 0; i < 3; i++) {
		opts.data = &stages[i];
		OK(blx_lease_hold(client, &opts, &leases[i], &error));
	}
	for (int i = 0; i < 2; i++) {
		OK(blx_lease_revoke(client, blx_lease_id(leases[i]), 0, &error));
	}
	rig_sleep(3 * TTL_MS);
	cr_assert(stages[0] == 1 && stages[1] == 1 && blx_lease_left_ms(leases[2]) > 0);
	for (int i = 0; i < 3; i++) {
		blx_lease_free(leases[i]);
		cr_assert_eq(stages[i], i < 2 ? 2 : 0);
	}
}

/* ---- watches ------------------------------------------------------------------------- */

static blx_watch *watch;
static char events[64]; /* a value's first byte; '-': a removal; 'S'ynced, 'C'ompacted, 'E'nd */

static void note_event(int code, const blx_error *why, const blx_event *event, void *data)
{
	char *next = events + strlen(events);

	if (code != 0) {
		*next = 'E';
	} else if (event->kind == BLX_EVENT_PUT) {
		*next = *(const char *)event->value;
	} else {
		*next = "  - C S"[event->kind];
	}
}

static void open_cache(void)
{
	blx_watch_opts opts = {.size = sizeof opts,
		.flags = BLX_WATCH_INITIAL | BLX_WATCH_NO_WAIT | BLX_WATCH_RESUME,
		.on_event = note_event};
	char position[BLX_WATCH_POSITION_SIZE];

	memset(events, 0, sizeof events);
	OK(blx_watch_open(client, "/a/*", &opts, &watch, &error));
	cr_assert_eq(blx_watch_position(watch, position, sizeof position, NULL), BLX_EBUSY);
}

static void read_events(void)
{
	blx_event event = BLX_EVENT_INIT;
	int rv;

	while ((rv = blx_watch_next(watch, 500, &event, &error)) == 0) {
		note_event(0, &error, &event, NULL);
	}
	cr_assert_eq(rv, BLX_ETIMEOUT, "%s", error.message);
}

/* The first value fills the buffer of the watch. The history then drops the next ones. */
static void fall_behind(const char *last)
{
	static char ballast[BLX_VALUE_LEN_MAX];

	OK(rig_put(client, "/a/2", "a"));
	rig_sleep(100);
	for (int i = 0; i < 9; i++) { /* the history also keeps each previous value */
		OK(blx_put(client, "/a/2", ballast, sizeof ballast, NULL, NULL, &error));
	}
	OK(rig_put(client, "/a/2", last));
	rig_sleep(1000);
	read_events();
}

static void resume_once(bool has_shards)
{
	blx_watch_opts opts = {.size = sizeof opts,
		.flags = BLX_WATCH_INITIAL | BLX_WATCH_RESUME,
		.buffer_bytes = 1};

	rig_sleep(2000); /* the leader writes the cluster version */
	if (has_shards) {
		rig_shard(client, 2, 4);
	}
	OK(rig_put(client, "/a/1", "1"));
	memset(events, 0, sizeof events);
	OK(blx_watch_open(client, "/a/*", &opts, &watch, &error));
	read_events();
	fall_behind("2");
	OK(blx_delete(client, "/a/1", NULL, NULL, &error));
	read_events();
	cr_assert_str_eq(events, "1SaC12S-");
	blx_watch_free(watch);
}

Test(loop, a_cache_resumes_and_says_so, .init = begin, .fini = rig_end)
{
	resume_once(false);
}

Test(loop, a_cache_of_several_groups_resumes, .init = begin, .fini = rig_end)
{
	resume_once(true);
}

Test(loop, only_a_watch_that_resumes_waits_for_a_quorum, .init = begin, .fini = rig_end)
{
	blx_watch_opts opts = {.size = sizeof opts, .flags = BLX_WATCH_INITIAL | BLX_WATCH_NO_WAIT};
	blx_event event = BLX_EVENT_INIT;
	blx_watch *once;

	OK(rig_put(client, "/a/1", "1"));
	cut_all();
	rig_sleep(TTL_MS);
	open_cache();
	blx_watch_free(watch); /* while it opens */
	on_the_loop(open_cache);
	OK(blx_watch_open(client, "/a/*", &opts, &once, &error));
	cr_assert_eq(blx_watch_next(once, 60000, &event, NULL), BLX_ENOQUORUM);
	blx_watch_free(once);
	rig_sleep(3 * BLX_TIMEOUT_DEFAULT_MS);
	cr_assert_str_eq(events, "");
	OK(blx_testcluster_heal(cluster, &error));
	rig_sleep(3000);
	cr_assert_str_eq(events, "1S");
	blx_watch_free(watch);
}

/* ---- tokens and members -------------------------------------------------------------- */

static void keep_code(int code, const blx_error *why, void *data)
{
	error = *why;
	*(int *)data = code;
}

static void on_token(int code, const blx_error *why, const char *token, void *data)
{
	cr_assert_eq(token != NULL && strlen(token) > 32, code == 0);
	keep_code(code, why, data);
}

static int make_token(const char *name, bool cancels)
{
	blx_token_opts opts = {.size = sizeof opts, .name = name};
	blx_op *op = NULL;
	int code = 1;

	OK(blx_token_create_async(client, &opts, on_token, &code, &op, &error));
	blx_op_cancel(cancels ? op : NULL);
	blx_op_free(op);
	rig_sleep(500);
	return code;
}

static int change(int kind, const char *name, const char *address)
{
	int code = 1;
	int rv = blx_member_change_async(
		client, kind, name, address, 0, keep_code, &code, NULL, NULL);

	rig_sleep(2000);
	return rv != 0 ? rv : code;
}

Test(loop, a_member_is_replaced_without_a_wait, .init = begin, .fini = rig_end)
{
	cr_assert_eq(make_token("n3", false), BLX_EEXIST);
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
	OK(change(BLX_MEMBER_TRANSFER, "n1", NULL));
	cr_assert_eq(rig_leader(), 1);
	OK(change(BLX_MEMBER_DEMOTE, "n3", NULL));
	OK(change(BLX_MEMBER_PROMOTE, "n3", NULL));
	cr_assert_eq(change(BLX_MEMBER_REMOVE, "n3", "10.0.0.9:7400"), BLX_EINVAL);
	cr_assert_eq(change(0, "n3", NULL), BLX_EINVAL);
	cr_assert_eq(change(BLX_MEMBER_REMOVE, "nobody", NULL), BLX_ENOTMEMBER);
	OK(change(BLX_MEMBER_REMOVE, "n3", NULL));
	cr_assert_eq(make_token("n3", true), BLX_ECANCELED);
	OK(make_token("n3", false));
	cr_assert_eq(count_below("/:tokens"), 1);
}
