/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/wait_queue.h"

#include "cluster/shard/replica.h"
#include "cluster/shard/run.h"
#include "cluster/shard/wait_queue_impl.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/machine/shard/ledger_command.h"

/* A step that may be part of a deadlock waits at most 2^8 ms. */
#define WAIT_SHIFT_MAX 8

static struct contender *first_of(struct blx__list *list)
{
	return blx__list_empty(list) ? NULL : blx__container_of(list->next, struct contender, link);
}

/* ---- contenders ------------------------------------------------------------------- */

/* Ends the wait, and returns the request. NULL: it did not wait. */
static struct blx__request *take_request(struct contender *contender)
{
	struct blx__request *request = contender->request;

	if (request != NULL) {
		blx__timer_stop(blx__group_env(contender->queue->group), &contender->timer);
		blx__request_release(request);
		contender->request = NULL;
	}
	return request;
}

static void destroy_contender(struct contender *contender)
{
	PRE(contender->request == NULL);

	blx__contender_release(contender);
	if (contender->part.at != NULL) {
		blx__table_remove(&contender->queue->parts, &contender->part);
	}
	blx__list_remove(&contender->link);
	blx__free(contender);
}

/* Queues for all locks at once, so the contenders of one group cannot deadlock. NULL: out of
 * memory. */
static struct contender *create_contender(
	struct blx__wait_queue *queue, const struct blx__ledger_command *step, unsigned lines)
{
	struct contender *contender =
		blx__calloc(1, sizeof *contender + lines * sizeof contender->claims[0]);
	int rv = 0;

	if (contender == NULL) {
		return NULL;
	}
	contender->queue = queue;
	blx__list_push_back(&queue->waiting, &contender->link);
	if (step->verb == BLX__VERB_PREPARE) {
		contender->attempt = step->attempt;
		rv = blx__table_add(&queue->parts, &contender->part, step->attempt.id);
	}
	if (rv != 0 || blx__txn_each_line(step->txn.data, step->txn.len, blx__contender_claim,
			       contender) != 0) {
		destroy_contender(contender);
		return NULL;
	}
	blx__contender_grant(contender);
	return contender;
}

/* Call just before its write is proposed. Only a part that has got its locks keeps them. */
static void let_pass(struct contender *contender)
{
	struct blx__group *group = contender->queue->group;

	if (contender->attempt.id == 0 || contender->missing > 0) {
		destroy_contender(contender);
		return;
	}
	contender->index = blx__raft_last(blx__group_raft(group)) + 1;
	contender->proposed_ns = blx__group_now_ns(group);
	move_to(&contender->queue->proposed, contender);
}

/* ---- waiting ---------------------------------------------------------------------- */

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct contender *contender = request->place;

	(void)holder;
	(void)take_request(contender);
	destroy_contender(contender);
}

static const struct blx__holder holder = {.forget = forget};

static void on_wait_over(struct blx__timer *timer)
{
	struct contender *contender = timer->data;

	move_to(&contender->queue->ready, contender);
	blx__replica_poll(blx__replica_of(contender->queue->group));
}

/* The wait ends early enough for the caller to learn that its write was not applied. */
static uint64_t wait_limit_ms(const struct blx__wait_queue *queue,
	const struct blx__request *request, const struct blx__ledger_command *step)
{
	uint64_t half_ms = blx__request_left_ms(request) / 2;
	uint64_t ms = blx__group_timeout_ns(queue->group) / BLX__NS_PER_MS;
	unsigned retries = step->attempt.retries;

	if (step->verb == BLX__VERB_NOTHING) {
		return half_ms;
	}
	if (step->verb == BLX__VERB_DECIDE || !step->attempt.is_ordered) {
		ms = (uint64_t)(retries > 0)
		     << (retries < WAIT_SHIFT_MAX ? retries : WAIT_SHIFT_MAX);
	}
	return ms < half_ms ? ms : half_ms;
}

static bool begin_wait(struct contender *contender, struct blx__request *request, uint64_t ms)
{
	struct blx__group *group = contender->queue->group;

	blx__timer_init(&contender->timer, on_wait_over, contender);
	if (ms == 0 || blx__timer_start_ms(blx__group_env(group), &contender->timer, ms) != 0) {
		return false;
	}
	contender->request = request;
	blx__request_hold(request, BLX__REQUEST_WORKING, &blx__group_info(group)->desk->working,
		&holder, contender);
	return true;
}

/* ---- arriving writes -------------------------------------------------------------- */

/* A write to this group alone becomes a step with only a transaction. Returns false if the write
 * cannot concern the queue, or is malformed. */
static bool decode_step(const struct blx__wait_queue *queue, const struct blx__request *request,
	struct blx__ledger_command *ret_step)
{
	struct blx__command command;

	if (blx__command_decode(request->body, request->body_len, &command) != 0) {
		return false;
	}
	if (command.kind == BLX__COMMAND_LEDGER) {
		return blx__ledger_command_get(command.body, command.body_len, ret_step) == 0;
	}
	if (queue->locks.count == 0) {
		return false;
	}
	*ret_step = (struct blx__ledger_command){.txn = {command.body, command.body_len}};
	return true;
}

