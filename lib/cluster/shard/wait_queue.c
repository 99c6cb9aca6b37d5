/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/wait_queue.h"

#include "cluster/shard/intent.h"
#include "cluster/shard/replica.h"
#include "cluster/shard/run.h"
#include "cluster/shard/wait_queue_impl.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/machine/shard/ledger_command.h"

/* In cluster version 4, a step that may be part of a deadlock waits at most 2^8 ms. */
#define WAIT_SHIFT_MAX 8

#define FINISH_WAIT_MS 2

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

/* It has no claim yet. id: 0 unless it keeps its locks. NULL: out of memory. */
static struct contender *create_contender(
	struct blx__wait_queue *queue, uint64_t id, uint8_t age, unsigned lines)
{
	struct contender *contender =
		blx__calloc(1, sizeof *contender + lines * sizeof contender->claims[0]);

	if (contender == NULL ||
		(id != 0 && blx__table_add(&queue->parts, &contender->part, id) != 0)) {
		blx__free(contender);
		return NULL;
	}
	contender->queue = queue;
	contender->attempt.id = id;
	contender->born_ns = (int64_t)blx__group_now_ns(queue->group) -
			     (int64_t)(blx__age_decode(age) * BLX__NS_PER_MS);
	blx__list_push_back(&queue->waiting, &contender->link);
	return contender;
}

/* code: that of its claims. Returns NULL if they have failed, and frees the contender. */
static struct contender *grant_or_destroy(struct contender *contender, int code)
{
	/* Also after a failure, because its claims may have displaced others. */
	blx__contender_grant(contender);
	if (code != 0) {
		destroy_contender(contender);
		return NULL;
	}
	return contender;
}

/* Returns the part or the intent of an attempt. NULL: it has none. */
static struct contender *find_part(const struct blx__wait_queue *queue, uint64_t id)
{
	struct blx__table_link *link = blx__table_find(&queue->parts, id);

	return link != NULL ? blx__container_of(link, struct contender, part) : NULL;
}

static void end_part(struct contender *part)
{
	struct blx__request *request = take_request(part);

	destroy_contender(part);
	if (request != NULL) {
		blx__request_fail(request, BLX__ELOCKED, "the attempt has ended");
	}
}

/* Ends the wait. Returns whether the caller is to propose the write. Otherwise this has answered
 * the request. Only a part or an intent that has got its locks keeps them. */
