/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches the events of a watch from its member. */
#include "client/api/watch.h"
#include "client/api/watch_impl.h"

#include "client/handle/root.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/table.h"
#include "core/base/time.h"

#include <string.h>

/* The extra time for the answer of a request that waits at the member. */
#define SLACK_MS 5000

/* How long a request waits at the member: WAIT_MS, or between one and two times WAIT_LONG_MS. See
 * wait_ms(). */
#define WAIT_MS      10000
#define WAIT_LONG_MS (2 * 60 * 1000)

/* The same while the watch loads. It learns how far a lane has got only from an answer. */
#define WAIT_LOADING_MS 10

/* Pause after a temporary failure. */
#define RETRY_MS 200

/* ---- requests -------------------------------------------------------------------- */

/* The lane that a request is for. It is freed if the watch has another generation by then. */
struct asker {
	blx_watch *watch;
	struct blx__lane *lane;
	unsigned generation;
};

static void asker_fill(void *state, const void *data)
{
	memcpy(state, data, sizeof(struct asker));
}

static void on_answer(const struct blx__response *response, void *data);
static bool on_part(const struct blx__response *response, void *data);

void blx__watch_end(blx_watch *watch, int code, const char *why)
{
	(void)blx__error_set(&watch->end, code, "watch %.100s: %s", watch->spec.text, why);
	watch->client = NULL;
}

/* Returns whether the watch still takes answers. */
static bool is_open(const blx_watch *watch)
{
	return watch->client != NULL && watch->end.code == 0 && watch->compacted == 0 &&
	       watch->opening == NULL;
}

static bool knows_groups(const blx_watch *watch)
{
	return (watch->spec.flags & BLX__WATCH_GROUPS) != 0;
}

/* on_event gets a portion of the present values after each answer. So the watch keeps asking, even
 * if its buffer is full. */
static bool calls_for_initial(const blx_watch *watch)
{
	return watch->initial != NULL && watch->on_event != NULL;
}

/* A wide watch must learn at once which groups its position lacks. */
static bool is_in_a_hurry(const struct blx__lane *lane)
{
	return calls_for_initial(lane->watch) ||
	       (lane->watch->kind == BLX__POSITION_WIDE && !lane->watch->has_groups &&
		       lane->group == BLX__SYSTEM_GROUP);
}

/* Returns how long a request waits at the member. The answer updates the position of the watch,
 * which counts if the connection is lost later. If the handle learns the position in another way,
 * the request can wait longer. The hash spreads the ends of many waits. */
static uint32_t wait_ms(const blx_watch *watch)
{
	const blx_client *client = watch->client;

	if (watch->is_loading) {
		return WAIT_LOADING_MS;
	}
	if (watch->want_progress) {
		return watch->spec.wait_ms;
	}
	return !knows_groups(watch) && (client->replica != NULL || atomic_load(&client->keeps_seen))
		       ? WAIT_LONG_MS + (uint32_t)(blx__table_hash(
							   watch->spec.text, watch->spec.text_len) %
						   WAIT_LONG_MS)
		       : WAIT_MS;
}

/* Lets the member send several answers to one request, until the buffer is full. Not for reports of
 * progress, which count the time since the last answer, nor for an audit, which also has the
 * position of the refused requests, nor for other groups, which other members may answer. */
static void take_parts(const blx_watch *watch, struct blx__ask *ask)
{
	size_t room = watch->buffer_bytes - watch->batched;

	PRE(watch->batched < watch->buffer_bytes);

	if (!watch->want_progress && !knows_groups(watch) &&
		(watch->spec.flags & BLX__WATCH_AUDIT) == 0) {
		ask->part = on_part;
		ask->part_bytes = room < UINT32_MAX ? (uint32_t)room : UINT32_MAX;
	}
}

