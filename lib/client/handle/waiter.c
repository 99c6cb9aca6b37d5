/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/waiter.h"

#include "core/os/cancel.h"
#include "client/handle/op.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>
#include <time.h>

/* Extra time for a late loop. Its answer is better than a timeout here, because it knows the
 * reason. */
#define GRACE_MS 500

struct waiter {
	struct blx__request_op call; /* its lock protects what follows */
	struct blx__answer answer;   /* belongs to the loop until done */
	pthread_cond_t woken;        /* uses the monotonic clock */
	bool done;
	bool canceled;
	struct blx__wait wait; /* used only by the thread and its cancel */
	uint8_t body[];
};

void blx__answer_finish(struct blx__answer *answer)
{
	blx__free(answer->body);
	*answer = (struct blx__answer){0};
}

static void waiter_destroy(blx_op *op)
{
	struct waiter *waiter = blx__container_of(op, struct waiter, call.op);

	blx__answer_finish(&waiter->answer);
	(void)pthread_cond_destroy(&waiter->woken);
	blx__free(waiter);
}

static const struct blx__op_ops waiter_ops = {
	.cancel = blx__request_op_cancel, .destroy = waiter_destroy};

/* The loop ends the request. The thread still waits for that, but not for long. */
static void on_wake(struct blx__wait *wait)
{
	struct waiter *waiter = blx__container_of(wait, struct waiter, wait);

	blx__op_cancel(&waiter->call.op);
	(void)pthread_mutex_lock(&waiter->call.op.lock);
	waiter->canceled = true;
	(void)pthread_cond_signal(&waiter->woken);
	(void)pthread_mutex_unlock(&waiter->call.op.lock);
}

static void answer_fill(struct blx__answer *answer, const struct blx__response *response)
{
	size_t len = response->message_len;

	answer->code = response->code;
	answer->outcome = response->outcome;
	answer->revision = response->revision;
	if (len > sizeof answer->message - 1) {
		len = sizeof answer->message - 1;
	}
	if (len > 0) {
		memcpy(answer->message, response->message, len);
	}
	answer->message[len] = '\0';
	if (response->body_len > 0) {
		answer->body = blx__memdup(response->body, response->body_len);
		if (answer->body == NULL) {
			answer->code = BLX_ENOMEM;
			answer->outcome = BLX_OUTCOME_UNKNOWN;
			return;
		}
		answer->body_len = response->body_len;
	}
}

static void on_waited(struct blx__request *request, const struct blx__response *response)
{
	struct waiter *waiter = request->data;

	(void)blx__op_end(&waiter->call.op);
	(void)pthread_mutex_lock(&waiter->call.op.lock);
	answer_fill(&waiter->answer, response);
	waiter->done = true;
	(void)pthread_cond_signal(&waiter->woken);
	(void)pthread_mutex_unlock(&waiter->call.op.lock);
	blx__op_unref(&waiter->call.op);
}

static struct waiter *waiter_create(blx_client *client, const struct blx__ask *ask)
{
	struct waiter *waiter = blx__malloc(sizeof *waiter + ask->body_len);

	if (waiter == NULL) {
		return NULL;
	}
	*waiter = (struct waiter){.wait = {.wake = on_wake}};
	blx__cond_init(&waiter->woken);
	if (ask->body_len > 0) {
		memcpy(waiter->body, ask->body, ask->body_len);
	}
	waiter->call.request = (struct blx__request){.op = ask->op,
		.group = ask->group,
		.is_direct = ask->group != 0,
		.timeout_ms = ask->timeout_ms,
		.body = waiter->body,
		.body_len = ask->body_len,
		.done = on_waited,
		.data = waiter};
	blx__request_op_init(&waiter->call, client, &waiter_ops);
	blx__op_ref(&waiter->call.op); /* for the loop */
	return waiter;
}

