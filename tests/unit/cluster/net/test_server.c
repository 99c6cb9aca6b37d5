/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of those who are connected. */
#include "doors.h"

#include "store/request/account.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* ---- calls ---- */

SERVER_TEST(call_becomes_a_request_and_its_answer_a_reply)
{
	struct blx__request *request;

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask(BLX__OP_WRITE, 77);
	request = first_asked();
	cr_assert_eq(request->op, BLX__OP_WRITE);
	cr_assert_eq(request->timeout_ms, 1000);
	cr_assert_eq(request->body_len, 4);
	cr_assert_arr_eq(request->body, "body", 4);
	answer(BLX_ECONFLICT, "answer", 6);
	cr_assert_eq(caller.replies, 0, "never inside a call");
	pipe_net_run(&net);

	cr_assert_eq(caller.replies, 1);
	cr_assert_eq(caller.reply_id, 77);
	cr_assert_eq(caller.code, BLX_ECONFLICT);
	cr_assert_eq(caller.revision, 42);
	cr_assert_str_eq(caller.body, "answer");
}

SERVER_TEST(call_of_a_client_has_the_user_of_the_socket_as_its_subject)
{
	const struct blx__subject *subject;

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask(BLX__OP_GET, 7);

	subject = &first_asked()->subject;
	cr_assert_eq(subject->kind, BLX__SUBJECT_USER);
	cr_assert_eq(subject->uid, geteuid());
	cr_assert(subject->is_admin);
	cr_assert_str_eq(subject->member, "", "this member");
	answer(0, NULL, 0);
}

/* Asks with a subject in the call. */
static void ask_op_for(uint8_t op, const struct blx__subject *subject, uint8_t flags)
{
	struct blx__call_head head = {.op = op, .flags = flags, .timeout_ms = 1000};
	struct blx__buf items;

	blx__buf_init(&items);
	blx__call_subject_put(&items, subject);
	head.ext = (struct blx__ext){.data = items.data, .len = items.len};
	ask_head(&head, 7);
	blx__buf_finish(&items);
	pipe_net_run(&net);
}

static void ask_for(const struct blx__subject *subject, uint8_t flags)
{
	ask_op_for(BLX__OP_WRITE, subject, flags);
}

SERVER_TEST(client_cannot_say_who_it_is)
{
	struct blx__subject other = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask_for(&other, 0);

	cr_assert_eq(first_asked()->subject.kind, BLX__SUBJECT_USER);
	answer(0, NULL, 0);
}

SERVER_TEST(member_says_for_whom_it_forwards_a_call)
{
	struct blx__subject user = {.kind = BLX__SUBJECT_USER, .uid = 1000, .pid = 4321};
	const struct blx__subject *subject;

	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	ask_for(&user, BLX__CALL_FORWARDED);

	subject = &first_asked()->subject;
	cr_assert_eq(subject->uid, 1000);
	cr_assert_eq(subject->pid, 4321);
	cr_assert_str_eq(subject->member, "m2", "the one that forwards");
	answer(0, NULL, 0);
}

SERVER_TEST(member_outside_the_configuration_asks_again_for_its_clients)
{
	const struct blx__subject subjects[] = {{.kind = BLX__SUBJECT_USER, .is_admin = true},
		{.kind = BLX__SUBJECT_CLIENT, .name = "alice"}};
	unsigned i;

	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	node.rules = true;
	node.lacks_peer = true;
	for (i = 0; i < 2; i++) {
		ask_for(&subjects[i], BLX__CALL_FORWARDED);
		cr_assert_eq(asked_count, 0, "the rules would refuse an unknown subject for good");
		cr_assert_eq(caller.replies, i + 1);
		cr_assert_eq(caller.code, BLX_ENOTLEADER);
		cr_assert_eq(caller.outcome, BLX_OUTCOME_NOT_APPLIED);
	}

	node.lacks_peer = false;
	ask_for(&subjects[1], BLX__CALL_FORWARDED);
	cr_assert_str_eq(first_asked()->subject.name, "alice");
	answer(0, NULL, 0);
}

SERVER_TEST(member_outside_the_configuration_asks_again_while_rules_may_be_in_the_log)
{
	const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};

	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	node.rules = false;
	node.lacks_peer = true;
	ask_for(&root, BLX__CALL_FORWARDED);

	cr_assert_eq(asked_count, 0);
	cr_assert_eq(caller.code, BLX_ENOTLEADER);
	cr_assert_eq(caller.outcome, BLX_OUTCOME_NOT_APPLIED);
}

SERVER_TEST(member_that_has_missed_a_join_tells_the_new_one_about_itself)
{
	const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};

	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	node.rules = false;
	node.lacks_peer = true;
	ask_op_for(BLX__OP_METRICS, &root, BLX__CALL_FORWARDED);

	cr_assert_eq(first_asked()->subject.kind, BLX__SUBJECT_UNKNOWN);
	answer(0, NULL, 0);
}

