/* SPDX-License-Identifier: Apache-2.0 */
/* For asynchronous calls that retry, also without a sequence. sequence.c has the definitions. */
#ifndef BLX_CLIENT_RETRY_H
#define BLX_CLIENT_RETRY_H

#include "client/handle/client.h"

/* ANY THREAD. Calls cb on the loop thread after that time, or earlier with BLX_ECANCELED. */
int blx__client_pause(blx_client *client, uint32_t ms, blx__client_cb cb, void *data,
	blx_op **ret_op, blx_error *error);

/* Returns whether the handle has refused a write that it will soon accept: too many were in flight,
 * or their session was too old. */
bool blx__write_was_deferred(const blx_error *error);

/* Like blx_err_is_temporary(). But a member in this process that has stopped does not return. */
bool blx__client_may_recover(const blx_client *client, int code);

#endif
