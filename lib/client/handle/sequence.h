/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call that makes several asynchronous requests, one after the other. Its steps run on the loop
 * thread, so it needs no thread. Its blocking form starts it and waits.
 *
 * From its start to its end a sequence has exactly one step in flight: a request or a pause.
 * Closing the client ends that step and refuses the next one, so no sequence outlives its client.
 */
#ifndef BLX_CLIENT_SEQUENCE_H
#define BLX_CLIENT_SEQUENCE_H

#include "client/handle/client.h"
#include "client/handle/op.h"
#include "client/handle/retry.h"

struct blx__sequence;
typedef void (*blx__sequence_fn)(struct blx__sequence *sequence);

struct blx__sequence_ops {
	blx__sequence_fn begin;   /* loop thread; not called after an early cancel */
	blx__sequence_fn end;     /* loop thread, once; the result is in error. May be NULL */
	blx__sequence_fn destroy; /* ANY THREAD, with the last reference */
	bool is_write;            /* its errors have an outcome */
};

struct blx__sequence {
	blx_op op; /* counts the references, and cancels the whole sequence */
	const struct blx__sequence_ops *ops;
	blx_client *client; /* borrowed until the end */

	/* Loop thread. Each step passes &next as its ret_op, and &error as its error. */
	blx_op *next;
	blx_error error;
	blx__sequence_fn after_pause;
	bool is_woken;

	/* Under op.lock. */
	blx_op *step;
	pthread_cond_t answered;
	bool is_answered;
	bool has_failed;
};

/* The caller has a reference, which it drops with blx__op_unref(). */
void blx__sequence_init(
	struct blx__sequence *sequence, blx_client *client, const struct blx__sequence_ops *ops);

/* ANY THREAD. Takes another reference. */
void blx__sequence_ref(struct blx__sequence *sequence);

/* ANY THREAD. Lets the loop begin after that time. After an error, neither begin nor end is called.
 * ret_op is as in struct blx__ask. */
int blx__sequence_start(
	struct blx__sequence *sequence, uint32_t after_ms, blx_op **ret_op, blx_error *error);

/* Starts the sequence, and waits for its end or for blx__sequence_answer(). The steps keep their
 * own deadlines. If the loop is blocked, the call cancels the sequence and fails soon after
 * timeout_ms, which may be 0 or BLX_FOREVER. */
int blx__sequence_run(struct blx__sequence *sequence, uint32_t timeout_ms, blx_error *error);

/* ANY THREAD. */
bool blx__sequence_is_canceled(struct blx__sequence *sequence);

/* ---- on the loop thread, before the end ---- */

/* Takes the result of the call that starts the next step, and returns it. After an error no step is
 * in flight, so the caller must start another or end the sequence. */
int blx__sequence_try(struct blx__sequence *sequence, int rv);

/* The same, but an error ends the sequence. */
void blx__sequence_step(struct blx__sequence *sequence, int rv);

/* Starts a pause as the next step. A cancel or a closed client ends the sequence instead of calling
 * then. */
void blx__sequence_pause(struct blx__sequence *sequence, uint32_t ms, blx__sequence_fn then);

/* Cuts the step in flight short. A pause then continues, and a request ends with BLX_ECANCELED. */
void blx__sequence_wake(struct blx__sequence *sequence);

/* For the callback of a step. Ends the sequence and returns true if it is canceled, or if error has
 * a code. error may be NULL. */
bool blx__sequence_stops(struct blx__sequence *sequence, const blx_error *error);

/* Lets blx__sequence_run() succeed while the sequence continues. */
void blx__sequence_answer(struct blx__sequence *sequence);

/* No step may be in flight. error NULL: success. May free the sequence. */
void blx__sequence_end(struct blx__sequence *sequence, const blx_error *error);

#endif