SERVER_TEST(call_for_a_group_that_the_member_does_not_have_is_refused)
{
	struct blx__call_head head = {.op = BLX__OP_GET, .group = BLX__GROUPS_MAX};

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask_head(&head, 7);
	pipe_net_run(&net);
	cr_assert_eq(caller.replies, 1);
	cr_assert_eq(caller.reply_id, 7);
	cr_assert_eq(caller.code, BLX_EVERSION);
	cr_assert_eq(asked_count, 0);

	ask(BLX__OP_GET, 8);
	cr_assert_eq(asked_count, 1, "the connection stands");
	answer(0, NULL, 0);
}

SERVER_TEST(answers_go_to_their_calls_in_any_order_and_leave_together)
{
	unsigned before;
	unsigned i;

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	for (i = 1; i <= 100; i++) {
		ask_with(BLX__OP_GET, 0, 0, i);
	}
	pipe_net_run(&net);
	cr_assert_eq(asked_count, 100);
	before = net.writes;
	for (i = 1; i <= 100; i++) {
		answer(0, NULL, 0);
	}
	pipe_net_run(&net);

	cr_assert_eq(caller.replies, 100);
	cr_assert_eq(caller.reply_id, 100);
	cr_assert_eq(net.writes - before, 1);
}

SERVER_TEST(patience_of_a_caller_is_capped)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask_with(BLX__OP_GET, 0, UINT32_MAX, 1);
	pipe_net_run(&net);

	cr_assert_eq(first_asked()->timeout_ms, 10 * 60 * 1000);
}

SERVER_TEST(client_may_not_pass_for_a_member)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask_with(BLX__OP_WRITE, BLX__CALL_FORWARDED, 1000, 5);
	pipe_net_run(&net);

	cr_assert_eq(asked_count, 0);
	cr_assert_eq(caller.code, BLX_EPERM);
	cr_assert_eq(caller.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_eq(caller.reply_id, 5);
}

SERVER_TEST(strangers_learn_neither_the_cluster_nor_the_directory)
{
	struct blx__hello nobody = {0};

	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	cr_assert(caller.open);
	cr_assert_eq(memcmp(caller.hello.cluster_id, nobody.cluster_id, 16), 0);
	cr_assert_eq(caller.hello.id, 0);
	cr_assert_eq(caller.hello.instance, 0);
	cr_assert_eq(caller.hello.incarnation, 0);
	cr_assert_eq(caller.hello.time_ms, 0);
}

SERVER_TEST(connection_that_closes_ends_its_calls)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask(BLX__OP_WATCH, 1);
	ask(BLX__OP_WRITE, 2);
	ask(BLX__OP_SQL, 3);
	cr_assert_eq(asked_count, 3);
	hang_up(&caller);

	cr_assert_eq(canceled_count, 3);
	cr_assert(blx__list_empty(&asked));
}

SERVER_TEST(member_that_is_lost_ends_its_calls)
{
	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	ask_as(BLX__OP_WRITE, BLX__CALL_FORWARDED, 1);
	ask_as(BLX__OP_IMAGE_PIECE, 0, 2);
	cr_assert_eq(asked_count, 2);
	hang_up(&caller);

	cr_assert_eq(canceled_count, 2);
}

SERVER_TEST(member_asks_what_members_ask_each_other)
{
	uint8_t op;

	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	for (op = BLX__OP_WRITE; op <= BLX__OP_CALL + 3; op++) {
		unsigned before = asked_count;

		ask_as(op, 0, op);
		cr_assert_eq(asked_count - before, op == BLX__OP_IMAGE_PIECE, "op %u", op);
	}
	ask_as(BLX__OP_GET, BLX__CALL_FORWARDED, 100);
	ask_as(BLX__OP_SNAP_MAKE, BLX__CALL_FORWARDED, 101);
	ask_as(BLX__OP_WRITE, 0, 102);
	cr_assert_eq(asked_count, 1);
	cr_assert_eq(caller.code, BLX_EPERM);
}

SERVER_TEST(malformed_call_ends_the_connection)
{
	struct blx__frame frame = {
		.kind = BLX__KIND_CALL, .payload = (const uint8_t *)"abc", .len = 3};

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert_eq(blx__conn_send(caller.conn, &frame), 0);
	pipe_net_run(&net);

	cr_assert_null(caller.conn);
	cr_assert_eq(asked_count, 0);
}

SERVER_TEST(frame_of_a_later_version_is_passed_over)
{
	struct blx__frame frame = {.kind = 999};

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	cr_assert_eq(blx__conn_send(caller.conn, &frame), 0);
	ask(BLX__OP_GET, 1);

	cr_assert_eq(asked_count, 1);
}

