/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Calls to other members that are under way. Each call has a number, a deadline and a
 * callback. The callback fires once, and never from inside blx__calls_begin() or
 * blx__calls_lose(). The owner of a connection keeps a list of its calls. Loop thread only.
 */
#ifndef BLX_NET_CALLS_H
#define BLX_NET_CALLS_H

#include "core/base/buf.h"
#include "core/base/list.h"
#include "core/os/env.h"
#include "core/rpc/conn.h"
#include "store/request/protocol.h"

#include <stddef.h>
#include <stdint.h>

/* Called once with the answer. If there is none, response is NULL and code says why:
 * BLX_ECONNECT, BLX_ETIMEOUT, BLX_ECANCELED or BLX_EPROTO. */
typedef void (*blx__peer_call_cb)(int code, const struct blx__response *response, void *data);

struct blx__calls {
	struct blx__env *env; /* borrowed */
	uint64_t id;          /* number of the last call */
	struct blx__buf scratch;
	struct blx__list lost; /* calls whose connection was lost and whose callbacks are due */
	int lost_code;         /* code for their callbacks: BLX_ECONNECT or BLX_ECANCELED */
	struct blx__post lost_post;
};

void blx__calls_init(struct blx__calls *calls, struct blx__env *env);

/* Call when no call is under way. */
void blx__calls_finish(struct blx__calls *calls);

/* A call and its callback. */
struct blx__ask_peer {
	const struct blx__call_head *head;
	const void *body; /* borrowed until return */
	size_t len;
	blx__peer_call_cb cb;
	void *data;
};

/* Sends the call over the connection. If this fails with an error of blx__conn_send() or
 * BLX_ENOMEM, cb does not fire. */
int blx__calls_begin(struct blx__calls *calls, struct blx__list *under_way, struct blx__conn *conn,
	const struct blx__ask_peer *ask);

/* Handles an answer from the connection. Ignores it if its call has already ended. */
void blx__calls_on_reply(
	struct blx__calls *calls, struct blx__list *under_way, const struct blx__frame *frame);

/* Call when the connection is lost. The callbacks of its calls fire soon. */
void blx__calls_lose(struct blx__calls *calls, struct blx__list *under_way);

/* Fires the callbacks of lost calls now. */
void blx__calls_tell(struct blx__calls *calls);

#endif
