/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A thread that waits for a request. It waits a little longer than the request's own timeout.
 * If the loop is blocked (the host does not call blx_node_process(), or a callback does not
 * return), the thread leaves without an answer. The thread and the loop therefore share the
 * request and its body, and the last one to release them frees them.
 */
#ifndef BLX_CLIENT_WAITER_H
#define BLX_CLIENT_WAITER_H

#include "client/handle/client.h"

/* Like blx__client_call(), but without checking the calling thread. */
int blx__waiter_call(blx_client *client, const struct blx__ask *ask, struct blx__answer *ret_answer,
	blx_error *error);

#endif
