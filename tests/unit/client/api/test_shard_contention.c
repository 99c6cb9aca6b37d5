/* SPDX-License-Identifier: Apache-2.0 */
/* Writers of one key take turns, and do not abort each other. */
#include "one.h"

#include "cluster/embed/node.h"
#include "cluster/shard/replica.h"
#include "support/test.h"

#include <semaphore.h>
#include <stdatomic.h>

#define WRITERS 24

static struct one one;
static char paths[4][ONE_PATH_SIZE]; /* in the group of that number */
static sem_t done;
static atomic_uint failures;

/* As of the last call of count(). */
static uint64_t retries;
static uint64_t entries; /* of group 2 */

static void on_count(struct blx__post *post)
{
	const struct blx__shards *shards = post->data;

	retries = shards->counters.retries;
	entries = blx__raft_last(blx__group_raft(shards->replicas[2]->group));
	(void)sem_post(&done);
}

static void wait_for(unsigned count)
{
	while (count > 0) {
		count -= sem_wait(&done) == 0;
	}
}

static void run_on_loop(void (*cb)(struct blx__post *post), void *data)
{
	static struct blx__post post;

	blx__post_init(&post, cb, data);
	blx__env_post(blx__group_env(blx__node_shards(one.node->node)->system), &post);
	wait_for(1);
}

static void count(void)
{
	run_on_loop(on_count, blx__node_shards(one.node->node));
}

static void begin(void)
{
	cr_assert_eq(sem_init(&done, 0, 0), 0);
	one_init(&one, false);
	one_stop(&one);
	one.election_timeout_ms = 20000; /* so that no wait ends on a slow machine */
	one_start(&one);
	one.client = blx_node_client(one.node);
	one_shard(&one, "/s", "1,2,3");
	for (unsigned i = 1; i <= 3; i++) {
		(void)one_put(&one, one_path_in(&one, "/s", i, 0, paths[i]), "0");
	}
	count();
}

static void end(void)
{
	one_finish(&one);
}

static void on_commit(int code, const blx_error *error, blx_txn_result *result, void *data)
{
	(void)error;
	(void)data;
	failures += code != 0;
	blx_txn_result_free(result);
	(void)sem_post(&done);
}

/* Runs on the loop, so that all writes arrive together. */
static void start_writers(struct blx__post *post)
{
	blx_txn *const *txns = post->data;
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	opts.timeout_ms = ONE_LONG_MS;
	for (unsigned i = 0; i < WRITERS; i++) {
		int rv = blx_txn_commit_async(
			one.client, txns[i % 2], &opts, on_commit, NULL, NULL, NULL);

		if (rv != 0) {
			on_commit(rv, NULL, NULL, NULL);
		}
	}
	(void)sem_post(&done);
}

/* groups: their digits. Group 0 is the home. */
static blx_txn *put_into(const char *groups, bool is_guarded)
{
	blx_txn *txn = NULL;

	cr_assert_eq(blx_txn_create(&txn), 0);
	if (is_guarded) {
		cr_assert_eq(blx_txn_if_exists(txn, paths[2]), 0);
	}
	for (; *groups != '\0'; groups++) {
		cr_assert_eq(
			blx_txn_put(txn, *groups == '0' ? "/home" : paths[*groups - '0'], "1", 1),
			0);
	}
	return txn;
}

/* The writers alternate between the transactions, which this frees. Returns their retries. */
static uint64_t contend(blx_txn *even, blx_txn *odd)
{
	blx_txn *txns[] = {even, odd};
	uint64_t before = retries;

	run_on_loop(start_writers, txns);
	wait_for(WRITERS);
	cr_assert_eq(failures, 0);
	blx_txn_free(even);
	blx_txn_free(odd);
	count();
	return retries - before;
}

Test(shard_contention, guarded_transactions_queue, .init = begin, .fini = end)
{
	cr_assert_eq(contend(put_into("02", true), put_into("02", true)), 0);
}

Test(shard_contention, a_transaction_with_two_parts_is_retried_once, .init = begin, .fini = end)
{
	cr_assert_lt(contend(put_into("023", true), put_into("032", true)), WRITERS);
}

Test(shard_contention, overwrites_share_their_entries, .init = begin, .fini = end)
{
	uint64_t before = entries;

	cr_assert_eq(contend(put_into("02", false), put_into("02", false)), 0);
	cr_assert_lt(entries - before, WRITERS / 2);
	cr_assert_eq(contend(put_into("0123", false), put_into("0123", false)), 0);
}
