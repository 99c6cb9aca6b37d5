/* SPDX-License-Identifier: Apache-2.0 */
/* Members that prove to each other on a plain stream that they know the cluster's secret. */
#include "core/rpc/conn.h"

#include "core/rpc/proof.h"
#include "support/pipe_net.h"
#include "support/seed.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define ADDRESS "10.0.0.1:7000"

struct end {
	struct blx__conn *conn;
	const uint8_t *secret;
	unsigned opened;
	blx_error why;
};

static const uint8_t ours[BLX__SECRET_LEN] = "the secret of this cluster";
static const uint8_t theirs[BLX__SECRET_LEN] = "the secret of another";
static struct pipe_net net;
static struct blx__listener *listener;
static struct end dials;
static struct end listens;

static struct blx__hello hello_of(const char *name, uint8_t role)
{
	struct blx__hello hello = {.major = BLX__HELLO_MAJOR, .role = role, .id = 1};

	(void)snprintf(hello.name, sizeof hello.name, "%s", name);
	return hello;
}

static void on_hello(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct blx__hello own = hello_of("listens", BLX__ROLE_MEMBER);

	((struct end *)data)->opened++;
	blx__conn_welcome(conn, &own);
}

static void on_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	((struct end *)data)->opened++;
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct end *end = data;

	end->conn = NULL;
	end->why = *why;
}

static const struct blx__conn_cbs cbs = {
	.on_hello = on_hello, .on_open = on_open, .on_close = on_close};

static void on_accept(struct blx__listener *from, struct blx__stream *stream, void *data)
{
	cr_assert_eq(blx__conn_accept(&net.env, stream, &cbs, &listens, &listens.conn), 0);
	blx__conn_set_secret(listens.conn, listens.secret);
}

static void begin(void)
{
	pipe_net_init(&net, seed_any());
	net.piece_max = 30;
	dials = (struct end){.secret = ours};
	listens = (struct end){.secret = ours};
	cr_assert_eq(net.net.ops->listen(&net.net, ADDRESS, on_accept, NULL, &listener, NULL), 0);
}

static void end(void)
{
	if (dials.conn != NULL) {
		blx__conn_close(dials.conn);
	}
	if (listens.conn != NULL) {
		blx__conn_close(listens.conn);
	}
	net.net.ops->listener_close(listener);
	pipe_net_finish(&net);
}

static void connect_as(uint8_t role)
{
	struct blx__hello hello = hello_of("dials", role);
	struct blx__dial dial = {.address = ADDRESS, .hello = &hello, .secret = dials.secret};

	cr_assert_eq(blx__conn_connect(&net.env, &dial, &cbs, &dials, &dials.conn, NULL), 0);
	pipe_net_run(&net);
}

#define PROOF_TEST(name) Test(conn_proof, name, .init = begin, .fini = end, .timeout = 60)

PROOF_TEST(members_that_know_the_secret_connect)
{
	connect_as(BLX__ROLE_MEMBER);

	cr_assert_eq(dials.opened, 1);
	cr_assert_eq(listens.opened, 1);
	cr_assert(blx__conn_is_open(dials.conn));
	cr_assert(blx__conn_is_open(listens.conn));
}

PROOF_TEST(dialing_side_with_another_secret_or_none_is_not_asked_who_it_is)
{
	dials.secret = theirs;
	connect_as(BLX__ROLE_MEMBER);
	cr_assert_eq(listens.why.code, BLX_EPERM);

	dials.secret = NULL;
	connect_as(BLX__ROLE_MEMBER);
	cr_assert_eq(dials.why.code, BLX_EPERM);
	cr_assert_eq(listens.opened, 0);
	cr_assert_eq(dials.opened, 0);
}

PROOF_TEST(listening_side_that_proves_nothing_is_left)
{
	listens.secret = NULL;
	connect_as(BLX__ROLE_MEMBER);

	cr_assert_eq(dials.opened, 0);
	cr_assert_eq(dials.why.code, BLX_EPERM);
}

PROOF_TEST(joiner_needs_no_secret)
{
	dials.secret = NULL;
	connect_as(BLX__ROLE_JOINER);

	cr_assert_eq(dials.opened, 1);
}

/* A proof is of no use on another connection, or for another hello. */
Test(proof, depends_on_everything)
{
	struct blx__proof_context context = {.dials = "a", .listens = "b"};
	uint8_t first[BLX__MAC_LEN];
	uint8_t next[BLX__MAC_LEN];

	cr_assert_eq(blx__proof_make(ours, BLX__PROOF_DIALS, &context, "hello", 5, first), 0);
	cr_assert_eq(blx__proof_make(ours, BLX__PROOF_DIALS, &context, "hello", 5, next), 0);
	cr_assert(blx__mac_equal(first, next));

	cr_assert_eq(blx__proof_make(theirs, BLX__PROOF_DIALS, &context, "hello", 5, next), 0);
	cr_assert_not(blx__mac_equal(first, next));
	cr_assert_eq(blx__proof_make(ours, BLX__PROOF_LISTENS, &context, "hello", 5, next), 0);
	cr_assert_not(blx__mac_equal(first, next));
	cr_assert_eq(blx__proof_make(ours, BLX__PROOF_DIALS, &context, "hullo", 5, next), 0);
	cr_assert_not(blx__mac_equal(first, next));
	context.listens[BLX__NONCE_LEN - 1] = 1;
	cr_assert_eq(blx__proof_make(ours, BLX__PROOF_DIALS, &context, "hello", 5, next), 0);
	cr_assert_not(blx__mac_equal(first, next));
	context.listens[BLX__NONCE_LEN - 1] = 0;
	context.dials[BLX__NONCE_LEN - 1] = 1;
	cr_assert_eq(blx__proof_make(ours, BLX__PROOF_DIALS, &context, "hello", 5, next), 0);
	cr_assert_not(blx__mac_equal(first, next));
}
