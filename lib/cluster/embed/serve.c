/* SPDX-License-Identifier: Apache-2.0 */
/* Functions that the host program serves at its member. */
#include <blixard/serve.h>

#include "cluster/embed/node.h"
#include "cluster/serve/functions.h"
#include "core/base/error.h"
#include "core/base/opts.h"

#include <string.h>

int blx_node_serve(
	blx_node *node, const char *name, blx_serve_cb function, void *data, blx_error *error)
{
	BLX__ENTER(error);

	int rv;

	rv = blx__api_node_open_check(node, "serve", error);
	if (rv != 0) {
		return rv;
	}
	if (!blx__function_is_name(name)) {
		return blx__error_set(error, BLX_EINVAL,
			"serve: a function has a name of 1 to %d bytes", BLX_CALL_NAME_SIZE - 1);
	}
	rv = blx__functions_serve(blx__node_functions(node->node), name, function, data);
	return rv == 0 ? 0 : blx__error_set(error, rv, "serve %s: out of memory", name);
}

const void *blx_incoming_args(const blx_incoming *request, size_t *ret_len)
{
	return request != NULL ? blx__function_args(request, ret_len) : NULL;
}

const char *blx_incoming_id(const blx_incoming *request)
{
	return request != NULL ? blx__function_id(request) : NULL;
}

void blx_incoming_answer(blx_incoming *request, const void *answer, size_t len)
{
	if (request == NULL) {
		return;
	}

	static const char too_big[] = "the answer is more than 1 MiB";

	if (len > BLX_CALL_MAX) {
		blx__function_end(request, BLX_ETOOBIG, too_big, sizeof too_big - 1);
	} else {
		blx__function_end(request, 0, answer, len);
	}
}

void blx_incoming_refuse(blx_incoming *request, int code, const char *message)
{
	if (request == NULL) {
		return;
	}

	const char *text = message != NULL ? message : blx_strerror(code);

	blx__function_end(request, code < 0 ? code : BLX_EFAILED, text, strlen(text));
}
