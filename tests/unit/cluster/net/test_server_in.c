/* SPDX-License-Identifier: Apache-2.0 */
/* Who is let in, and what joiners may do. */
#include "doors.h"

#include "store/request/account.h"
#include "store/request/join.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- coming in ---- */

SERVER_TEST(client_on_the_socket_is_welcomed_by_the_member)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);

	cr_assert(caller.open);
	cr_assert_str_eq(caller.hello.name, "m1");
	cr_assert_eq(caller.hello.id, 1);
	cr_assert_eq(caller.hello.instance, 11);
	cr_assert_eq(caller.hello.incarnation, 111);
	cr_assert_arr_eq(caller.hello.cluster_id, node.identity.cluster_id, 16);
	cr_assert_eq(caller.hello.time_ms, 1767225600000, "the cluster's, not the wall's");
}

SERVER_TEST(root_and_the_member_s_user_may_and_nobody_else)
{
	net.uid = 0;
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert(caller.open);
	hang_up(&caller);

	net.uid = (uint32_t)geteuid() + 1;
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert_null(caller.conn);
	cr_assert_eq(caller.why.code, BLX_EPERM);
	cr_assert_not_null(strstr(caller.why.message, "user"));
}

SERVER_TEST(with_access_rules_every_user_may_and_is_bound_by_them)
{
	node.rules = true;
	net.uid = (uint32_t)geteuid() + 1;
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert(caller.open);
	ask(BLX__OP_GET, 7);
	cr_assert_not(first_asked()->subject.is_admin);
	cr_assert_eq(first_asked()->subject.uid, net.uid);
	answer(0, NULL, 0);

	node.rules = false; /* nothing would bind it any more */
	ask(BLX__OP_GET, 8);
	cr_assert_eq(caller.reply_id, 8);
	cr_assert_eq(caller.code, BLX_EPERM);
	cr_assert(blx__list_empty(&asked));
	blx__server_check_clients(node.server);
	pipe_net_run(&net);
	cr_assert_null(caller.conn);
}

SERVER_TEST(a_user_is_counted_over_all_connections)
{
	static struct caller many[BLX__ACCOUNT_CONNECTIONS_MAX];
	unsigned i;

	node.rules = true;
	net.uid = (uint32_t)geteuid() + 1;
	for (i = 0; i < BLX__ACCOUNT_CONNECTIONS_MAX; i++) {
		dial(&many[i], LOCAL, BLX__ROLE_CLIENT);
		cr_assert(many[i].open, "connection %u", i);
	}
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert_eq(caller.why.code, BLX_EBUSY);
	cr_assert_not_null(strstr(caller.why.message, "connections"), "%s", caller.why.message);
	net.uid++;
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert(caller.open, "another user has an account of its own");

	for (i = 0; i < BLX__ACCOUNT_CONNECTIONS_MAX; i++) {
		hang_up(&many[i]);
	}
}

SERVER_TEST(each_comes_by_its_own_door)
{
	dial(&caller, REMOTE, BLX__ROLE_CLIENT);
	cr_assert_eq(caller.why.code, BLX_EPERM);
	dial(&caller, LOCAL, BLX__ROLE_MEMBER);
	cr_assert_eq(caller.why.code, BLX_EPROTO);
	dial(&caller, LOCAL, BLX__ROLE_JOINER);
	cr_assert_eq(caller.why.code, BLX_EPROTO);
	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	cr_assert(caller.open);
}

SERVER_TEST(address_that_is_taken_is_named)
{
	struct blx__server *other;
	blx_error error = BLX_ERROR_INIT;

	cr_assert_eq(server_create(&other), 0);
	cr_assert_eq(blx__server_listen(other, &error), BLX_EINUSE);
	cr_assert_not_null(strstr(error.message, REMOTE));
	blx__server_destroy(other);
}

SERVER_TEST(member_that_has_failed_lets_nobody_in)
{
	node.failed = true;
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);

	cr_assert_eq(caller.why.code, BLX_EUNAVAILABLE);
}

