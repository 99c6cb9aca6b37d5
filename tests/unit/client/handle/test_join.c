/* SPDX-License-Identifier: Apache-2.0 */
/* Joining, against a member that the test plays on a thread of its own. */
#include "support/test.h"

#include "core/os/cancel.h"
#include "client/handle/join.h"
#include "core/base/codec.h"
#include "core/os/stream.h"
#include "core/os/uv_env.h"
#include "core/rpc/conn.h"
#include "store/request/join.h"
#include "store/request/protocol.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

enum answer { ANSWER_YES, ANSWER_EXISTS, ANSWER_NO_QUORUM, ANSWER_NOTHING, ANSWER_CLOSE, REFUSE };

static struct {
	struct blx__env *env;
	struct blx__listener *listener;
	struct blx__conn *conn;
	struct blx__post stop;
	pthread_t thread;
	enum answer answer;
	bool closes_first;  /* the first question gets ANSWER_CLOSE instead */
	bool ignores_hello; /* the next one */
	char address[64];
	struct blx__join join; /* that was asked for */
	unsigned role;
} member;

static blx_error error;

static void answer_with(struct blx__conn *conn, uint64_t id)
{
	struct blx__response response = {.message = ""};
	struct blx__frame frame = {.kind = BLX__KIND_REPLY, .id = id};
	struct blx__buf body;
	struct blx__buf buf;

	blx__buf_init(&body);
	blx__buf_init(&buf);
	if (member.answer == ANSWER_EXISTS) {
		response = (struct blx__response){.code = BLX_EEXIST,
			.outcome = BLX_OUTCOME_NOT_APPLIED,
			.message = "d is a member",
			.message_len = 13};
	} else if (member.answer == ANSWER_NO_QUORUM) {
		response.code = BLX_ENOQUORUM;
		response.outcome = BLX_OUTCOME_NOT_APPLIED;
	} else {
		blx__buf_append(&body, "welcome", 7);
		response.body = body.data;
		response.body_len = body.len;
	}
	blx__response_put(&buf, &response);
	frame.payload = buf.data;
	frame.len = buf.len;
	(void)blx__conn_send(conn, &frame);
	blx__buf_finish(&buf);
	blx__buf_finish(&body);
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct blx__reader reader = blx__reader_of(frame->payload, frame->len);
	struct blx__call_head head;

	(void)data;
	if (blx__call_head_get(&reader, &head) != 0 || head.op != BLX__OP_JOIN) {
		return;
	}
	cr_assert_eq(
		blx__join_get(frame->payload + reader.at, blx__reader_left(&reader), &member.join),
		0);
	if (member.answer == ANSWER_CLOSE || member.closes_first) {
		member.closes_first = false;
		blx__conn_close(conn);
	} else if (member.answer != ANSWER_NOTHING) {
		answer_with(conn, frame->id);
	}
}

static void on_hello(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct blx__hello own = {.major = BLX__HELLO_MAJOR, .role = BLX__ROLE_MEMBER, .id = 1};
	blx_error why = BLX_ERROR_INIT;

	(void)data;
	member.role = hello->role;
	if (member.ignores_hello) {
		member.ignores_hello = false;
		return;
	}
	if (member.answer == REFUSE) {
		why.code = BLX_EPERM;
		(void)snprintf(why.message, sizeof why.message, "not here");
		blx__conn_refuse(conn, &own, &why);
		return;
	}
	blx__conn_welcome(conn, &own);
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	(void)why;
	(void)data;
	if (member.conn == conn) {
		member.conn = NULL;
	}
}

static const struct blx__conn_cbs conn_cbs = {
	.on_hello = on_hello, .on_frame = on_frame, .on_close = on_close};

static void on_accept(struct blx__listener *listener, struct blx__stream *stream, void *data)
{
	(void)listener;
	(void)data;
	(void)blx__conn_accept(member.env, stream, &conn_cbs, NULL, &member.conn);
}

static void *member_run(void *data)
{
	(void)data;
	blx__uv_env_run(member.env);
	return NULL;
}

/* On the member's loop: the last connection goes, then the loop ends. */
static void on_stop(struct blx__post *post)
{
	if (member.listener != NULL) {
		member.env->net->ops->listener_close(member.listener);
		member.listener = NULL;
	}
	if (member.conn != NULL) {
		blx__conn_close(member.conn);
		blx__env_post(member.env, post);
		return;
	}
	blx__uv_env_stop(member.env);
}

static void begin(void)
{
	blx_error_init(&error);
	memset(&member, 0, sizeof member);
	cr_assert_eq(blx__uv_env_create(&member.env, &error), 0);
	cr_assert_eq(member.env->net->ops->listen(member.env->net, "127.0.0.1:0", on_accept, NULL,
			     &member.listener, &error),
		0, "%s", error.message);
	(void)snprintf(member.address, sizeof member.address, "%s",
		member.env->net->ops->listener_address(member.listener));
	blx__post_init(&member.stop, on_stop, NULL);
	cr_assert_eq(pthread_create(&member.thread, NULL, member_run, NULL), 0);
}

