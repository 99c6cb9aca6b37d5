/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of a call that can be canceled from another thread. The caller of an asynchronous
 * call knows it as a blx_op. It is shared, and the last one to release it frees the whole call.
 *
 * The client and its loop exist until the call has ended. A cancel uses them only under the
 * lock, and only before blx__op_end(). It is therefore safe at any time.
 */
#ifndef BLX_CLIENT_OP_H
#define BLX_CLIENT_OP_H

#include "store/request/request.h"

#include <blixard/client.h>
#include <pthread.h>
#include <stdbool.h>

struct blx__op_ops {
	/* Begins to cancel the call. Called under the lock, once at most, and only before
	 * blx__op_end(). ANY THREAD. */
	void (*cancel)(blx_op *op);
	void (*destroy)(blx_op *op);
};

struct blx_op {
	const struct blx__op_ops *ops;
	/* value of blx__forks() at creation; if it has changed, the call is the parent's */
	unsigned forks;
	pthread_mutex_t lock;
	unsigned refs; /* under lock, like the next two */
	bool is_canceled;
	bool has_ended;
};

/* The caller has the first reference. */
void blx__op_init(blx_op *op, const struct blx__op_ops *ops);

/* Takes another reference. Call under the lock, or before the operation is shared. */
void blx__op_ref(blx_op *op);

/* May free the call. */
void blx__op_unref(blx_op *op);

/* Frees a call that was never shared. */
void blx__op_destroy(blx_op *op);

/* Makes later cancels do nothing. Returns false if the call was canceled before. Call before the
 * callback. */
bool blx__op_end(blx_op *op);

bool blx__op_has_ended(blx_op *op);

void blx__op_cancel(blx_op *op);

/*
 * Gives the program a handle, before the call begins: its callback may use the handle before
 * the function that began it returns. Returns the previous value of *ret_op. If the call cannot
 * begin, blx__op_take_back() restores it. ret_op may be NULL.
 */
blx_op *blx__op_give(blx_op *op, blx_op **ret_op);
void blx__op_take_back(blx_op *op, blx_op **ret_op, blx_op *before);

/* ---- a call that is one request ---- */

struct blx__request_op {
	blx_op op;
	blx_client *client; /* borrowed until the end */
	struct blx__request request;
	struct blx__post cancel_post;
};

/* ops->cancel is blx__request_op_cancel(). The caller then sets the request. */
void blx__request_op_init(
	struct blx__request_op *call, blx_client *client, const struct blx__op_ops *ops);

/* Lets the loop end the request with BLX_ECANCELED. */
void blx__request_op_cancel(blx_op *op);

#endif