static int lane_ask(struct blx__lane *lane)
{
	blx_watch *watch = lane->watch;
	struct blx__watch_spec spec = watch->spec;
	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_WATCH,
		.group = lane->group,
		.after_ms = lane->must_pause ? RETRY_MS : 0,
		.encoded = &body,
		.state_size = sizeof(struct asker),
		.fill = asker_fill};
	struct asker asker = {watch, lane, watch->generation};
	blx_error why = BLX_ERROR_INIT;
	int rv;

	spec.from = lane->at;
	spec.start = lane->start;
	spec.rules = lane->rules;
	spec.wait_ms = is_in_a_hurry(lane) ? 0 : wait_ms(watch);
	ask.timeout_ms = spec.wait_ms + SLACK_MS;
	if (watch->want_progress) { /* a little earlier, as the member has another clock */
		lane->due_ns = blx__client_now_ns() + spec.wait_ms * BLX__NS_PER_MS * 63 / 64;
	}
	if (!watch->is_loading && !calls_for_initial(watch)) {
		take_parts(watch, &ask);
	}
	blx__buf_init(&body);
	blx__watch_spec_put(&body, &spec);
	rv = blx__client_start(watch->client, &ask, on_answer, &asker, &why);
	if (rv == 0) {
		lane->asking = true; /* on_answer() waits for the lock */
		watch->refs++;
		return 0;
	}
	if (rv == BLX_EUNAVAILABLE && lane->failure == BLX_ECANCELED) {
		rv = BLX_ECANCELED; /* the member in this process has stopped, not only a replica */
	}
	blx__watch_end(watch, rv, why.message);
	return rv;
}

int blx__watch_ask(blx_watch *watch)
{
	unsigned i;
	int rv = 0;

	for (i = 0; i < watch->lanes_count && is_open(watch) &&
		    (watch->batched < watch->buffer_bytes || calls_for_initial(watch));
		i++) {
		struct blx__lane *lane = &watch->lanes[i];

		if (lane->watch != NULL && !lane->asking && lane->source == NULL) {
			rv = lane_ask(lane);
		}
	}
	return rv;
}

/* ---- answers, on the loop thread ------------------------------------------------- */

/* A decoded answer. */
struct answer {
	struct blx__watch_head head;
	struct blx__reader events;
	struct blx__watch_tail tail;
	uint64_t denial;   /* the number of the next refused request to ask for */
	uint64_t revision; /* of the last change; 0: none */
};

/* Checks that the events are well-formed, in order, and not older than the position. */
static bool events_are_sound(const struct blx__lane *lane, struct answer *answer)
{
	const struct blx__watch_head *head = &answer->head;
	struct blx__reader reader = answer->events;
	uint64_t revision = lane->at.revision;
	struct blx__watch_event event;
	uint32_t i;

	if (lane->start != BLX__WATCH_AT) {
		return head->count == 0 && blx__reader_done(&reader);
	}
	for (i = 0; i < head->count; i++) {
		if (blx__watch_event_get(&reader, &event) != 0 || event.revision < revision ||
			!blx__root_has(&lane->watch->root, event.key, event.key_len)) {
			return false;
		}
		revision = event.revision;
		answer->denial = event.denial != 0 ? event.denial + 1 : answer->denial;
		answer->revision = event.denial != 0 ? answer->revision : revision;
	}
	return blx__reader_done(&reader) && revision <= head->next.revision &&
	       blx__watch_at_compare(&head->next, &lane->at) >= 0;
}

static bool answer_get(
	const struct blx__lane *lane, const struct blx__response *response, struct answer *answer)
{
	*answer = (struct answer){.events = blx__reader_of(response->body, response->body_len),
		.denial = lane->watch->spec.denial};
	return blx__watch_head_get(&answer->events, &answer->head) == 0 &&
	       (!knows_groups(lane->watch) ||
		       blx__watch_tail_take(&answer->events, &answer->tail) == 0) &&
	       events_are_sound(lane, answer);
}