/* Returns whether the request is done. */
static bool wait_done(struct waiter *waiter, uint32_t timeout_ms)
{
	struct timespec until = blx__deadline_in((uint64_t)timeout_ms + GRACE_MS);
	bool was_canceled = false;
	bool done;
	int rv = 0;

	(void)pthread_mutex_lock(&waiter->call.op.lock);
	while (!waiter->done && rv == 0) {
		if (waiter->canceled && !was_canceled) {
			was_canceled = true;
			until = blx__deadline_in(GRACE_MS);
		}
		rv = pthread_cond_timedwait(&waiter->woken, &waiter->call.op.lock, &until);
	}
	done = waiter->done;
	(void)pthread_mutex_unlock(&waiter->call.op.lock);
	return done;
}

/* Leaves without an answer, because the loop did not finish the request in time. */
static int give_up(struct waiter *waiter, uint32_t timeout_ms, struct blx__answer *ret_answer,
	blx_error *error)
{
	blx_client *client = waiter->call.client;
	struct blx__request *request = &waiter->call.request;
	int outcome = blx__op_is_write(request->op) ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NONE;
	bool canceled = blx__cancel_take();

	/* After a cancel, the loop may be ending the request at this moment. */
	if (blx__op_end(&waiter->call.op) && client->ops->withdraw(client, request)) {
		outcome = outcome != 0 ? BLX_OUTCOME_NOT_APPLIED : 0;
		blx__op_unref(&waiter->call.op); /* the loop's */
	}
	*ret_answer = (struct blx__answer){
		.code = canceled ? BLX_ECANCELED : BLX_ETIMEOUT, .outcome = outcome};
	if (canceled) {
		return blx__error_set_write(error, BLX_ECANCELED, outcome, "the call was canceled");
	}
	return blx__error_set_write(error, BLX_ETIMEOUT, outcome,
		"timed out after %u ms: the library's loop is blocked; call blx_node_process() "
		"or blx_client_process() regularly, and never wait in a callback",
		(unsigned)timeout_ms);
}

static int take(struct waiter *waiter, struct blx__answer *ret_answer, blx_error *error)
{
	*ret_answer = waiter->answer; /* the loop has released it */
	waiter->answer.body = NULL;
	if (ret_answer->code == BLX_ECANCELED) {
		(void)blx__cancel_take();
	}
	if (ret_answer->code < 0) {
		(void)blx__error_set_write(
			error, ret_answer->code, ret_answer->outcome, "%s", ret_answer->message);
		if (error != NULL) {
			error->revision = ret_answer->revision;
		}
	}
	return ret_answer->code;
}

/* The request was not submitted. */
static int told_unsent(
	const struct blx__ask *ask, int code, struct blx__answer *ret_answer, blx_error *error)
{
	int outcome = blx__op_is_write(ask->op) ? BLX_OUTCOME_NOT_APPLIED : BLX_OUTCOME_NONE;

	*ret_answer = (struct blx__answer){.code = code, .outcome = outcome};
	return blx__error_set_write(error, code, outcome, "%s",
		code == BLX_ECANCELED ? "the call was canceled" : "out of memory");
}

int blx__waiter_call(blx_client *client, const struct blx__ask *ask, struct blx__answer *ret_answer,
	blx_error *error)
{
	uint32_t timeout_ms = ask->timeout_ms != 0 ? ask->timeout_ms : BLX_TIMEOUT_DEFAULT_MS;
	struct waiter *waiter;
	bool done;
	int rv;

	if (blx__cancel_take()) {
		return told_unsent(ask, BLX_ECANCELED, ret_answer, error);
	}
	waiter = waiter_create(client, ask);
	if (waiter == NULL) {
		return told_unsent(ask, BLX_ENOMEM, ret_answer, error);
	}
	rv = client->ops->submit(client, &waiter->call.request, error);
	if (rv != 0) {
		*ret_answer = (struct blx__answer){.code = rv,
			.outcome = blx__op_is_write(ask->op) ? BLX_OUTCOME_NOT_APPLIED
							     : BLX_OUTCOME_NONE};
		blx__op_unref(&waiter->call.op); /* the loop's */
	} else {
		blx__wait_begin(&waiter->wait);
		done = wait_done(waiter, timeout_ms);
		blx__wait_end(&waiter->wait);
		rv = done ? take(waiter, ret_answer, error)
			  : give_up(waiter, timeout_ms, ret_answer, error);
	}
	blx__op_unref(&waiter->call.op);
	return rv;
}