SERVER_TEST(more_calls_than_the_limit_are_answered_busy)
{
	unsigned i;

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	for (i = 1; i <= BLX__SERVER_CALLS_MAX + 1; i++) {
		ask_with(BLX__OP_GET, 0, 1000, i);
	}
	pipe_net_run(&net);
	cr_assert_eq(asked_count, BLX__SERVER_CALLS_MAX);
	cr_assert_eq(caller.replies, 1);
	cr_assert_eq(caller.code, BLX_EBUSY);
	cr_assert_eq(caller.reply_id, BLX__SERVER_CALLS_MAX + 1);

	answer(0, NULL, 0);
	ask(BLX__OP_GET, 9999);
	cr_assert_eq(asked_count, BLX__SERVER_CALLS_MAX + 1);
}

SERVER_TEST(watches_leave_room_for_other_calls)
{
	unsigned i;

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	for (i = 1; i <= BLX__SERVER_CALLS_MAX + 1; i++) {
		ask_with(BLX__OP_WATCH, 0, 1000, i);
	}
	ask(BLX__OP_GET, i);

	cr_assert_eq(asked_count, BLX__SERVER_CALLS_MAX + 2);
	cr_assert_eq(caller.replies, 0);
}

static void say_unwanted(uint64_t id)
{
	struct blx__frame frame = {.kind = BLX__KIND_UNWANTED, .id = id};

	cr_assert_eq(blx__conn_send(caller.conn, &frame), 0);
	pipe_net_run(&net);
}

static void ask_for_parts(uint64_t id)
{
	struct blx__call_head head = {.op = BLX__OP_WATCH, .timeout_ms = 1000};
	struct blx__buf items;

	blx__buf_init(&items);
	blx__call_parts_put(&items, 1000);
	head.ext = (struct blx__ext){.data = items.data, .len = items.len};
	ask_head(&head, id);
	blx__buf_finish(&items);
	pipe_net_run(&net);
}

SERVER_TEST(only_one_watch_of_each_id_goes_on)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask_for_parts(8);
	ask_for_parts(8);

	cr_assert_not_null(first_asked()->part);
	answer(0, NULL, 0);
	cr_assert_null(first_asked()->part);
}

SERVER_TEST(watch_that_goes_on_ends_when_its_client_no_longer_wants_it)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask(BLX__OP_GET, 7);
	cr_assert_null(first_asked()->part);
	answer(0, NULL, 0);
	ask_for_parts(8);
	cr_assert_not_null(first_asked()->part);
	ask(BLX__OP_WATCH, 9);

	say_unwanted(7);
	say_unwanted(9); /* its first answer ends it */
	cr_assert_eq(canceled_count, 0);
	say_unwanted(8);
	say_unwanted(8);
	cr_assert_eq(canceled_count, 1);
	cr_assert_null(first_asked()->part, "the other watch is left");
}

static void tell_seen(uint64_t revision)
{
	pipe_net_pass(&net, BLX__SERVER_SEEN_MS);
	blx__server_tell_seen(node.server, revision, 0);
	blx__server_tell_seen(node.server, revision + 1, 0); /* too early */
	pipe_net_run(&net);
}

SERVER_TEST(client_learns_what_its_waiting_watches_have_seen)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask(BLX__OP_WATCH, 7);
	tell_seen(5);
	cr_assert_eq(caller.seen, 0, "the watch does not wait yet");

	first_asked()->state = BLX__REQUEST_WATCHING;
	first_asked()->backlog->watching++;
	ask(BLX__OP_GET, 8);
	tell_seen(6);
	cr_assert_eq(caller.seen, 6);
	cr_assert_eq(caller.seen_call, 8);

	ask(BLX__OP_GET, 9);
	ask(BLX__OP_WATCH, 10);
	ask(BLX__OP_WATCH, 11);
	tell_seen(8);
	cr_assert_eq(caller.seen, 8);
	cr_assert_eq(caller.seen_call, 9, "the later ones do not wait yet");

	blx__server_tell_seen(node.server, 9, 1);
	pipe_net_run(&net);
	cr_assert_eq(caller.seen, 9, "a turnover does not wait for the interval");

	first_asked()->backlog->watching--;
	tell_seen(10);
	cr_assert_eq(caller.seen, 9, "it reads slowly, so its watch is held");
	cr_assert_eq(caller.replies, 0);
}