SERVER_TEST(one_client_too_many_is_told_so_and_members_still_come_in)
{
	static struct caller many[BLX__SERVER_LOCALS_MAX];
	unsigned i;

	for (i = 0; i < BLX__SERVER_LOCALS_MAX; i++) {
		dial(&many[i], LOCAL, BLX__ROLE_CLIENT);
		cr_assert(many[i].open);
	}
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert_eq(caller.why.code, BLX_EBUSY);
	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	cr_assert(caller.open);

	hang_up(&many[0]);
	hang_up(&caller);
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert(caller.open);
	for (i = 0; i < BLX__SERVER_LOCALS_MAX; i++) {
		hang_up(&many[i]);
	}
}

static unsigned silent_open;

static void on_silent_connect(struct blx__stream *stream, void *data)
{
	silent_open++;
}

static void on_silent_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
}

static void on_silent_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	silent_open--;
}

/* Somebody connects often, and says nothing. */
static void connect_silently(const char *address, unsigned count)
{
	static const struct blx__stream_cbs silent = {.on_connect = on_silent_connect,
		.on_read = on_silent_read,
		.on_close = on_silent_close};
	struct blx__stream *stream;
	unsigned i;

	for (i = 0; i < count; i++) {
		cr_assert_eq(net.env.net->ops->connect(
				     net.env.net, address, NULL, &silent, NULL, &stream, NULL),
			0);
		pipe_net_run(&net);
	}
}

SERVER_TEST(users_who_say_nothing_lock_out_neither_others_nor_root)
{
	uint32_t user = (uint32_t)geteuid() + 1;

	silent_open = 0;
	node.rules = true;
	net.uid = user;
	connect_silently(LOCAL, 1100);
	cr_assert_leq(silent_open, BLX__ACCOUNT_CONNECTIONS_MAX + 32, "%u", silent_open);
	net.uid = user + 1;
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert(caller.open);
	hang_up(&caller);

	for (; net.uid < user + 6; net.uid++) {
		connect_silently(LOCAL, 300);
	}
	net.uid = 0;
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert(caller.open, "%s", caller.why.message);
	pipe_net_pass(&net, 3000);
	cr_assert_eq(silent_open, 0, "their time is over");
}

SERVER_TEST(connections_that_say_nothing_give_way_to_members)
{
	silent_open = 0;
	connect_silently(REMOTE, 300);
	cr_assert_leq(silent_open, 65, "%u are open", silent_open);
	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	cr_assert(caller.open);
	pipe_net_pass(&net, 3000);
	cr_assert_eq(silent_open, 0, "their time is over");
}

static unsigned open_of(const struct caller *many, unsigned count)
{
	unsigned open = 0;
	unsigned i;

	for (i = 0; i < count; i++) {
		open += many[i].open;
	}
	return open;
}

SERVER_TEST(joiners_keep_nobody_else_out)
{
	static struct caller many[600];
	unsigned i;

	for (i = 0; i < 600; i++) {
		dial(&many[i], REMOTE, BLX__ROLE_JOINER);
		cr_assert(many[i].open, "the oldest gives way");
	}
	cr_assert_eq(open_of(many, 600), 16, "they are few");
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert(caller.open);
	hang_up(&caller);
	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	cr_assert(caller.open, "members come in all the same");
	for (i = 0; i < 600; i++) {
		hang_up(&many[i]);
	}
}

/* ---- joiners ---- */

/* Asks to join with this key, or with none. */
static void ask_to_join(const struct blx__pin *pin, uint64_t id)
{
	struct blx__call_head head = {.op = BLX__OP_JOIN, .timeout_ms = 1000};
	struct blx__join join = {.name = "new", .address = "127.0.0.1:1"};
	struct blx__buf body;

	if (pin != NULL) {
		join.pin = *pin;
	}
	blx__buf_init(&body);
	blx__join_put(&body, &join);
	ask_body(&head, id, body.data, body.len);
	blx__buf_finish(&body);
	pipe_net_run(&net);
}

SERVER_TEST(joiner_cannot_join_with_the_key_of_another)
{
	struct blx__pin other = {.bytes = {1}};

	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	ask_to_join(&other, 1);
	cr_assert_eq(asked_count, 0);
	cr_assert_eq(caller.code, BLX_EPERM);
	ask_to_join(NULL, 2);
	cr_assert_eq(asked_count, 1);
}