static void end(void)
{
	blx__env_post(member.env, &member.stop);
	(void)pthread_join(member.thread, NULL);
	blx__uv_env_destroy(member.env);
}

static struct blx__invite invite;
static struct blx__buf answer;

/* Of two members, the first is not there. */
static void invite_make(void)
{
	invite = (struct blx__invite){
		.cluster_id = "a cluster", .name = "d", .seed = "secret", .hosts_count = 2};
	(void)strcpy(invite.hosts[0].address, "127.0.0.1:1");
	(void)strcpy(invite.hosts[1].address, member.address);
}

static int join(enum answer kind, uint32_t timeout_ms)
{
	struct blx__join_opts opts = {
		.invite = &invite, .address = "127.0.0.1:4", .timeout_ms = timeout_ms};
	int rv;

	invite_make();
	member.answer = kind;
	blx__buf_init(&answer);
	rv = blx__join(&opts, &answer, &error);
	if (rv == 0) {
		cr_assert_eq(answer.len, 7);
		cr_assert_arr_eq(answer.data, "welcome", 7);
	}
	blx__buf_finish(&answer);
	return rv;
}

Test(join, members_are_asked_until_one_answers, .init = begin, .fini = end)
{
	uint8_t public[BLX__PUBLIC_LEN];

	cr_assert_eq(join(ANSWER_YES, 10000), 0, "%s", error.message);
	cr_assert_eq(error.code, 0);
	cr_assert_eq(member.role, BLX__ROLE_JOINER);
	cr_assert_str_eq(member.join.name, "d");
	cr_assert_str_eq(member.join.address, "127.0.0.1:4");
	cr_assert_eq(blx__sign_public(invite.seed, public), 0);
	cr_assert(blx__join_signed_by(&member.join, invite.cluster_id, public));
}

Test(join, a_member_whose_hello_is_late_is_asked_again, .init = begin, .fini = end)
{
	member.ignores_hello = true;
	cr_assert_eq(join(ANSWER_YES, 60000), 0, "%s", error.message);
	cr_assert_not(member.ignores_hello);
}

Test(join, a_refusal_is_passed_on_with_its_outcome, .init = begin, .fini = end)
{
	cr_assert_eq(join(ANSWER_EXISTS, 10000), BLX_EEXIST);
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_not_null(strstr(error.message, "d is a member"), "%s", error.message);
}

Test(join, one_that_is_not_let_in_is_told_why, .init = begin, .fini = end)
{
	cr_assert_eq(join(REFUSE, 10000), BLX_EPERM);
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_not_null(strstr(error.message, "not here"), "%s", error.message);
}

Test(join, a_connection_lost_after_the_question_leaves_it_unknown, .init = begin, .fini = end)
{
	cr_assert_lt(join(ANSWER_CLOSE, 10000), 0);
	cr_assert_eq(error.outcome, BLX_OUTCOME_UNKNOWN);
}

/* The member plays both members of the invitation. */
static int join_after_a_lost_answer(enum answer kind)
{
	struct blx__join_opts opts = {.invite = &invite, .address = "", .timeout_ms = 60000};
	int rv;

	invite_make();
	invite.hosts[0] = invite.hosts[1];
	member.answer = kind;
	member.closes_first = true;
	blx__buf_init(&answer);
	rv = blx__join(&opts, &answer, &error);
	blx__buf_finish(&answer);
	return rv;
}

Test(join, a_later_member_without_a_quorum_leaves_it_unknown, .init = begin, .fini = end)
{
	cr_assert_eq(join_after_a_lost_answer(ANSWER_NO_QUORUM), BLX_ENOQUORUM);
	cr_assert_eq(error.outcome, BLX_OUTCOME_UNKNOWN);
}

Test(join, a_later_refusal_settles_it, .init = begin, .fini = end)
{
	cr_assert_eq(join_after_a_lost_answer(ANSWER_EXISTS), BLX_EEXIST);
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
}

Test(join, no_answer_ends_at_the_deadline, .init = begin, .fini = end)
{
	cr_assert_eq(join(ANSWER_NOTHING, 100), BLX_ETIMEOUT);
	cr_assert_eq(error.code, BLX_ETIMEOUT);
}

Test(join, it_ends_when_it_is_canceled, .init = begin, .fini = end)
{
	struct blx__cancel cancel;

	blx__cancel_init(&cancel);
	blx__cancel_use(&cancel);
	blx__cancel_request(&cancel, BLX__CANCEL_ONCE);
	cr_assert_eq(join(ANSWER_NOTHING, 600000), BLX_ECANCELED);
	cr_assert_neq(error.outcome, BLX_OUTCOME_NONE);
	blx__cancel_use(NULL);
	blx__cancel_finish(&cancel);
}

Test(join, nobody_there_is_told_at_once, .init = begin, .fini = end)
{
	struct blx__join_opts opts = {
		.invite = &invite, .address = "127.0.0.1:4", .timeout_ms = 10000};

	invite_make();
	invite.hosts_count = 1;
	blx__buf_init(&answer);
	cr_assert_eq(blx__join(&opts, &answer, &error), BLX_ECONNECT, "%d %s", error.code,
		error.message);
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
	blx__buf_finish(&answer);
}
