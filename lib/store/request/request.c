/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/request.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/request/tally.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

static struct blx__request *request_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__request, link);
}

/* ---- a request ------------------------------------------------------------------ */

bool blx__request_is_of_a_member(const struct blx__request *request)
{
	const struct blx__op_row *row = blx__op_row(request->op);

	return row != NULL && row->performer == BLX__PERFORMER_NAMED;
}

bool blx__request_is_write(const struct blx__request *request)
{
	return blx__op_is_write(request->op);
}

uint32_t blx__request_left_ms(const struct blx__request *request)
{
	uint64_t gone = (blx__mono_ns(request->desk->env) - request->since_ns) / BLX__NS_PER_MS;

	return gone < request->timeout_ms ? (uint32_t)(request->timeout_ms - gone) : 0;
}

__attribute__((flatten)) void blx__request_hold(struct blx__request *request,
	enum blx__request_state state, struct blx__list *list, const struct blx__holder *holder,
	void *place)
{
	PRE(holder != NULL && holder->forget != NULL);

	blx__request_move(request, state, list);
	request->holder = holder;
	request->place = place;
}

void blx__request_move(
	struct blx__request *request, enum blx__request_state state, struct blx__list *list)
{
	PRE(request->state != BLX__REQUEST_DONE);
	PRE(state != BLX__REQUEST_DONE); /* that takes an answer */
	if (state == BLX__REQUEST_NEW) {
		PRE(request->state == BLX__REQUEST_WAITING); /* it was delayed */
	}
	if (state == BLX__REQUEST_PROPOSED) {
		PRE(request->state == BLX__REQUEST_QUEUED);
	}

	blx__list_remove(&request->link);
	request->state = state;
	request->holder = NULL;
	if (list != NULL) {
		blx__list_push_back(list, &request->link);
	}
}

/* The holder drops its pointer first, because done may free the request. */
static void request_detach(struct blx__request *request)
{
	const struct blx__holder *holder = request->holder;

	request->holder = NULL;
	if (holder != NULL) {
		holder->forget(holder, request);
	}
	blx__list_remove(&request->link);
	request->place = NULL;
}

static void deadline_stop(struct blx__desk *desk, struct blx__request *request)
{
	if (!request->shares_timer) {
		blx__timer_stop(desk->env, &request->timer);
		return;
	}
	request->shares_timer = false;
	blx__list_remove(&request->deadline_link);
	if (blx__list_empty(&desk->deadlines)) {
		blx__timer_stop(desk->env, &desk->deadline_timer);
	}
}

__attribute__((flatten)) void blx__request_finish(
	struct blx__request *request, const struct blx__response *response)
{
	struct blx__desk *desk = request->desk;

	INVARIANT(request->state != BLX__REQUEST_DONE); /* done is called once */
	PRE(response->code <= 0);

	request_detach(request);
	if (blx__code_is_again(response->code) && desk->ops->again != NULL &&
		!blx__request_is_direct(request)) {
		request->maybe_applied = response->outcome == BLX_OUTCOME_UNKNOWN;
		desk->ops->again(desk, request, response->code);
		return;
	}
	request->state = BLX__REQUEST_DONE;
	deadline_stop(desk, request);
	if (request->op != BLX__REQUEST_PAUSE) {
		desk->count++;
		desk->failed += response->code < 0;
		if (desk->tally != NULL) {
			blx__tally_add(desk->tally, request, response);
		}
	}
	request->done(request, response); /* may free the request */
}

