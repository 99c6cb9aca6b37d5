/* SPDX-License-Identifier: Apache-2.0 */
/* Functions of the program on threads of the library, and the handles of asynchronous calls. */
#include "client/handle/client.h"
#include "client/handle/op.h"
#include "core/base/error.h"
#include "core/base/opts.h"
#include "core/os/uv_env.h"

#include <blixard/client.h>

/* In a forked child, the call belongs to the parent, and so does its memory: another thread may
 * have been changing it at the fork. */
static bool is_usable(const blx_op *op)
{
	return op != NULL && op->forks == blx__forks();
}

void blx_op_cancel(blx_op *op)
{
	if (is_usable(op)) {
		blx__op_cancel(op);
	}
}

void blx_op_free(blx_op *op)
{
	if (is_usable(op)) {
		blx__op_unref(op);
	}
}

int blx_async(blx_client *client, blx_async_fn fn, blx_async_cb cb, void *data, blx_op **ret_op,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__task_opts opts = {.fn = fn, .cb = cb, .data = data, .ret_op = ret_op};

	if (client == NULL || fn == NULL || cb == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "blx_async: client, fn and cb must not be NULL");
	}
	if (blx__client_forked(client)) {
		return blx__client_may_wait(client, error); /* returns BLX_EFORK with its message */
	}
	if (blx__uv_env_is_threadless(client->desk->env) && !client->is_in_host_loop) {
		return blx__error_set(error, BLX_EINVAL,
			"blx_async: needs a thread, and the member has BLX_NODE_NO_THREADS; use a "
			"call that ends in _async, or a thread of your own");
	}
	return blx__task_start(client, &opts, error);
}