static int batch_keep(const struct blx__lane *lane, const struct answer *answer)
{
	blx_watch *watch = lane->watch;
	size_t len = blx__reader_left(&answer->events);
	size_t count = blx__mark_count(watch);
	struct blx__batch *batch = blx__malloc(sizeof *batch + count * sizeof(uint64_t) + len);

	if (batch == NULL) {
		return BLX_ENOMEM;
	}
	*batch = (struct blx__batch){.len = len, .left = answer->head.count};
	batch->mark = blx__mark_of(lane, batch->revisions);
	batch->bytes = (uint8_t *)(batch->revisions + count);
	memcpy(batch->bytes, answer->events.data + answer->events.at, len);
	blx__list_init(&batch->link);
	blx__list_push_back(&watch->batches, &batch->link);
	watch->batched += len;
	return 0;
}

/* Returns whether the answer came before the end of the wait, only to advance the position. */
static bool is_turnover(const struct blx__lane *lane, const struct answer *answer)
{
	return lane->is_quiet && answer->head.next.revision > lane->at.revision &&
	       blx__client_now_ns() < lane->due_ns;
}

/* Reports progress when no lane has had an event for a whole wait, or after a turnover. */
static void take_progress(struct blx__lane *lane, const struct answer *answer)
{
	const struct blx__watch_head *head = &answer->head;
	blx_watch *watch = lane->watch;
	uint64_t reached =
		head->next.revision - 1 < head->revision ? head->next.revision - 1 : head->revision;
	bool is_early;
	unsigned i;

	reached = reached > answer->revision ? reached : answer->revision;
	if (answer->revision != 0 || !knows_groups(watch) || reached > lane->reached) {
		lane->reached = reached;
	}
	lane->is_quiet =
		head->count == 0 && answer->tail.turn == BLX__TURN_NONE && !is_in_a_hurry(lane);
	is_early = watch->wants_turnover && is_turnover(lane, answer);
	watch->was_overtaken |= is_early;
	for (i = 0; i < watch->lanes_count && !is_early; i++) {
		if (watch->lanes[i].watch != NULL && !watch->lanes[i].is_quiet) {
			return;
		}
	}
	for (i = 0; i < watch->lanes_count; i++) {
		watch->lanes[i].is_quiet = false;
	}
	watch->progress = watch->lanes[0].reached;
	watch->group = watch->lanes[0].group;
}

static void take_events(struct blx__lane *lane, const struct blx__response *response)
{
	blx_watch *watch = lane->watch;
	struct answer answer;
	int rv = answer_get(lane, response, &answer) ? 0 : BLX_EPROTO;

	/* The system group has confirmed the start, unless that is still in the future. */
	if (rv == 0 && !knows_groups(watch) &&
		(answer.head.next.revision > lane->at.revision ||
			answer.head.next.revision - 1 <= answer.head.revision)) {
		watch->kind = BLX__POSITION_PLAIN;
	}
	if (rv == 0 && answer.head.count > 0) {
		rv = batch_keep(lane, &answer);
	}
	if (rv != 0) {
		blx__watch_end(watch, rv, blx_strerror(rv));
		return;
	}
	if (answer.head.count > 0) {
		watch->progress = 0; /* outdated by the new events */
	}
	if (watch->want_progress && lane->start == BLX__WATCH_AT) {
		take_progress(lane, &answer);
	}
	if (watch->kind != BLX__POSITION_BARE || answer.tail.turn == BLX__TURN_NONE) {
		lane->at = answer.head.next;
	}
	if (lane->failure != 0) {
		watch->last.code = 0;
	}
	lane->failure = 0;
	lane->must_pause = false;
	lane->rules = answer.tail.rules;
	watch->spec.denial = answer.denial;
	if (knows_groups(watch)) {
		blx__lane_turn(lane, &answer.tail);
	}
}

/* Returns whether the error is temporary. A remote member may return, or another may replace
 * it at the socket. A member in this process does not return, and neither does a handle that
 * is being closed. The replica of another group may end while the member runs. */
