/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the transactions that overwrite the same keys into batches. commit.h has the rules. */
#include "cluster/group/group.h"
#include "cluster/group/version.h"
#include "cluster/shard/commit_impl.h"
#include "core/base/mem.h"

/* A batch fits one entry of the log. */
#define BATCH_MAX     64
#define TXN_BYTES_MAX 8192

/* The attempts with one home and the same keys in other groups. Exists while it has any. */
struct blx__commit_queue {
	struct blx__table_link link;
	struct blx__shards *shards; /* borrowed */
	struct blx__list waiting;   /* for the next batch */
	struct blx__list batch;     /* in flight, by position */
	unsigned unvoted;           /* attempts of the batch that lack a vote */
	bool awaits_intents;        /* those of the first waiting attempt, which serve its batch */
	bool is_iterating;          /* over the batch, so no other may start */
};

static struct commit *commit_of(struct blx__list *link)
{
	return blx__container_of(link, struct commit, link);
}

/* ---- which attempts belong together ----------------------------------------------- */

struct signature {
	const struct commit *commit;
	unsigned lines;
	uint64_t hash;
};

static int sign_line(void *data, const struct blx__txn_line *line)
{
	struct signature *signature = data;
	unsigned group = signature->commit->groups[signature->lines++];

	if (group == signature->commit->attempt.home) {
		return 0;
	}
	signature->hash += blx__table_hash(line->key, line->key_len) * (2 * group + 1);
	return line->kind != BLX__TXN_PUT;
}

/* A retry goes alone, because a group may refuse to share the lock each time. A delegated write
 * may be a retry of the learner. */
static bool may_batch(const struct commit *commit)
{
	const struct blx__txn_reader *txn = &commit->txn;

	return commit->request->tries == 0 && !blx__request_is_direct(commit->request) &&
	       commit->write.session != 0 && txn->guards.count == 0 && !txn->has_else &&
	       !txn->ops.system && txn->len <= TXN_BYTES_MAX &&
	       blx__group_version(commit->shards->system) >= BLX__FORMAT_CONTENTION;
}

/* Finds or creates the queue. NULL: out of memory. Keys that collide share a queue, which is safe.
 * Homes must differ in the hash, so they are its highest byte. */
static struct blx__commit_queue *ensure_queue(const struct commit *commit, uint64_t keys)
{
	struct blx__table *queues = &commit->shards->commit_queues;
	uint64_t hash = (uint64_t)commit->attempt.home << 56 | keys >> 8;
	struct blx__table_link *link = blx__table_find(queues, hash);
	struct blx__commit_queue *queue;

	if (link != NULL) {
		return blx__container_of(link, struct blx__commit_queue, link);
	}
	queue = blx__calloc(1, sizeof *queue);
	if (queue == NULL || blx__table_add(queues, &queue->link, hash) != 0) {
		blx__free(queue);
		return NULL;
	}
	queue->shards = commit->shards;
	blx__list_init(&queue->waiting);
	blx__list_init(&queue->batch);
	return queue;
}

/* ---- batches ---------------------------------------------------------------------- */

static void start_batch(struct blx__commit_queue *queue)
{
	const struct blx__attempt *before = NULL;

	PRE(queue->unvoted == 0);

	queue->is_iterating = true;
	while (queue->unvoted < BATCH_MAX && !blx__list_empty(&queue->waiting)) {
		struct commit *commit = commit_of(blx__list_pop_front(&queue->waiting));

		if (blx__commit_prepare(commit, before)) {
			blx__list_push_back(&queue->batch, &commit->link);
			queue->unvoted++;
			before = &commit->attempt;
		}
	}
	queue->is_iterating = false;
}

void blx__commit_queue_start(struct blx__commit_queue *queue)
{
	queue->awaits_intents = false;
	start_batch(queue);
	if (blx__list_empty(&queue->batch)) {
		blx__table_remove(&queue->shards->commit_queues, &queue->link);
		blx__free(queue);
	}
}

void blx__commit_queue_advance(struct blx__commit_queue *queue)
{
	if (queue->is_iterating || queue->awaits_intents || !blx__list_empty(&queue->batch)) {
		return;
	}
	queue->awaits_intents = true;
	if (blx__list_empty(&queue->waiting) ||
		!blx__commit_send_intents(commit_of(queue->waiting.next))) {
		blx__commit_queue_start(queue);
	}
}

bool blx__commit_queue_takes(struct commit *commit)
{
	struct signature signature = {.commit = commit};

	if (may_batch(commit) && blx__txn_visit(&commit->txn, sign_line, &signature) == 0) {
		commit->queue = ensure_queue(commit, signature.hash);
	}
	if (commit->queue == NULL) {
		return false;
	}
	commit->has_waited =
		commit->queue->awaits_intents || !blx__list_empty(&commit->queue->batch);
	commit->request->group = commit->attempt.home;
	blx__list_push_back(&commit->queue->waiting, &commit->link);
	blx__commit_queue_advance(commit->queue);
	return true;
}

void blx__commit_queue_voted(struct blx__commit_queue *queue)
{
	struct blx__list *link;
	struct blx__list *next;
	bool may_commit = true;

	PRE(queue->unvoted > 0 && !queue->is_iterating);

	if (--queue->unvoted > 0) {
		return;
	}
	queue->is_iterating = true;
	blx__list_foreach_safe (link, next, &queue->batch) {
		may_commit = blx__commit_conclude(commit_of(link), may_commit);
	}
	queue->is_iterating = false;
	blx__commit_queue_advance(queue);
}
