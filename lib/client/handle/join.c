/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/join.h"

#include "core/os/cancel.h"
#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/list.h"
#include "core/base/time.h"
#include "core/os/tls/tls.h"
#include "core/os/uv_env.h"
#include "core/rpc/conn.h"
#include "store/request/join.h"
#include "store/request/request.h"

#include <stdio.h>
#include <string.h>

/* The connection carries only one call. */
#define CALL_ID 1

/* One attempt, at one member. */
struct join {
	const struct blx__join_opts *opts;
	const char *address; /* of the member */
	struct blx__env *env;
	struct blx__wait wait;
	struct blx__post cancel_post;
	struct blx__conn *conn; /* NULL: closed */
	struct blx__timer deadline;
	uint32_t timeout_ms;
	struct blx__buf *answer;
	blx_error *error;
	bool asked; /* the request was passed to the connection */
	bool ended;
	int code;
};

/* Ends the attempt. Only the first result counts. Closes the connection, then stops the loop. */
static void join_end(struct join *join, int code)
{
	if (join->ended) {
		return;
	}
	join->ended = true;
	join->code = code;
	blx__timer_stop(join->env, &join->deadline);
	if (join->conn != NULL) {
		blx__conn_close(join->conn);
	} else {
		blx__uv_env_stop(join->env);
	}
}

static int outcome_of(const struct join *join)
{
	return join->asked ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NOT_APPLIED;
}

static void on_deadline(struct blx__timer *timer)
{
	struct join *join = timer->data;

	join_end(join, blx__error_set_write(join->error, BLX_ETIMEOUT, outcome_of(join),
			       "join via %s: no answer within %u ms%s", join->address,
			       (unsigned)join->timeout_ms,
			       join->asked ? "; try again in the same way" : ""));
}

static void on_cancel_post(struct blx__post *post)
{
	struct join *join = post->data;

	if (!join->ended && blx__cancel_take()) {
		join_end(join, blx__error_set_write(join->error, BLX_ECANCELED, outcome_of(join),
				       "join via %s: the call was canceled%s", join->address,
				       join->asked ? "; try again in the same way" : ""));
	}
}

static void on_cancel(struct blx__wait *wait)
{
	struct join *join = blx__container_of(wait, struct join, wait);

	blx__env_post(join->env, &join->cancel_post);
}

static int request_sign(struct join *join, struct blx__join *request)
{
	const struct blx__join_opts *opts = join->opts;
	struct blx__far_end far_end;

	*request = (struct blx__join){.is_made = opts->is_made};
	memcpy(request->name, opts->invite->name, sizeof request->name);
	(void)snprintf(request->address, sizeof request->address, "%s", opts->address);
	if (opts->pair != NULL) {
		request->pair = (const uint8_t *)opts->pair;
		request->pair_len = strlen(opts->pair);
	}
	if (opts->key != NULL) {
		blx__conn_far_end(join->conn, &far_end);
		request->pin = opts->key->pin;
		memcpy(request->binding, far_end.binding, sizeof request->binding);
	}
	return blx__join_sign(request, opts->invite->cluster_id, opts->invite->seed);
}

static void send_call(struct join *join)
{
	struct blx__call_head head = {.op = BLX__OP_JOIN, .timeout_ms = join->timeout_ms};
	struct blx__frame frame = {.kind = BLX__KIND_CALL, .id = CALL_ID};
	struct blx__join request;
	struct blx__buf buf;
	int rv = request_sign(join, &request);

	blx__buf_init(&buf);
	blx__call_head_put(&buf, &head);
	blx__join_put(&buf, &request);
	frame.payload = buf.data;
	frame.len = buf.len;
	if (rv == 0) {
		rv = blx__buf_ok(&buf) ? blx__conn_send(join->conn, &frame) : BLX_ENOMEM;
	}
	blx__buf_finish(&buf);
	join->asked = rv == 0;
	if (rv != 0) {
		join_end(join, blx__error_set_write(join->error, rv, BLX_OUTCOME_NOT_APPLIED,
				       "join via %s: %s", join->address, blx_strerror(rv)));
	}
}

static void on_open(struct blx__conn *conn, const struct blx__hello *peer, void *data)
{
	struct join *join = data;

	(void)conn;
	if (join->opts->ret_hello != NULL) {
		*join->opts->ret_hello = *peer;
		join_end(join, 0);
	} else {
		send_call(join);
	}
}

static int answer_read(struct join *join, const struct blx__frame *frame)
{
	struct blx__response response;
	int rv = blx__response_get(frame->payload, frame->len, &response);

	if (rv != 0) {
		return blx__error_set_write(join->error, rv, BLX_OUTCOME_UNKNOWN,
			"join via %s: the answer is malformed", join->address);
	}
	if (response.code != 0) {
		return blx__error_set_write(join->error,
			blx__response_is_of_stop(&response) ? BLX_ECONNECT : response.code,
			response.outcome, "join via %s: %.*s", join->address,
			(int)response.message_len, response.message);
	}
	blx__buf_append(join->answer, response.body, response.body_len);
	return 0;
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct join *join = data;

	(void)conn;
	if (!join->ended && frame->kind == BLX__KIND_REPLY && frame->id == CALL_ID) {
		join_end(join, answer_read(join, frame));
	}
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct join *join = data;

	(void)conn;
	join->conn = NULL;
	if (join->ended) {
		blx__uv_env_stop(join->env);
		return;
	}
	join_end(join,
		blx__error_set_write(join->error, why->code != 0 ? why->code : BLX_ECONNECT,
			outcome_of(join), "join via %s: %s", join->address,
			why->message[0] != '\0' ? why->message : "the connection was closed"));
}