SERVER_TEST(joiner_may_ask_to_join_and_no_more)
{
	uint8_t op;

	for (op = BLX__OP_WRITE; op <= BLX__OP_CALL + 3; op++) {
		unsigned before = asked_count;

		dial(&caller, REMOTE, BLX__ROLE_JOINER);
		if (op == BLX__OP_JOIN) {
			ask_to_join(NULL, op);
		} else {
			ask(op, op);
			cr_assert_eq(caller.reply_id, op);
			cr_assert_eq(caller.code, BLX_EPERM);
		}
		cr_assert_eq(asked_count - before, op == BLX__OP_JOIN, "op %u", op);
		hang_up(&caller);
	}
}

SERVER_TEST(joiner_asks_once)
{
	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	ask_to_join(NULL, 1);
	ask_to_join(NULL, 2);
	cr_assert_eq(asked_count, 1);
	cr_assert_eq(caller.code, BLX_EBUSY);
	answer(BLX_EEXIST, NULL, 0);
	ask_to_join(NULL, 3);
	cr_assert_eq(asked_count, 1);
}

SERVER_TEST(joiners_of_one_host_only_close_each_other)
{
	static struct caller many[100];
	static struct caller second;
	unsigned i;

	net.from = "[2001:db8::1]:5000";
	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	for (i = 0; i < 100; i++) {
		net.from = i % 2 == 0 ? "[2001:db8:0:1::1]:5000" : "[2001:db8:0:1:2::]:5001";
		dial(&many[i], REMOTE, BLX__ROLE_JOINER);
		cr_assert(many[i].open);
	}
	cr_assert_eq(open_of(many, 100), 4);
	net.from = "192.0.2.7:5000";
	dial(&second, REMOTE, BLX__ROLE_JOINER);

	cr_assert(caller.open);
	cr_assert(second.open);
	hang_up(&second);
	for (i = 0; i < 100; i++) {
		hang_up(&many[i]);
	}
}

SERVER_TEST(joiner_that_waits_for_its_answer_does_not_give_way)
{
	static struct caller many[20];
	unsigned i;

	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	ask_to_join(NULL, 1);
	for (i = 0; i < 20; i++) {
		dial(&many[i], REMOTE, BLX__ROLE_JOINER);
	}

	cr_assert(caller.open);
	answer(0, NULL, 0);
	for (i = 0; i < 20; i++) {
		hang_up(&many[i]);
	}
}

SERVER_TEST(joiner_sends_small_frames_and_stays_for_a_short_time)
{
	static uint8_t large[5000];
	struct blx__frame frame = {.kind = BLX__KIND_CALL, .payload = large, .len = sizeof large};

	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	cr_assert_eq(blx__conn_send(caller.conn, &frame), 0);
	pipe_net_run(&net);
	cr_assert_null(caller.conn);

	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	pipe_net_pass(&net, 9000);
	cr_assert(caller.open);
	pipe_net_pass(&net, 2000);
	cr_assert_null(caller.conn);
}

/* ---- with keys ---- */

KEYS_TEST(plain_connection_is_not_accepted)
{
	dial(&caller, REMOTE, BLX__ROLE_JOINER);

	cr_assert_null(caller.conn);
	cr_assert_eq(caller.hello.major, 0, "nothing was told");
}

KEYS_TEST(client_of_another_host_needs_a_key_that_is_known)
{
	dial_for(BLX__PROTOCOL_CLIENT, BLX__ROLE_CLIENT);
	cr_assert_null(caller.conn);
	cr_assert_eq(caller.why.code, BLX_EPERM, "%s", caller.why.message);

	is_client_known = true;
	dial_for(BLX__PROTOCOL_CLIENT, BLX__ROLE_CLIENT);
	cr_assert(caller.open);
	ask(BLX__OP_WRITE, 1);
	cr_assert_eq(asked_count, 1);
	answer(0, NULL, 0);
}

static void dial_as_client(void)
{
	is_client_known = true;
	dial_for(BLX__PROTOCOL_CLIENT, BLX__ROLE_CLIENT);
}

