/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One step of a TLS handshake, on the thread of BLX__QUEUE_SHORT. A step takes milliseconds, and
 * any stranger can cause one, so the loop must not take it.
 *
 * Only the loop knows whom to trust, and OpenSSL needs that verdict in the middle of a step, to
 * choose its alert. The thread therefore posts the question to the loop, and waits.
 *
 * All functions and the callback are for the loop thread.
 */
#ifndef BLX_SYS_TLS_STEP_H
#define BLX_SYS_TLS_STEP_H

#include "core/os/env.h"
#include "core/os/tls/tls_codec.h"

struct blx__tls_step;

/* Borrowed until the callback returns. */
struct blx__tls_result {
	int code;              /* of blx__tls_receive(), or BLX_ECANCELED */
	blx_error why;         /* if that failed */
	struct blx__buf plain; /* data that came right behind the handshake */
};

typedef void blx__tls_step_cb(const struct blx__tls_result *result, void *data);

/* Runs blx__tls_receive() with the input, whose memory it takes. The codec belongs to the step
 * until cb, after which the step is gone. NULL: out of memory. */
struct blx__tls_step *blx__tls_step_begin(struct blx__env *env, struct blx__tls_codec *codec,
	struct blx__buf *input, blx__tls_step_cb *cb, void *data);

/* After this, the codec's judge is not asked, and the thread does not wait for the loop. cb still
 * follows, at the latest when the env is destroyed. May be called twice. */
void blx__tls_step_cancel(struct blx__tls_step *step);

#endif