static const struct blx__conn_cbs conn_cbs = {
	.on_open = on_open, .on_frame = on_frame, .on_close = on_close};

static int join_run(struct join *join, const struct blx__host_at *host)
{
	struct blx__hello hello = {.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_JOINER,
		.format = blx__format(),
		.incarnation = blx__random_u64(join->env)};
	struct blx__channel channel = {.protocol = BLX__PROTOCOL_JOIN, .pins = host->pins};
	struct blx__dial dial = {.address = host->address,
		.channel = join->opts->key != NULL ? &channel : NULL,
		.hello = &hello};
	int rv;

	(void)snprintf(hello.name, sizeof hello.name, "%s", join->opts->invite->name);
	blx__timer_init(&join->deadline, on_deadline, join);
	if (blx__timer_start_ms(join->env, &join->deadline, join->timeout_ms) != 0) {
		return blx__error_set_write(join->error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED,
			"join via %s: out of memory", join->address);
	}
	rv = blx__conn_connect(join->env, &dial, &conn_cbs, join, &join->conn, join->error);
	if (rv != 0) {
		blx__timer_stop(join->env, &join->deadline);
		return rv;
	}
	blx__uv_env_run(join->env);
	INVARIANT(join->ended && join->conn == NULL);
	return join->code;
}

/* Returns whether the cluster has decided, which also settles the earlier attempts. */
static bool is_verdict(int code)
{
	return code == 0 || code == BLX_EPERM || code == BLX_EEXIST || code == BLX_EINVAL ||
	       code == BLX_ENOTMEMBER;
}

/* Returns false if another member may give another answer. */
static bool is_definite(int code)
{
	return is_verdict(code) || code == BLX_ENOMEM || code == BLX_ETOOBIG ||
	       code == BLX_ECANCELED;
}

/* All attempts of one call. */
struct attempts {
	const struct blx__join_opts *opts;
	struct blx__env *env;
	uint64_t end_ns;
	struct blx__buf *answer;
	blx_error why; /* of the last one */
	bool may_be_applied;
	bool is_any_slow; /* in the last round */
};

static uint64_t left_ms(const struct attempts *attempts)
{
	uint64_t now_ns = blx__mono_ns(attempts->env);

	return attempts->end_ns > now_ns ? (attempts->end_ns - now_ns) / BLX__NS_PER_MS : 0;
}

/* Leaves time for the members that are yet to be asked. */
static int join_round(struct attempts *attempts)
{
	const struct blx__invite *invite = attempts->opts->invite;
	int rv = BLX_ECONNECT;

	attempts->is_any_slow = false;
	for (unsigned i = 0; i < invite->hosts_count && !is_definite(rv); i++) {
		uint64_t had_ms = left_ms(attempts);
		struct join join = {.opts = attempts->opts,
			.address = invite->hosts[i].address,
			.env = attempts->env,
			.timeout_ms = (uint32_t)(had_ms / (invite->hosts_count - i)) + 1,
			.answer = attempts->answer,
			.error = &attempts->why};

		join.wait.wake = on_cancel;
		blx__post_init(&join.cancel_post, on_cancel_post, &join);
		blx__wait_begin(&join.wait);
		rv = join_run(&join, &invite->hosts[i]);
		blx__wait_end(&join.wait);
		join.ended = true;
		blx__uv_env_process(join.env); /* cancel_post may have come after the end */
		attempts->may_be_applied |= attempts->why.outcome == BLX_OUTCOME_UNKNOWN;
		/* Either side may be the first to give up on the handshake. */
		attempts->is_any_slow |=
			!join.asked && had_ms - left_ms(attempts) > BLX__CONN_HANDSHAKE_MS / 2;
	}
	return rv;
}

/* A busy host may miss the time of one handshake, so a slow member gets further rounds. */
static int join_each(const struct blx__join_opts *opts, struct blx__env *env,
	struct blx__buf *ret_answer, blx_error *error)
{
	struct attempts attempts = {.opts = opts,
		.env = env,
		.end_ns = blx__mono_ns(env) + (uint64_t)opts->timeout_ms * BLX__NS_PER_MS,
		.answer = ret_answer,
		.why = BLX_ERROR_INIT};
	int rv;

	do {
		rv = join_round(&attempts);
	} while (!is_definite(rv) && attempts.is_any_slow &&
		 left_ms(&attempts) > BLX__CONN_HANDSHAKE_MS);
	if (attempts.may_be_applied && !is_verdict(rv)) {
		attempts.why.outcome = BLX_OUTCOME_UNKNOWN;
	}
	if (rv != 0) {
		blx__error_copy(error, &attempts.why);
	}
	return rv;
}

int blx__join(const struct blx__join_opts *opts, struct blx__buf *ret_answer, blx_error *error)
{
	struct blx__tls *tls = NULL;
	struct blx__env *env;
	int rv = blx__uv_env_create(&env, error);

	PRE(opts->invite->hosts_count > 0);

	if (rv != 0) {
		return rv;
	}
	blx__uv_env_limit_threads(env, BLX__UV_THREADS_LOOKUP); /* the caller waits anyway */
	if (opts->key != NULL) {
		struct blx__tls_texts texts = {.key = opts->key->text};

		rv = blx__tls_create(env, &texts, &tls, error);
	}
	if (rv == 0) {
		rv = join_each(opts, env, ret_answer, error);
	}
	blx__tls_destroy(tls);
	blx__uv_env_destroy(env);
	return rv;
}