static bool let_pass(struct contender *contender, struct blx__request *request)
{
	struct blx__wait_queue *queue = contender->queue;

	if (contender->attempt.id == 0) {
		destroy_contender(contender);
		return true;
	}
	/* The state machine would let a part overtake a waiting writer, or an intent. */
	if (contender->missing > 0) {
		destroy_contender(contender);
		blx__request_fail(request, BLX__ELOCKED, "another transaction has the lock");
		return false;
	}
	contender->granted_ns = blx__group_now_ns(queue->group);
	if (contender->is_intent) {
		move_to(&queue->intents, contender);
		blx__request_finish(request, &(struct blx__response){.code = 0});
		return false;
	}
	contender->index = blx__raft_last(blx__group_raft(queue->group)) + 1;
	move_to(&queue->proposed, contender);
	return true;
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

/* Returns whether the attempt has no lock in a higher group. In cluster version 4, the DECIDE of an
 * ordered attempt may have. */
static bool is_in_order(const struct blx__ledger_command *step)
{
	for (size_t at = 0; at < step->tickets.len; at += BLX__DECISION_TICKET_LEN) {
		if (step->tickets.data[at] > step->attempt.home) {
			return false;
		}
	}
	return step->attempt.is_ordered;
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
	if (!is_in_order(step)) {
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

/* Returns whether one of them was contended. */
static bool finish_parts(struct blx__wait_queue *queue, struct blx__span list)
{
	bool was_contended = false;

	for (size_t at = 0; at < list.len; at += BLX__FINISH_LEN) {
		struct contender *part = find_part(queue, blx__load_u64(list.data + at));

		if (part != NULL) {
			was_contended = was_contended || part->was_contended;
			end_part(part);
		}
	}
	return was_contended;
}

/* Returns whether the FINISH waits. */
static bool defer_finish(struct blx__wait_queue *queue, struct blx__request *request)
{
	struct contender *contender = create_contender(queue, 0, 0, 0);

	if (contender == NULL) {
		return false;
	}
	move_to(&queue->finishes, contender);
	if (!begin_wait(contender, request, FINISH_WAIT_MS)) {
		destroy_contender(contender);
		return false;
	}
	return true;
}

/* Call before a write is proposed, which may rely on the locks that they have freed. */
static void propose_finishes(struct blx__wait_queue *queue)
{
	struct contender *contender;

	while ((contender = first_of(&queue->finishes)) != NULL) {
		struct blx__request *request = take_request(contender);

		destroy_contender(contender);
		blx__group_propose(queue->group, request);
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
	bool is_part = step->verb == BLX__VERB_PREPARE;
	struct scan scan = {.queue = queue};
	struct contender *contender;

	if (step->txn.len == 0 ||
		blx__txn_each_line(step->txn.data, step->txn.len, scan_line, &scan) != 0 ||
		(is_part ? find_part(queue, step->attempt.id) != NULL : !scan.meets_lock)) {
		return NULL;
	}
	contender = create_contender(queue, is_part ? step->attempt.id : 0,
		is_in_order(step) ? step->attempt.retries : 0, scan.lines);
	if (contender == NULL) {
		return NULL;
	}
	contender->is_passing = !is_part;
	if (is_part) {
		contender->attempt = step->attempt;
		contender->was_contended = step->attempt.retries > 0;
	}
	return grant_or_destroy(contender,
		blx__txn_each_line(step->txn.data, step->txn.len, blx__contender_claim, contender));
}

/* Returns the intent of the step's attempt as a part or a passing write that has its locks. NULL:
 * there is no such intent. */
static struct contender *take_intent(
	struct blx__wait_queue *queue, const struct blx__ledger_command *step)
{
	struct contender *intent =
		blx__ledger_verb_has_txn(step->verb) ? find_part(queue, step->attempt.id) : NULL;

	if (intent == NULL || !intent->is_intent) {
		return NULL;
	}
	if (intent->request != NULL) { /* the coordinator has not waited for the answer */
		end_part(intent);
		return NULL;
	}
	intent->is_intent = false;
	intent->was_contended = true;
	intent->attempt =
		step->verb == BLX__VERB_PREPARE ? step->attempt : (struct blx__attempt){0};
	return intent;
}

static bool admits(struct blx__wait_queue *queue, struct blx__request *request)
{
	struct blx__ledger_command step;
	struct contender *contender;

	if (!decode_step(queue, request, &step)) {
		return true;
	}
	if (step.verb == BLX__VERB_FINISH) {
		return !finish_parts(queue, step.bytes) || !defer_finish(queue, request);
	}
	contender = take_intent(queue, &step);
	if (contender != NULL) {
		return let_pass(contender, request);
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
	return let_pass(contender, request);
}

bool blx__wait_queue_admits(struct blx__wait_queue *queue, struct blx__request *request)
{
	if (!admits(queue, request)) {
		return false;
	}
	propose_finishes(queue);
	return true;
}

/* ---- arriving intents ------------------------------------------------------------- */

/* NULL: out of memory. */
static struct contender *enqueue_intent(
	struct blx__wait_queue *queue, const struct blx__intent *intent)
{
	struct scan scan = {.queue = queue};
	struct contender *contender;

	(void)blx__intent_each_line(intent, scan_line, &scan);
	contender = create_contender(queue, intent->id, intent->age, scan.lines);
	if (contender == NULL) {
		return NULL;
	}
	contender->is_intent = true;
	contender->is_passing = intent->is_home;
	return grant_or_destroy(
		contender, blx__intent_each_line(intent, blx__contender_claim, contender));
}

void blx__wait_queue_add_intent(struct blx__wait_queue *queue, struct blx__request *request)
{
	struct blx__intent intent;
	struct contender *contender;

	if (!blx__intent_decode(request->body, request->body_len, &intent)) {
		blx__request_fail(request, BLX_EPROTO, "the intent is malformed");
		return;
	}
	/* A second copy replaces the first. */
	contender = find_part(queue, intent.id);
	if (contender != NULL && contender->is_intent) {
		end_part(contender);
	}
	if (intent.lines.len == 0 || find_part(queue, intent.id) != NULL) {
		blx__request_finish(request, &(struct blx__response){.code = 0});
		return;
	}
	contender = enqueue_intent(queue, &intent);
	if (contender == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
	} else if (contender->missing == 0 || !intent.may_wait ||
		   !begin_wait(contender, request, blx__request_left_ms(request) / 2)) {
		(void)let_pass(contender, request);
	}
}

/* ---- the queue -------------------------------------------------------------------- */

void blx__wait_queue_init(struct blx__wait_queue *queue, struct blx__group *group)
{
	*queue = (struct blx__wait_queue){.group = group};
	blx__list_init(&queue->waiting);
	blx__list_init(&queue->ready);
	blx__list_init(&queue->intents);
	blx__list_init(&queue->finishes);
	blx__list_init(&queue->proposed);
	blx__list_init(&queue->prepared);
}

void blx__wait_queue_clear(struct blx__wait_queue *queue)
{
	struct blx__list *lists[] = {&queue->prepared, &queue->proposed, &queue->intents,
		&queue->finishes, &queue->waiting, &queue->ready};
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

/* An old part or intent may stay for long, and writes that waited for it would block their other
 * keys. */
static void drop_old(struct blx__wait_queue *queue, struct blx__list *parts)
{
	struct contender *part;

	while ((part = first_of(parts)) != NULL &&
		blx__group_now_ns(queue->group) - part->granted_ns >
			blx__group_timeout_ns(queue->group)) {
		destroy_contender(part);
	}
}

void blx__wait_queue_poll(struct blx__wait_queue *queue)
{
	struct contender *contender;

	if (queue->locks.count == 0 && queue->parts.count == 0 &&
		blx__list_empty(&queue->finishes) && blx__list_empty(&queue->ready)) {
		return;
	}
	if (!blx__group_is_leader(queue->group)) {
		blx__wait_queue_clear(queue);
		return;
	}
	drop_refused(queue);
	drop_old(queue, &queue->intents);
	drop_old(queue, &queue->proposed);
	drop_old(queue, &queue->prepared);
	while ((contender = first_of(&queue->ready)) != NULL) {
		struct blx__request *request = take_request(contender);

		if (let_pass(contender, request)) {
			propose_finishes(queue);
			blx__group_propose(queue->group, request);
		}
	}
}
