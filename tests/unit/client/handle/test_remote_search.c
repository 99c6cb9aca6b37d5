/* SPDX-License-Identifier: Apache-2.0 */
/* The search of a handle whose member is silent. The test plays both members on one thread. */
#include "support/test.h"

#include "client/handle/client.h"
#include "client/handle/remote.h"
#include "core/os/uv_env.h"
#include "core/rpc/conn.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* With a pause for each absent address, one round would take longer. */
#define LONG_MS 30000
#define ABSENT  10

struct member {
	char address[96];
	struct blx__listener *listener;
	bool is_silent;
	atomic_uint refusals; /* of the next probes */
	atomic_uint accepted;
	atomic_uint called_at; /* accepted, at the first call that is no probe */
};

static struct member own = {.is_silent = true};
static struct member other;
static struct blx__env *env;
static pthread_t thread;
static struct blx__post end_post;
static unsigned conns;
static char dir[] = "/tmp/blx-search-XXXXXX";
static blx_client *client;
static blx_error error = BLX_ERROR_INIT;

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct member *member = data;
	struct blx__reader reader = blx__reader_of(frame->payload, frame->len);
	struct blx__response response = {0};
	struct blx__call_head head;
	struct blx__buf buf;

	if (member->is_silent || blx__call_head_get(&reader, &head) != 0) {
		return;
	}
	if (head.op != BLX__OP_BARRIER && member->called_at == 0) {
		member->called_at = member->accepted;
	} else if (head.op == BLX__OP_BARRIER && member->refusals > 0) {
		member->refusals--;
		response.code = BLX_ENOQUORUM;
	}
	blx__buf_init(&buf);
	blx__response_put(&buf, &response);
	(void)blx__conn_send2(conn, BLX__KIND_REPLY, frame->id, buf.data, buf.len, NULL, 0);
	blx__buf_finish(&buf);
}

static void on_hello(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct blx__hello answer = {
		.major = BLX__HELLO_MAJOR, .role = BLX__ROLE_MEMBER, .id = 1, .name = "m"};

	blx__conn_welcome(conn, &answer);
}

static void stop_if_done(void)
{
	if (own.listener == NULL && conns == 0) {
		blx__uv_env_stop(env);
	}
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	conns--;
	stop_if_done();
}

static void on_accept(struct blx__listener *listener, struct blx__stream *stream, void *data)
{
	static const struct blx__conn_cbs cbs = {
		.on_hello = on_hello, .on_frame = on_frame, .on_close = on_close};
	struct member *member = data;
	struct blx__conn *conn;

	member->accepted++;
	conns += blx__conn_accept(env, stream, &cbs, member, &conn) == 0;
}

static void on_end(struct blx__post *post)
{
	env->net->ops->listener_close(own.listener);
	env->net->ops->listener_close(other.listener);
	own.listener = NULL;
	stop_if_done();
}

static void *members_run(void *data)
{
	blx__uv_env_run(env);
	return NULL;
}

static void member_listen(struct member *member, const char *name)
{
	(void)snprintf(member->address, sizeof member->address, "unix:%s/%s", dir, name);
	cr_assert_eq(env->net->ops->listen(
			     env->net, member->address, on_accept, member, &member->listener, NULL),
		0);
}

/* The handle begins at its own member. The absent addresses come before the other one. */
static void begin(unsigned absent)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;
	char addresses[1024];
	int len;

	cr_assert_not_null(mkdtemp(dir));
	cr_assert_eq(blx__uv_env_create(&env, &error), 0);
	blx__post_init(&end_post, on_end, NULL);
	member_listen(&own, "own");
	member_listen(&other, "other");
	cr_assert_eq(pthread_create(&thread, NULL, members_run, NULL), 0);

	len = sprintf(addresses, "%s", own.address);
	for (unsigned i = 0; i < absent; i++) {
		len += sprintf(addresses + len, ",unix:%s/%u", dir, i);
	}
	(void)sprintf(addresses + len, ",%s", other.address);
	opts.connect_timeout_ms = LONG_MS;
	cr_assert_eq(
		blx__client_remote_open(addresses, &opts, &client, &error), 0, "%s", error.message);
}

static void end(void)
{
	client->ops->close(client);
	blx__env_post(env, &end_post);
	(void)pthread_join(thread, NULL);
	blx__uv_env_process(env);
	blx__uv_env_destroy(env);
	(void)rmdir(dir);
}

static void call(uint8_t op)
{
	struct blx__ask ask = {.op = op, .timeout_ms = LONG_MS, .body = "question", .body_len = 8};
	struct blx__answer answer;

	cr_assert_eq(blx__client_call(client, &ask, &answer, &error), 0, "%s", error.message);
	blx__answer_finish(&answer);
}

Test(remote_search, a_renewal_does_not_wait_for_the_move, .fini = end)
{
	begin(0);
	call(BLX__OP_LEASE_KEEP);
	cr_assert_eq(other.called_at, 1);
}

Test(remote_search, another_call_goes_to_one_member_at_a_time, .fini = end)
{
	begin(0);
	call(BLX__OP_GET);
	cr_assert_gt(other.called_at, 1);
}

Test(remote_search, absent_members_do_not_delay_the_search_after_an_election, .fini = end)
{
	other.refusals = 2;
	begin(ABSENT);
	call(BLX__OP_GET);
	cr_assert_eq(other.refusals, 0);
}
