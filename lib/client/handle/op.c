/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/op.h"

#include "client/handle/client.h"
#include "core/base/assert.h"

void blx__op_init(blx_op *op, const struct blx__op_ops *ops)
{
	PRE(ops->cancel != NULL && ops->destroy != NULL);

	*op = (blx_op){
		.ops = ops, .forks = blx__forks(), .lock = PTHREAD_MUTEX_INITIALIZER, .refs = 1};
}

void blx__op_ref(blx_op *op)
{
	PRE(op->refs > 0);

	op->refs++;
}

void blx__op_destroy(blx_op *op)
{
	PRE(op->refs <= 1);

	(void)pthread_mutex_destroy(&op->lock);
	op->ops->destroy(op);
}

void blx__op_unref(blx_op *op)
{
	bool last;

	(void)pthread_mutex_lock(&op->lock);
	PRE(op->refs > 0);
	last = --op->refs == 0;
	(void)pthread_mutex_unlock(&op->lock);
	if (last) {
		blx__op_destroy(op);
	}
}

bool blx__op_end(blx_op *op)
{
	bool was_canceled;

	(void)pthread_mutex_lock(&op->lock);
	op->has_ended = true;
	was_canceled = op->is_canceled;
	(void)pthread_mutex_unlock(&op->lock);
	return !was_canceled;
}

bool blx__op_has_ended(blx_op *op)
{
	bool has_ended;

	(void)pthread_mutex_lock(&op->lock);
	has_ended = op->has_ended;
	(void)pthread_mutex_unlock(&op->lock);
	return has_ended;
}

void blx__op_cancel(blx_op *op)
{
	(void)pthread_mutex_lock(&op->lock);
	if (!op->has_ended && !op->is_canceled) {
		op->is_canceled = true;
		op->ops->cancel(op);
	}
	(void)pthread_mutex_unlock(&op->lock);
}

blx_op *blx__op_give(blx_op *op, blx_op **ret_op)
{
	blx_op *before = NULL;

	if (ret_op != NULL) {
		before = *ret_op;
		blx__op_ref(op);
		*ret_op = op;
	}
	return before;
}

void blx__op_take_back(blx_op *op, blx_op **ret_op, blx_op *before)
{
	if (ret_op != NULL) {
		*ret_op = before;
		blx__op_unref(op);
	}
}

/* ---- a call that is one request -------------------------------------------------- */

static struct blx__request_op *call_of(blx_op *op)
{
	return blx__container_of(op, struct blx__request_op, op);
}

static void on_cancel_post(struct blx__post *post)
{
	struct blx__request_op *call = post->data;

	/* Requests end only on this thread. */
	if (!blx__op_has_ended(&call->op)) {
		blx__request_cancel(&call->request, "the call was canceled");
	}
	blx__op_unref(&call->op);
}

void blx__request_op_init(
	struct blx__request_op *call, blx_client *client, const struct blx__op_ops *ops)
{
	blx__op_init(&call->op, ops);
	call->client = client;
	blx__post_init(&call->cancel_post, on_cancel_post, call);
	blx__list_init(&call->request.link);
}

void blx__request_op_cancel(blx_op *op)
{
	struct blx__request_op *call = call_of(op);

	blx__op_ref(op); /* for the post */
	blx__env_post(call->client->desk->env, &call->cancel_post);
}