static void finish_parts(struct blx__wait_queue *queue, struct blx__span list)
{
	for (size_t at = 0; at < list.len; at += BLX__FINISH_LEN) {
		struct blx__table_link *link =
			blx__table_find(&queue->parts, blx__load_u64(list.data + at));

		if (link != NULL) {
			struct contender *part = blx__container_of(link, struct contender, part);
			struct blx__request *request = take_request(part);

			destroy_contender(part);
			if (request != NULL) {
				blx__request_fail(request, BLX__ELOCKED, "the attempt has ended");
			}
		}
	}
}

struct scan {
	const struct blx__wait_queue *queue;
	unsigned lines;
	bool meets_lock;
};

static int scan_line(void *data, const struct blx__txn_line *line)
{
	struct scan *scan = data;

	scan->lines++;
	scan->meets_lock |= blx__wait_queue_has_lock(scan->queue, line);
	return 0;
}

/* NULL: the step needs no place in the queue. A second copy of a PREPARE gets none. */
static struct contender *enqueue(
	struct blx__wait_queue *queue, const struct blx__ledger_command *step)
{
	struct scan scan = {.queue = queue};

	if (step->txn.len == 0 ||
		blx__txn_each_line(step->txn.data, step->txn.len, scan_line, &scan) != 0) {
		return NULL;
	}
	if (step->verb == BLX__VERB_PREPARE
			? blx__table_find(&queue->parts, step->attempt.id) != NULL
			: !scan.meets_lock) {
		return NULL;
	}
	return create_contender(queue, step, scan.lines);
}

bool blx__wait_queue_admits(struct blx__wait_queue *queue, struct blx__request *request)
{
	struct blx__ledger_command step;
	struct contender *contender;

	if (!decode_step(queue, request, &step)) {
		return true;
	}
	if (step.verb == BLX__VERB_FINISH) {
		finish_parts(queue, step.bytes);
	}
	contender = enqueue(queue, &step);
	if (contender == NULL) {
		return true;
	}
	/* The earlier parts of a batch may be ready, and must be proposed first. */
	if ((contender->missing > 0 || first_of(&queue->ready) != contender) &&
		begin_wait(contender, request, wait_limit_ms(queue, request, &step))) {
		return false;
	}
	/* The state machine would let a reader overtake a waiting writer. */
	if (contender->missing > 0 && step.verb == BLX__VERB_PREPARE) {
		destroy_contender(contender);
		blx__request_fail(request, BLX__ELOCKED, "another transaction has the lock");
		return false;
	}
	let_pass(contender);
	return true;
}

/* ---- the queue -------------------------------------------------------------------- */

void blx__wait_queue_init(struct blx__wait_queue *queue, struct blx__group *group)
{
	*queue = (struct blx__wait_queue){.group = group};
	blx__list_init(&queue->waiting);
	blx__list_init(&queue->ready);
	blx__list_init(&queue->proposed);
	blx__list_init(&queue->prepared);
}

void blx__wait_queue_clear(struct blx__wait_queue *queue)
{
	struct blx__list *lists[] = {
		&queue->prepared, &queue->proposed, &queue->waiting, &queue->ready};
	struct contender *contender;

	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		while ((contender = first_of(lists[i])) != NULL) {
			struct blx__request *request = take_request(contender);

			destroy_contender(contender);
			if (request != NULL) {
				blx__group_defer(queue->group, request);
			}
		}
	}
	POST(queue->locks.count == 0 && queue->parts.count == 0);
	blx__table_finish(&queue->locks);
	blx__table_finish(&queue->parts);
	blx__wait_queue_init(queue, queue->group);
}

/* No FINISH follows a refused PREPARE. If the PREPARE is only in a later entry, the next waiter
 * comes too early, and is retried. */
static void drop_refused(struct blx__wait_queue *queue)
{
	struct blx__machine_inside inside = blx__group_inside(queue->group);
	struct contender *part;

	while ((part = first_of(&queue->proposed)) != NULL && part->index <= inside.meta->index) {
		if (blx__ledger_get(inside.ledger,
			    blx__ledger_key1(BLX__LEDGER_PREPARED, part->attempt.id)) != NULL) {
			move_to(&queue->prepared, part);
		} else {
			destroy_contender(part);
		}
	}
}

/* An old part may stay for long, and writes that waited for it would block their other keys. */
static void drop_old(struct blx__wait_queue *queue, struct blx__list *parts)
{
	struct contender *part;

	while ((part = first_of(parts)) != NULL &&
		blx__group_now_ns(queue->group) - part->proposed_ns >
			blx__group_timeout_ns(queue->group)) {
		destroy_contender(part);
	}
}

void blx__wait_queue_poll(struct blx__wait_queue *queue)
{
	struct contender *contender;

	if (queue->locks.count == 0 && queue->parts.count == 0) {
		return;
	}
	if (!blx__group_is_leader(queue->group)) {
		blx__wait_queue_clear(queue);
		return;
	}
	drop_refused(queue);
	drop_old(queue, &queue->proposed);
	drop_old(queue, &queue->prepared);
	while ((contender = first_of(&queue->ready)) != NULL) {
		struct blx__request *request = take_request(contender);

		let_pass(contender);
		blx__group_propose(queue->group, request);
	}
}