void blx__request_fail(struct blx__request *request, int code, const char *format, ...)
{
	struct blx__response response = {.code = code};
	char text[BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	PRE(code < 0);

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (blx__request_is_write(request)) {
		response.outcome =
			request->maybe_applied ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NOT_APPLIED;
		response.for_all_copies = request->is_at_fault;
	}
	response.message = text;
	response.message_len = strlen(text);
	blx__request_finish(request, &response);
}

void blx__request_finish_text(struct blx__request *request, const char *text)
{
	if (text == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	blx__request_finish(request,
		&(struct blx__response){.body = (const uint8_t *)text, .body_len = strlen(text)});
}

void blx__request_finish_buf(struct blx__request *request, int code, struct blx__buf *body)
{
	if (blx__buf_ok(body)) {
		blx__request_finish(
			request, &(struct blx__response){
					 .code = code, .body = body->data, .body_len = body->len});
	} else {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
	}
	blx__buf_finish(body);
}

void blx__requests_fail(struct blx__list *list, int code, const char *text)
{
	while (!blx__list_empty(list)) {
		blx__request_fail(request_of(list->next), code, "%s", text);
	}
}

static void on_deadline(struct blx__timer *timer)
{
	struct blx__request *request = timer->data;

	INVARIANT(request->state != BLX__REQUEST_DONE);

	request->desk->ops->expire(request->desk, request);
}

void blx__request_cancel(struct blx__request *request, const char *why)
{
	struct blx__desk *desk = request->desk;

	PRE(request->state != BLX__REQUEST_DONE);
	if (request->state == BLX__REQUEST_NEW) {
		/* The request may still be in the intake, to which other threads append. */
		blx__mutex_lock(&desk->lock);
		blx__list_remove(&request->link);
		blx__mutex_unlock(&desk->lock);
		blx__timer_init(&request->timer, on_deadline, request);
	}
	blx__request_fail(request, BLX_ECANCELED, "%s", why);
}

/* ---- the desk ------------------------------------------------------------------- */

static void on_due(struct blx__timer *timer);

static void request_delay(struct blx__desk *desk, struct blx__request *request)
{
	uint32_t after_ms = request->after_ms;

	request->after_ms = 0;
	blx__request_move(request, BLX__REQUEST_WAITING, &desk->delayed);
	blx__timer_init(&request->timer, on_due, request);
	if (blx__timer_start_ms(desk->env, &request->timer, after_ms) != 0) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
	}
}

static uint64_t deadline_ns(const struct blx__request *request)
{
	return request->since_ns + (uint64_t)request->timeout_ms * BLX__NS_PER_MS;
}

static void on_deadlines(struct blx__timer *timer)
{
	struct blx__desk *desk = timer->data;

	while (!blx__list_empty(&desk->deadlines)) {
		struct blx__request *first =
			blx__container_of(desk->deadlines.next, struct blx__request, deadline_link);
		uint64_t due_ns = deadline_ns(first);
		uint64_t now_ns = blx__mono_ns(desk->env);

		if (due_ns > now_ns &&
			desk->env->ops->timer_start(desk->env, timer, due_ns - now_ns) == 0) {
			return;
		}
		deadline_stop(desk, first);
		if (due_ns > now_ns) {
			blx__request_fail(first, BLX_ENOMEM, "out of memory");
		} else {
			desk->ops->expire(desk, first);
		}
	}
}

/* A request with a late deadline keeps the following ones out of the list until it ends. So only
 * writes and gets, which end soon, may join it with a timeout of their own. */
static bool may_share_timer(const struct blx__desk *desk, const struct blx__request *request)
{
	if (request->timeout_ms != BLX__REQUEST_TIMEOUT_MS && request->op != BLX__OP_WRITE &&
		request->op != BLX__OP_GET) {
		return false;
	}
	return blx__list_empty(&desk->deadlines) ||
	       deadline_ns(request) >= deadline_ns(blx__container_of(desk->deadlines.prev,
					       struct blx__request, deadline_link));
}

static int deadline_start(struct blx__desk *desk, struct blx__request *request)
{
	blx__timer_init(&request->timer, on_deadline, request);
	if (!may_share_timer(desk, request)) {
		return blx__timer_start_ms(desk->env, &request->timer, request->timeout_ms);
	}
	if (blx__list_empty(&desk->deadlines) &&
		blx__timer_start_ms(desk->env, &desk->deadline_timer, request->timeout_ms) != 0) {
		return BLX_ENOMEM;
	}
	blx__list_init(&request->deadline_link);
	blx__list_push_back(&desk->deadlines, &request->deadline_link);
	request->shares_timer = true;
	return 0;
}

static void request_begin(struct blx__desk *desk, struct blx__request *request, uint64_t now_ns)
{
	PRE(request->desk == desk);
	PRE(request->state == BLX__REQUEST_NEW);

	if (request->after_ms != 0) {
		request_delay(desk, request);
		return;
	}
	if (request->op == BLX__REQUEST_PAUSE) {
		blx__request_finish(request, &(struct blx__response){.code = 0});
		return;
	}
	request->since_ns = now_ns;
	if (request->timeout_ms == 0) {
		request->timeout_ms = BLX__REQUEST_TIMEOUT_MS;
	}
	if (deadline_start(desk, request) != 0) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	desk->ops->dispatch(desk, request);
}

static void on_due(struct blx__timer *timer)
{
	struct blx__request *request = timer->data;
	struct blx__desk *desk = request->desk;

	blx__request_move(request, BLX__REQUEST_NEW, NULL);
	request_begin(desk, request, blx__mono_ns(desk->env));
	desk->ops->dispatched(desk);
}

static enum blx__desk_state intake_splice(struct blx__desk *desk, struct blx__list *taken)
{
	enum blx__desk_state state;

	blx__list_init(taken);
	blx__mutex_lock(&desk->lock);
	blx__list_splice(taken, &desk->intake);
	state = desk->state;
	blx__mutex_unlock(&desk->lock);
	return state;
}

__attribute__((flatten)) static void on_intake(struct blx__post *post)
{
	struct blx__desk *desk = post->data;
	uint64_t now_ns = blx__mono_ns(desk->env);
	struct blx__list taken;
	struct blx__list *link;
	const char *before;

	if (intake_splice(desk, &taken) == BLX__DESK_CLOSED) {
		return; /* blx__desk_close() has emptied the intake */
	}
	before = blx__env_does(desk->env, "requests");
	while ((link = blx__list_pop_front(&taken)) != NULL) {
		request_begin(desk, request_of(link), now_ns);
	}
	desk->ops->dispatched(desk);
	(void)blx__env_does(desk->env, before);
}

void blx__desk_init(struct blx__desk *desk, const struct blx__desk_ops *ops, struct blx__env *env,
	const char *name)
{
	PRE(ops->dispatch != NULL && ops->dispatched != NULL && ops->expire != NULL);

	*desk = (struct blx__desk){.ops = ops, .env = env, .name = name};
	blx__list_init(&desk->intake);
	blx__list_init(&desk->delayed);
	blx__list_init(&desk->waiting);
	blx__list_init(&desk->forwarded);
	blx__list_init(&desk->applying);
	blx__list_init(&desk->working);
	blx__list_init(&desk->deadlines);
	blx__timer_init(&desk->deadline_timer, on_deadlines, desk);
	blx__post_init(&desk->post, on_intake, desk);
}

void blx__desk_finish(struct blx__desk *desk)
{
	PRE(blx__list_empty(&desk->intake)); /* nobody would answer them */
	PRE(blx__list_empty(&desk->delayed));
}

void blx__desk_open(struct blx__desk *desk)
{
	blx__mutex_lock(&desk->lock);
	PRE(desk->state == BLX__DESK_NOT_BEGUN); /* a closed desk stays closed */
	desk->state = BLX__DESK_OPEN;
	blx__mutex_unlock(&desk->lock);
}

void blx__desk_close(struct blx__desk *desk)
{
	struct blx__list taken;
	struct blx__list *link;

	blx__mutex_lock(&desk->lock);
	desk->state = BLX__DESK_CLOSED;
	blx__mutex_unlock(&desk->lock);
	(void)intake_splice(desk, &taken);
	while ((link = blx__list_pop_front(&taken)) != NULL) {
		struct blx__request *request = request_of(link);
		struct blx__response response = {.code = BLX_ECANCELED,
			.outcome = blx__request_is_write(request) ? BLX_OUTCOME_NOT_APPLIED
								  : BLX_OUTCOME_NONE,
			.message = desk->ops->closing,
			.message_len = strlen(desk->ops->closing)};

		INVARIANT(request->state == BLX__REQUEST_NEW);
		request->state = BLX__REQUEST_DONE;
		request->done(request, &response); /* may free the request */
	}
	while (!blx__list_empty(&desk->delayed)) {
		blx__request_fail(
			request_of(desk->delayed.next), BLX_ECANCELED, "%s", desk->ops->closing);
	}
}

/* ---- handing over --------------------------------------------------------------- */

static void request_reset(struct blx__desk *desk, struct blx__request *request)
{
	PRE(request->done != NULL);

	request->desk = desk;
	request->state = BLX__REQUEST_NEW;
	request->since_ns = 0;
	request->maybe_applied = false;
	request->is_at_fault = false;
	request->is_plain = false;
	request->shares_timer = false;
	request->tries = 0;
	request->moves = 0;
	request->holder = NULL;
	request->place = NULL;
}

/* Call under the lock, so that nothing is posted after the desk was closed. The post for the first
 * request of the intake serves all that follow. */
static void intake_add(struct blx__desk *desk, struct blx__request *request)
{
	if (blx__list_empty(&desk->intake)) {
		blx__env_post(desk->env, &desk->post);
	}
	blx__list_push_back(&desk->intake, &request->link);
}

void blx__request_submit(struct blx__desk *desk, struct blx__request *request)
{
	request_reset(desk, request);
	blx__mutex_lock(&desk->lock);
	intake_add(desk, request);
	blx__mutex_unlock(&desk->lock);
}

static int told_closed(
	const struct blx__desk *desk, enum blx__desk_state state, int outcome, blx_error *error)
{
	if (state == BLX__DESK_CLOSED) {
		return blx__error_set_write(error, desk->ops->closed_code, outcome, "%s %s",
			desk->name, desk->ops->closed);
	}
	return blx__error_set_write(
		error, BLX_EUNAVAILABLE, outcome, "%s does not run: start it first", desk->name);
}

int blx__desk_check(struct blx__desk *desk, blx_error *error)
{
	enum blx__desk_state state;

	blx__mutex_lock(&desk->lock);
	state = desk->state;
	blx__mutex_unlock(&desk->lock);
	return state == BLX__DESK_OPEN ? 0 : told_closed(desk, state, BLX_OUTCOME_NONE, error);
}

int blx__request_offer(struct blx__desk *desk, struct blx__request *request, blx_error *error)
{
	enum blx__desk_state state;

	request_reset(desk, request);
	blx__mutex_lock(&desk->lock);
	state = desk->state;
	if (state == BLX__DESK_OPEN) {
		intake_add(desk, request);
	}
	blx__mutex_unlock(&desk->lock);
	if (state == BLX__DESK_OPEN) {
		return 0;
	}
	return told_closed(desk, state,
		blx__request_is_write(request) ? BLX_OUTCOME_NOT_APPLIED : BLX_OUTCOME_NONE, error);
}

bool blx__request_withdraw(struct blx__desk *desk, struct blx__request *request)
{
	struct blx__list *link;
	bool found = false;

	blx__mutex_lock(&desk->lock);
	blx__list_foreach (link, &desk->intake) {
		found = found || link == &request->link;
	}
	if (found) {
		INVARIANT(request->state == BLX__REQUEST_NEW);
		blx__list_remove(&request->link);
	}
	blx__mutex_unlock(&desk->lock);
	return found;
}