KEYS_TEST(client_of_another_host_asks_under_the_name_of_its_record)
{
	dial_as_client();
	ask(BLX__OP_GET, 1);

	cr_assert_eq(first_asked()->subject.kind, BLX__SUBJECT_CLIENT);
	cr_assert_str_eq(first_asked()->subject.name, "alice");
	cr_assert_not(first_asked()->subject.is_admin);
	answer(0, NULL, 0);
}

KEYS_TEST(client_that_is_not_trusted_needs_access_rules)
{
	known_client.is_trusted = false;
	dial_as_client();
	cr_assert_null(caller.conn);
	cr_assert_not_null(strstr(caller.why.message, "while access rules are enabled"));

	node.rules = true;
	dial_as_client();
	cr_assert(caller.open);
	node.rules = false;
	ask(BLX__OP_GET, 1);
	cr_assert_eq(caller.code, BLX_EPERM);
	cr_assert_eq(asked_count, 0);
}

KEYS_TEST(calls_of_a_client_that_needs_rules_end_with_them)
{
	known_client.is_trusted = false;
	node.rules = true;
	dial_as_client();
	ask(BLX__OP_WATCH, 1);
	cr_assert(first_asked()->subject.needs_rules);
	blx__server_check_clients(node.server);
	pipe_net_run(&net);
	cr_assert(caller.open);

	node.rules = false;
	blx__server_check_clients(node.server);
	pipe_net_run(&net);
	cr_assert_eq(caller.replies, 1);
	cr_assert_eq(caller.code, BLX_EPERM);
	cr_assert_null(caller.conn);
	cr_assert_eq(canceled_count, 1);
}

KEYS_TEST(client_that_was_removed_gets_an_answer_and_is_disconnected)
{
	dial_as_client();
	ask(BLX__OP_WATCH, 1);
	blx__server_check_clients(node.server);
	pipe_net_run(&net);
	cr_assert(caller.open, "nothing has changed");

	is_client_known = false;
	blx__server_check_clients(node.server);
	blx__server_check_clients(node.server);
	pipe_net_run(&net);
	cr_assert_eq(caller.replies, 1);
	cr_assert_eq(caller.code, BLX_EPERM);
	cr_assert_null(caller.conn);
	cr_assert_eq(canceled_count, 1);
}

KEYS_TEST(client_whose_key_has_another_name_now_is_disconnected)
{
	dial_as_client();
	(void)strcpy(known_client.name, "bob");
	blx__server_check_clients(node.server);
	pipe_net_run(&net);

	cr_assert_null(caller.conn);
}

/* Another member may know the client, or perform its calls. */
KEYS_TEST(member_that_cannot_tell_sends_clients_elsewhere)
{
	node.client_code = BLX_EUNAVAILABLE;
	dial_as_client();
	cr_assert_eq(caller.why.code, BLX_EUNAVAILABLE, "%s", caller.why.message);

	node.client_code = 0;
	dial_as_client();
	ask(BLX__OP_GET, 1);
	node.client_code = BLX_EREMOVED;
	blx__server_check_clients(node.server);
	pipe_net_run(&net);
	cr_assert_null(caller.conn);
	cr_assert_eq(caller.replies, 0, "it asks another member the same");
}

KEYS_TEST(joiner_needs_no_known_key_and_gets_no_other_rights)
{
	dial_for(BLX__PROTOCOL_JOIN, BLX__ROLE_JOINER);
	cr_assert(caller.open);
	cr_assert_eq(caller.hello.id, 0, "it learns little");
	ask(BLX__OP_WRITE, 1);
	cr_assert_eq(caller.code, BLX_EPERM);
	cr_assert_eq(asked_count, 0);
	hang_up(&caller);

	dial_for(BLX__PROTOCOL_JOIN, BLX__ROLE_CLIENT);
	cr_assert_eq(caller.why.code, BLX_EPROTO);
	dial_for(BLX__PROTOCOL_JOIN, BLX__ROLE_MEMBER);
	cr_assert_eq(caller.why.code, BLX_EPROTO);
}

KEYS_TEST(member_needs_the_key_of_a_member)
{
	dial_for(BLX__PROTOCOL_PEER, BLX__ROLE_MEMBER);

	cr_assert_null(caller.conn);
	cr_assert_eq(caller.why.code, BLX_ENOTMEMBER, "%s", caller.why.message);
}
