/* SPDX-License-Identifier: Apache-2.0 */
#include <blixard/call.h>

#include "client/handle/client.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"

#include <blixard/service.h>
#include <string.h>

void blx_call_opts_init(blx_call_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_call_opts)BLX_CALL_OPTS_INIT;
	}
}

/* The arguments of a call. */
struct request {
	const char *member;
	const char *function;
	const void *args;
	size_t args_len;
	const blx_call_opts *opts; /* may be NULL */
};

static int check(const struct request *request, const blx_call_opts *opts, blx_error *error)
{
	if (!blx__function_is_name(request->member) || !blx__function_is_name(request->function) ||
		(opts->id != NULL && !blx__function_is_name(opts->id)) ||
		(request->args == NULL && request->args_len > 0)) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"call: member, function and id, if given, must each have 1 to %d bytes",
			BLX_CALL_NAME_SIZE - 1);
	}
	if (request->args_len > BLX_CALL_MAX) {
		return blx__error_set_write(error, BLX_ETOOBIG, BLX_OUTCOME_NOT_APPLIED,
			"call %s of %s: the arguments have %zu bytes; the limit is %d",
			request->function, request->member, request->args_len, BLX_CALL_MAX);
	}
	return 0;
}

/* Checks and encodes the request. body is initialized; the caller finishes it in any case. */
static int encode(const struct request *request, struct blx__buf *body, struct blx__ask *ret_ask,
	blx_error *error)
{
	char id[BLX_ID_SIZE];
	blx_call_opts opts;
	int rv;

	if (BLX__WRITE_OPTS(&opts, request->opts, BLX_CALL_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = check(request, &opts, error);
	if (rv != 0) {
		return rv;
	}
	blx_id_make(id);
	blx__put_text(body, request->member);
	blx__put_text(body, request->function);
	blx__put_text(body, opts.id != NULL ? opts.id : id);
	blx__put_bytes(body, request->args, request->args_len);
	if (!blx__buf_ok(body)) {
		return blx__error_set_write(
			error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED, "call: out of memory");
	}
	*ret_ask = (struct blx__ask){.op = BLX__OP_CALL,
		.timeout_ms = opts.timeout_ms,
		.body = body->data,
		.body_len = body->len};
	return 0;
}

/* Copies the answer and adds a NUL byte, so that the caller can print it as text. */
static int take(const uint8_t *body, size_t len, void **ret_answer, blx_error *error)
{
	uint8_t *copy = blx__malloc(len + 1);

	if (copy == NULL) {
		return blx__error_set_write(error, BLX_ENOMEM, BLX_OUTCOME_UNKNOWN,
			"call: the function has answered, but there is no memory for the answer");
	}
	if (len > 0) {
		memcpy(copy, body, len);
	}
	copy[len] = '\0';
	*ret_answer = copy;
	return 0;
}

int blx_call(blx_client *client, const char *member, const char *function, const void *args,
	size_t args_len, const blx_call_opts *opts, void **ret_answer, size_t *ret_len,
	blx_error *error)
{
	BLX__ENTER(error);

	struct request request = {member, function, args, args_len, opts};
	struct blx__answer answer = {0};
	struct blx__ask ask;
	struct blx__buf body;
	int rv;

	if (client == NULL || ret_answer == NULL || ret_len == NULL) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"call: client, ret_answer and ret_len must not be NULL");
	}
	blx__buf_init(&body);
	rv = encode(&request, &body, &ask, error);
	if (rv == 0) {
		rv = blx__client_call(client, &ask, &answer, error);
	}
	if (rv == 0) {
		rv = take(answer.body, answer.body_len, ret_answer, error);
	}
	if (rv == 0) {
		*ret_len = answer.body_len;
	}
	blx__answer_finish(&answer);
	blx__buf_finish(&body);
	return rv;
}

struct pending {
	blx_call_cb cb;
	void *data;
};

static void on_answer(const struct blx__response *response, void *data)
{
	struct pending pending = *(struct pending *)data;
	blx_error error = BLX_ERROR_INIT;
	void *answer = NULL;
	int rv;

	blx__free(data);
	rv = response->code != 0 ? blx__response_error(response, &error)
				 : take(response->body, response->body_len, &answer, &error);
	pending.cb(rv, &error, answer, rv == 0 ? response->body_len : 0, pending.data);
	blx__free(answer);
}

int blx_call_async(blx_client *client, const char *member, const char *function, const void *args,
	size_t args_len, const blx_call_opts *opts, blx_call_cb cb, void *data, blx_op **ret_op,
	blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct request request = {member, function, args, args_len, opts};
	struct pending *pending;
	struct blx__ask ask;
	struct blx__buf body;
	int rv;

	if (client == NULL || cb == NULL) {
		return blx__error_set(error, BLX_EINVAL, "call: client and cb must not be NULL");
	}
	pending = blx__malloc(sizeof *pending);
	if (pending == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "call: out of memory");
	}
	*pending = (struct pending){.cb = cb, .data = data};
	blx__buf_init(&body);
	rv = encode(&request, &body, &ask, error);
	if (rv == 0) {
		ask.ret_op = ret_op;
		rv = blx__client_start(client, &ask, on_answer, pending, error);
	}
	blx__buf_finish(&body);
	if (rv != 0) {
		blx__free(pending);
	}
	return rv;
}