SERVER_TEST(calls_of_many_bytes_stop_the_reading_until_some_are_answered)
{
	enum { SIZE = 4 * 1024 * 1024, COUNT = 14 };
	uint8_t *body = calloc(1, SIZE);
	unsigned held;
	unsigned i;

	body[0] = BLX__OP_WRITE; /* a head: op, flags, timeout */
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	for (i = 1; i <= COUNT; i++) {
		struct blx__frame frame = {
			.kind = BLX__KIND_CALL, .id = i, .payload = body, .len = SIZE};

		cr_assert_eq(blx__conn_send(caller.conn, &frame), 0);
		pipe_net_run(&net);
	}
	free(body);
	held = asked_count;
	cr_assert_lt(held, COUNT);
	while (!blx__list_empty(&asked)) {
		answer(0, NULL, 0);
		pipe_net_run(&net);
	}

	cr_assert_geq(held, 8);
	cr_assert_eq(asked_count, COUNT);
	cr_assert_eq(caller.replies, COUNT);
}

SERVER_TEST(client_that_does_not_read_its_answers_is_closed)
{
	static uint8_t body[1024 * 1024];
	unsigned i;

	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	for (i = 1; i <= 20; i++) {
		ask(BLX__OP_GET, i);
	}
	net.stalled = true;
	for (i = 1; i <= 20 && caller.conn != NULL; i++) {
		answer(0, body, sizeof body);
		pipe_net_run(&net);
	}

	cr_assert_null(caller.conn, "16 MiB wait at most");
	cr_assert_gt(i, 10);
	cr_assert(blx__list_empty(&asked), "what it still waited for has ended");
}

/* The same call as by ask(), on another connection. */
static void ask_on(struct caller *from, uint64_t id)
{
	struct blx__conn *conn = caller.conn;

	caller.conn = from->conn;
	ask(BLX__OP_GET, id);
	caller.conn = conn;
}

SERVER_TEST(user_that_does_not_read_its_answers_is_counted_over_all_connections)
{
	enum { CONNECTIONS = 9, CALLS = 15 };
	static uint8_t body[1024 * 1024];
	struct caller many[CONNECTIONS];
	unsigned open = 0;
	unsigned i;

	node.rules = true;
	net.uid = (uint32_t)geteuid() + 1;
	for (i = 0; i < CONNECTIONS; i++) {
		dial(&many[i], LOCAL, BLX__ROLE_CLIENT);
	}
	for (i = 0; i < CONNECTIONS * CALLS; i++) {
		ask_on(&many[i / CALLS], i);
	}
	net.stalled = true;
	for (i = 0; i < CONNECTIONS * CALLS && !blx__list_empty(&asked); i++) {
		answer(0, body, sizeof body);
		pipe_net_run(&net);
	}
	for (i = 0; i < CONNECTIONS; i++) {
		open += many[i].open;
	}

	cr_assert_eq(open, CONNECTIONS - 1);
	for (i = 0; i < CONNECTIONS; i++) {
		hang_up(&many[i]);
	}
}

/* ---- members ---- */

SERVER_TEST(member_that_is_let_in_is_the_peers_and_its_calls_are_forwarded_ones)
{
	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	cr_assert(caller.open);
	cr_assert(blx__peers_connected(node.peers, 2));
	ask_with(BLX__OP_WRITE, BLX__CALL_FORWARDED, 1000, 8);
	pipe_net_run(&net);
	cr_assert_eq(first_asked()->flags, BLX__CALL_FORWARDED);
	answer(0, "done", 4);
	pipe_net_run(&net);

	cr_assert_eq(caller.reply_id, 8);
	cr_assert_str_eq(caller.body, "done");
}

/* ---- the end ---- */

SERVER_TEST(close_ends_the_calls_under_way)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask(BLX__OP_WRITE, 1);
	server_close();
	pipe_net_run(&net);

	cr_assert_null(caller.conn);
	cr_assert_eq(canceled_count, 1);
	cr_assert(closed);
}

SERVER_TEST(last_answers_leave_before_the_connection_closes)
{
	dial(&caller, LOCAL, BLX__ROLE_CLIENT);
	ask(BLX__OP_WRITE, 1);
	answer(BLX_ECANCELED, NULL, 0);
	server_close();
	pipe_net_run(&net);

	cr_assert(closed);
	cr_assert_eq(caller.replies, 1);
	cr_assert_eq(caller.code, BLX_ECANCELED);
}

SERVER_TEST(call_of_a_member_while_we_stop_is_for_the_next_leader)
{
	dial(&caller, REMOTE, BLX__ROLE_MEMBER);
	server_close();
	pipe_net_run(&net);
	cr_assert(closed, "the peers are not the server's to close");
	ask(BLX__OP_WRITE, 4);

	cr_assert_eq(asked_count, 0);
	cr_assert_eq(caller.reply_id, 4);
	cr_assert_eq(caller.code, BLX_ENOTLEADER);
	cr_assert_eq(caller.outcome, BLX_OUTCOME_NOT_APPLIED);
}