static bool may_pass(const struct blx__lane *lane, int code)
{
	blx_client *client = lane->watch->client;
	bool is_of_shards = lane->group != BLX__SYSTEM_GROUP;

	if (atomic_load(&client->closing)) {
		return false;
	}
	if (client->replica != NULL && (code == BLX_ECANCELED || code == BLX_EUNAVAILABLE)) {
		return is_of_shards;
	}
	return blx_err_is_temporary(code) || (is_of_shards && blx__watch_has_lost_replica(code));
}

bool blx__watch_take_stall(blx_watch *watch)
{
	bool was;

	(void)pthread_mutex_lock(&watch->lock);
	was = watch->was_stalled;
	watch->was_stalled = false;
	(void)pthread_mutex_unlock(&watch->lock);
	return was;
}

void blx__watch_want_turnover(blx_watch *watch)
{
	(void)pthread_mutex_lock(&watch->lock);
	watch->wants_turnover = true;
	(void)pthread_mutex_unlock(&watch->lock);
}

bool blx__watch_take_turnover(blx_watch *watch)
{
	bool was;

	(void)pthread_mutex_lock(&watch->lock);
	was = watch->was_overtaken;
	watch->was_overtaken = false;
	(void)pthread_mutex_unlock(&watch->lock);
	return was;
}

static void take_failure(struct blx__lane *lane, const struct blx__response *response)
{
	blx_watch *watch = lane->watch;
	blx_error error = BLX_ERROR_INIT;

	(void)blx__response_error(response, &error);
	if (error.code == BLX_EVERSION && !knows_groups(watch)) {
		blx__watch_learn_groups(watch);
	} else if (error.code == BLX_ECOMPACTED || (error.code == BLX_EPERM && watch->resumes)) {
		watch->compacted = error.revision != 0 ? error.revision : 1;
		watch->progress = watch->group == lane->group ? watch->progress : 0;
		watch->group = lane->group;
		watch->last = error;
	} else if (may_pass(lane, error.code)) {
		lane->failure = error.code;
		lane->must_pause = true;
		lane->is_quiet = false;
		watch->last = error;
		watch->was_stalled |= error.code == BLX_EBUSY || error.code == BLX_ENOQUORUM;
	} else {
		blx__watch_end(watch, error.code, error.message);
	}
}

void blx__watch_proceed(blx_watch *watch)
{
	(void)blx__watch_ask(watch);
	if (watch->on_event != NULL) {
		blx__watch_deliver(watch);
	}
	(void)pthread_cond_broadcast(&watch->changed);
	blx__watch_fd_update(watch);
	blx__watch_unref_unlock(watch);
}

static void on_answer(const struct blx__response *response, void *data)
{
	const struct asker *asker = data;
	struct blx__lane *lane = asker->lane;
	blx_watch *watch = asker->watch;

	(void)pthread_mutex_lock(&watch->lock);
	if (asker->generation == watch->generation) {
		lane->asking = false;
		if (is_open(watch) && response->code == 0) {
			take_events(lane, response);
		} else if (is_open(watch)) {
			take_failure(lane, response);
		}
	}
	blx__watch_proceed(watch);
}

/* The watch goes on: there will be another answer. Returns false if it was freed, or has ended. */
static bool on_part(const struct blx__response *response, void *data)
{
	const struct asker *asker = data;
	struct blx__lane *lane = asker->lane;
	blx_watch *watch = asker->watch;
	bool is_wanted;

	(void)pthread_mutex_lock(&watch->lock);
	/* Such a request is the only one, so the watch cannot resume before it has ended. */
	INVARIANT(asker->generation == watch->generation);
	INVARIANT(lane->asking);
	if (watch->client != NULL) {
		take_events(lane, response);
	}
	if (watch->on_event != NULL && watch->end.code == 0) {
		blx__watch_deliver(watch); /* the last answer reports the end */
	}
	(void)pthread_cond_broadcast(&watch->changed);
	blx__watch_fd_update(watch);
	is_wanted = watch->client != NULL;
	(void)pthread_mutex_unlock(&watch->lock);
	return is_wanted;
}
