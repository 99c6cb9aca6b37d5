/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/peers.h"

#include "cluster/net/echoes.h"
#include "support/test.h"
#include "trio.h"

#include <stdio.h>
#include <string.h>

struct answer {
	unsigned count;
	int code;
	int response_code;
	char body[16];
};

static void on_answer(int code, const struct blx__response *response, void *data)
{
	struct answer *answer = data;

	answer->count++;
	answer->code = code;
	if (response != NULL) {
		answer->response_code = response->code;
		memcpy(answer->body, response->body, response->body_len);
	}
}

static uint32_t timeout_ms = 500;

static int call(unsigned from, unsigned to, struct answer *answer)
{
	struct blx__call_head head = {.op = BLX__OP_READ_INDEX, .timeout_ms = timeout_ms};

	return blx__peers_call(members[from].peers, to, &head, "q", 1, on_answer, answer);
}

static int reply(unsigned from)
{
	struct blx__response response = {
		.code = BLX_ECONFLICT, .body = (const uint8_t *)"body", .body_len = 4};

	return blx__peers_reply(
		members[from].peers, members[from].call_from, members[from].call_id, &response);
}

#define PEERS_TEST(name) Test(peers, name, .init = trio_begin, .fini = trio_end)

/* ---- connections ---- */

PEERS_TEST(all_members_of_a_configuration_find_each_other_by_one_connection_each)
{
	configure_all();
	settle();

	cr_assert(connected(1, 2));
	cr_assert(connected(1, 3));
	cr_assert(connected(2, 3));
	cr_assert_eq(pipe_net_streams(&net), 2 * 3);
	cr_assert_eq(members[1].lost[2], 0);
	cr_assert_gt(blx__peers_heard_ns(members[1].peers, 2), 0);
	cr_assert_eq(blx__peers_heard_ns(members[1].peers, 9), 0);
}

PEERS_TEST(each_connection_is_confirmed_by_an_answer_of_its_own)
{
	configure_all();
	settle();
	cr_assert_not(blx__echoes_confirm_link(members[1].peers, 2));
	settle();
	cr_assert(blx__echoes_confirm_link(members[1].peers, 2));

	blx__peers_break(members[1].peers, 2, "is a test");
	settle();
	cr_assert_eq(members[1].links[2], 2);
	cr_assert_not(blx__echoes_confirm_link(members[1].peers, 2));
	settle();
	cr_assert(blx__echoes_confirm_link(members[1].peers, 2));

	stop(2);
	settle();
	cr_assert_not(blx__echoes_confirm_link(members[1].peers, 2));
	cr_assert_not(blx__echoes_confirm_link(members[1].peers, 9));
}

PEERS_TEST(where_only_the_smaller_id_knows_the_other_it_dials_and_is_let_in)
{
	configure(members[1].peers, &conf);
	settle();

	cr_assert(connected(1, 2), "one that knows nobody yet trusts the cluster's id");
	cr_assert(connected(1, 3));
}

PEERS_TEST(when_both_dial_at_once_the_connection_of_the_larger_id_stays)
{
	net.cut = true; /* so that both are under way */
	configure_all();
	pipe_net_pass(&net, 450);
	net.cut = false;
	settle();

	cr_assert(connected(1, 2));
	cr_assert(connected(1, 3));
	cr_assert(connected(2, 3));
	cr_assert_eq(pipe_net_streams(&net), 2 * 3);
	cr_assert_eq(blx__peers_send(members[2].peers, 1, BLX__KIND_RAFT, "x", 1), 0);
	cr_assert_eq(blx__peers_send(members[1].peers, 2, BLX__KIND_RAFT, "x", 1), 0);
	pipe_net_run(&net);
	cr_assert_eq(members[1].raft_frames, 1);
	cr_assert_eq(members[2].raft_frames, 1);
}

PEERS_TEST(lost_connection_is_told_and_made_anew)
{
	configure_all();
	settle();
	pipe_net_break(&net);
	pipe_net_run(&net);
	cr_assert_eq(members[1].lost[2], 1);
	cr_assert_eq(members[2].lost[1], 1);
	cr_assert_not(connected(1, 2));
	cr_assert_eq(blx__peers_send(members[1].peers, 2, BLX__KIND_RAFT, "x", 1), BLX_ECONNECT);

	settle();
	cr_assert(connected(1, 2));
	cr_assert(connected(1, 3));
	cr_assert(connected(2, 3));
}

/* By its host, which refuses the next connection. */
PEERS_TEST(the_end_of_a_member_is_known_within_a_moment)
{
	configure_all();
	settle();
	stop(2);
	pipe_net_pass(&net, 60);

	cr_assert_gt(members[1].gone[2], 0);
	cr_assert_gt(members[3].gone[2], 0);
	cr_assert_eq(members[1].gone[3], 0);
}

PEERS_TEST(the_end_of_a_member_is_known_by_its_next_run)
{
	configure_all();
	settle();
	stop(2);
	start(2);
	configure(members[2].peers, &conf);
	pipe_net_pass(&net, 60);

	cr_assert(connected(1, 2));
	cr_assert_eq(members[1].gone[2], 1);
	cr_assert_eq(members[3].gone[2], 1);
}

PEERS_TEST(a_broken_connection_is_no_end_and_is_made_again_at_once)
{
	configure_all();
	settle();
	pipe_net_break(&net);
	pipe_net_pass(&net, 60);

	cr_assert(connected(1, 2));
	cr_assert_eq(members[1].gone[2], 0);
	cr_assert_eq(members[2].gone[1], 0);
}

PEERS_TEST(one_that_comes_back_after_minutes_is_connected_within_seconds)
{
	configure_all();
	settle();
	stop(2);
	pipe_net_pass(&net, 5 * 60 * 1000);
	cr_assert_not(blx__peers_connected(members[1].peers, 2));

	start(2);
	configure(members[2].peers, &conf);
	settle();
	cr_assert(connected(1, 2));
	cr_assert(connected(2, 3));
}

/* Member 1 comes to member 2, to which it is connected. run: 0: the same, 1: the next one. */
static int come_again(uint64_t run, blx_error *refusal)
{
	struct blx__hello hello = {.role = BLX__ROLE_MEMBER,
		.id = 1,
		.name = "m1",
		.instance = members[1].identity.instance,
		.incarnation = members[1].incarnation + run};

	memcpy(hello.cluster_id, members[1].identity.cluster_id, sizeof hello.cluster_id);
	return blx__peers_admit(members[2].peers, &hello, &plain, refusal);
}

PEERS_TEST(restarted_smaller_id_is_let_in_though_its_dead_connection_still_stands)
{
	blx_error refusal = BLX_ERROR_INIT;

	configure_all();
	settle();
	net.cut = true; /* the host of the previous run is gone */
	cr_assert_eq(come_again(0, &refusal), BLX_EBUSY);
	cr_assert_eq(come_again(1, &refusal), BLX_EBUSY);
	pipe_net_pass(&net, 900);
	cr_assert_eq(come_again(1, &refusal), BLX_EBUSY);
	pipe_net_pass(&net, 100);
	cr_assert_eq(come_again(1, &refusal), 0);
	net.cut = false;
}

PEERS_TEST(copy_of_a_member_that_runs_is_refused_as_long_as_that_runs)
{
	blx_error refusal = BLX_ERROR_INIT;
	unsigned i;

	configure_all();
	settle();
	cr_assert_eq(come_again(1, &refusal), BLX_EBUSY, "it may have ended");
	for (i = 0; i < 3; i++) {
		net.loop.now_ns++; /* an answer takes time */
		pipe_net_pass(&net, 2000);
		cr_assert_eq(come_again(1, &refusal), BLX_EINUSE);
		cr_assert_not_null(strstr(refusal.message, "another process with a copy"));
	}
	cr_assert(connected(1, 2));
	net.cut = true;
	pipe_net_pass(&net, 1000);
	cr_assert_eq(come_again(1, &refusal), 0, "it has ended");
	net.cut = false;
}

PEERS_TEST(copy_that_has_run_beside_the_member_does_not_take_over_when_that_restarts)
{
	blx_error refusal = BLX_ERROR_INIT;

	configure_all();
	settle();
	for (unsigned i = 0; i < 16; i++) { /* two copies */
		cr_assert_neq(come_again(1 + i % 2, &refusal), 0);
		net.loop.now_ns++;
		pipe_net_pass(&net, 1000);
	}
	stop(1);
	settle();
	cr_assert_not(blx__peers_connected(members[2].peers, 1));
	for (uint64_t run = 1; run <= 2; run++) {
		cr_assert_eq(come_again(run, &refusal), BLX_EINUSE);
		cr_assert_not_null(strstr(refusal.message, "m1 has run twice at once"));
	}
	cr_assert_eq(come_again(3, &refusal), 0, "the next run of the original");
}

/* ---- who is let in ---- */

PEERS_TEST(member_of_another_cluster_is_refused_by_both_names)
{
	memcpy(members[3].identity.cluster_id, "quite another one", 16);
	configure_all();
	settle();

	cr_assert(connected(1, 2));
	cr_assert_not(blx__peers_connected(members[1].peers, 3));
	cr_assert_not(blx__peers_connected(members[3].peers, 1));
	cr_assert_eq(members[1].refused.code, BLX_ECLUSTER);
	cr_assert_not_null(strstr(members[1].refused.message, "m3"));
	cr_assert_not_null(strstr(members[1].refused.message, "m1"));
}

PEERS_TEST(wiped_directory_that_kept_its_id_is_refused)
{
	configure_all();
	settle();
	stop(3);
	members[3].identity.instance++;
	start(3);
	configure(members[3].peers, &conf);
	settle();

	cr_assert_not(blx__peers_connected(members[1].peers, 3));
	cr_assert_eq(members[1].refused.code, BLX_EPERM);
	cr_assert_not_null(strstr(members[1].refused.message, "directory"));
}

PEERS_TEST(wiped_directory_is_not_taken_either_when_it_is_dialled)
{
	configure_all();
	settle();
	stop(1);
	members[1].identity.instance++;
	start(1);
	settle();

	cr_assert_not(blx__peers_connected(members[2].peers, 1));
	cr_assert_not(blx__peers_connected(members[3].peers, 1));
}

PEERS_TEST(member_by_another_name_or_with_our_own_id_is_refused)
{
	struct blx__hello hello = {.role = BLX__ROLE_MEMBER, .id = 3, .name = "m7"};
	blx_error refusal = BLX_ERROR_INIT;

	configure_all();
	memcpy(hello.cluster_id, members[1].identity.cluster_id, sizeof hello.cluster_id);
	cr_assert_eq(blx__peers_admit(members[1].peers, &hello, &plain, &refusal), BLX_EPERM);
	hello.id = 1;
	cr_assert_eq(blx__peers_admit(members[1].peers, &hello, &plain, &refusal), BLX_EPERM);
}

PEERS_TEST(member_without_an_instance_is_refused_even_before_the_members_are_known)
{
	struct blx__hello hello = {.role = BLX__ROLE_MEMBER, .id = 9, .name = "m9"};
	blx_error refusal = BLX_ERROR_INIT;

	memcpy(hello.cluster_id, members[1].identity.cluster_id, sizeof hello.cluster_id);
	cr_assert_eq(blx__peers_admit(members[1].peers, &hello, &plain, &refusal), BLX_EPROTO);
	hello.instance = 1009;
	cr_assert_eq(blx__peers_admit(members[1].peers, &hello, &plain, &refusal), 0);
}

static uint32_t version_two(void *data)
{
	return 2;
}

PEERS_TEST(member_that_is_older_than_the_cluster_is_refused)
{
	struct blx__peers_cbs cbs = trio_cbs;
	struct blx__peers_opts opts = {.env = &net.env,
		.identity = &members[1].identity,
		.cbs = &cbs,
		.data = &members[1]};
	struct blx__hello hello = {.role = BLX__ROLE_MEMBER,
		.id = 3,
		.instance = members[3].identity.instance,
		.format = 1,
		.name = "m3"};
	blx_error refusal = BLX_ERROR_INIT;
	struct blx__peers *peers;

	cbs.version = version_two;
	cr_assert_eq(blx__peers_create(&opts, &peers), 0);
	memcpy(hello.cluster_id, members[1].identity.cluster_id, sizeof hello.cluster_id);
	cr_assert_eq(blx__peers_admit(peers, &hello, &plain, &refusal), BLX_EVERSION);
	cr_assert_not_null(strstr(refusal.message, "upgrade m3"), "%s", refusal.message);
	hello.format = 2;
	cr_assert_eq(blx__peers_admit(peers, &hello, &plain, &refusal), 0);
	blx__peers_destroy(peers);
}

PEERS_TEST(one_that_is_not_known_yet_is_refused_until_the_configuration_names_it)
{

	configure(members[1].peers, &two);
	configure(members[2].peers, &two);
	configure(members[3].peers, &conf);
	settle();
	cr_assert_not(blx__peers_connected(members[1].peers, 3));
	cr_assert_eq(members[1].refused.code, BLX_ENOTMEMBER);

	configure(members[1].peers, &conf);
	settle();
	cr_assert(connected(1, 3));
	cr_assert_not(blx__peers_connected(members[2].peers, 3));
}

PEERS_TEST(removed_member_hears_what_it_waits_for_then_is_let_go_and_not_let_in_again)
{
	struct answer answer = {0};

	configure_all();
	settle();
	cr_assert_eq(call(3, 1, &answer), 0);
	pipe_net_run(&net);
	configure(members[1].peers, &two);
	configure(members[2].peers, &two);
	cr_assert_eq(reply(1), 0);
	pipe_net_run(&net);
	cr_assert_eq(answer.response_code, BLX_ECONFLICT);
	cr_assert(connected(1, 3));
	settle();

	cr_assert_not(blx__peers_connected(members[1].peers, 3));
	cr_assert_eq(members[1].lost[3], 1);
	cr_assert_eq(members[1].links[3], 1);
	cr_assert_eq(members[1].refused.code, BLX_ENOTMEMBER);
	cr_assert(connected(1, 2));
}

PEERS_TEST(removal_that_is_undone_keeps_the_member)
{

	configure_all();
	settle();
	configure(members[1].peers, &two);
	configure(members[1].peers, &conf);
	settle();
	cr_assert(connected(1, 3));
	cr_assert_eq(members[1].lost[3], 0);

	pipe_net_break(&net);
	settle();
	cr_assert(connected(1, 3));
}

PEERS_TEST(single_member_does_not_trust_everybody_who_knows_its_cluster)
{
	struct blx__hello hello = {
		.role = BLX__ROLE_MEMBER, .id = 3, .instance = 1003, .name = "m3"};
	blx_error refusal = BLX_ERROR_INIT;

	memcpy(hello.cluster_id, members[1].identity.cluster_id, sizeof hello.cluster_id);
	two.count = 1;
	configure(members[1].peers, &two);

	cr_assert_eq(blx__peers_admit(members[1].peers, &hello, &plain, &refusal), BLX_ENOTMEMBER);
}

/* ---- calls ---- */

PEERS_TEST(call_is_answered_once)
{
	struct answer answer = {0};

	configure_all();
	settle();
	cr_assert_eq(call(1, 3, &answer), 0);
	pipe_net_run(&net);
	cr_assert_eq(members[3].calls, 1);
	cr_assert_eq(members[3].call_from, 1);
	cr_assert_eq(reply(3), 0);
	cr_assert_eq(reply(3), 0);
	cr_assert_eq(answer.count, 0, "never inside a call");
	pipe_net_pass(&net, 1000);

	cr_assert_eq(answer.count, 1);
	cr_assert_eq(answer.code, 0);
	cr_assert_eq(answer.response_code, BLX_ECONFLICT);
	cr_assert_str_eq(answer.body, "body");
}

PEERS_TEST(answers_find_their_calls_in_any_order)
{
	struct answer answers[3] = {{0}};
	uint64_t ids[3];
	unsigned i;

	configure_all();
	settle();
	for (i = 0; i < 3; i++) {
		cr_assert_eq(call(2, 1, &answers[i]), 0);
		pipe_net_run(&net);
		ids[i] = members[1].call_id;
	}
	members[1].call_id = ids[1];
	cr_assert_eq(reply(1), 0);
	pipe_net_run(&net);
	cr_assert_eq(answers[1].count, 1);
	cr_assert_eq(answers[0].count + answers[2].count, 0);
	pipe_net_pass(&net, 500);

	cr_assert_eq(answers[0].code, BLX_ETIMEOUT);
	cr_assert_eq(answers[2].code, BLX_ETIMEOUT);
}

PEERS_TEST(call_that_nobody_answers_ends_at_its_deadline_and_a_late_answer_is_dropped)
{
	struct answer answer = {0};

	configure_all();
	settle();
	cr_assert_eq(call(1, 2, &answer), 0);
	pipe_net_pass(&net, 499);
	cr_assert_eq(answer.count, 0);
	pipe_net_pass(&net, 1);
	cr_assert_eq(answer.code, BLX_ETIMEOUT);
	cr_assert_eq(reply(2), 0);
	pipe_net_run(&net);

	cr_assert_eq(answer.count, 1);
}

PEERS_TEST(answer_to_a_call_of_the_previous_run_is_dropped)
{
	struct answer previous = {0};
	struct answer answer = {0};
	uint64_t previous_id;

	configure_all();
	settle();
	cr_assert_eq(call(1, 2, &previous), 0);
	pipe_net_run(&net);
	previous_id = members[2].call_id;
	stop(1);
	start(1);
	configure_all();
	settle();
	cr_assert_eq(call(1, 2, &answer), 0);
	pipe_net_run(&net);
	members[2].call_id = previous_id;
	cr_assert_eq(reply(2), 0);
	pipe_net_pass(&net, 500);

	cr_assert_eq(answer.code, BLX_ETIMEOUT);
}

PEERS_TEST(call_under_way_ends_when_the_connection_is_lost)
{
	struct answer answer = {0};

	configure_all();
	settle();
	cr_assert_eq(call(1, 2, &answer), 0);
	pipe_net_break(&net);
	pipe_net_run(&net);

	cr_assert_eq(answer.count, 1);
	cr_assert_eq(answer.code, BLX_ECONNECT);
}

PEERS_TEST(call_under_way_ends_when_the_member_is_removed_or_we_close)
{
	struct answer answers[2] = {{0}};

	configure_all();
	settle();
	timeout_ms = 5000;
	cr_assert_eq(call(1, 3, &answers[0]), 0);
	cr_assert_eq(call(1, 2, &answers[1]), 0);
	configure(members[1].peers, &two);
	cr_assert_eq(answers[0].count, 0, "never inside a call");
	pipe_net_pass(&net, 1000);
	cr_assert_eq(answers[0].count, 1);
	cr_assert_eq(answers[0].code, BLX_ECONNECT);
	stop(1);

	cr_assert_eq(answers[1].count, 1);
	cr_assert_eq(answers[1].code, BLX_ECANCELED);
	timeout_ms = 500;
}

PEERS_TEST(call_without_a_connection_fails_at_once_and_no_answer_comes)
{
	struct answer answer = {0};

	cr_assert_eq(call(1, 2, &answer), BLX_ECONNECT);
	cr_assert_eq(call(1, 77, &answer), BLX_ECONNECT);
	pipe_net_pass(&net, 1000);

	cr_assert_eq(answer.count, 0);
}

PEERS_TEST(answer_that_does_not_decode_ends_the_call_as_a_protocol_error)
{
	struct blx__frame reply = {
		.kind = BLX__KIND_REPLY, .payload = (const uint8_t *)"no response", .len = 11};
	struct answer answer = {0};

	configure_all();
	settle();
	cr_assert_eq(call(1, 2, &answer), 0);
	pipe_net_run(&net);
	reply.id = members[2].call_id;
	cr_assert_eq(blx__peers_send_frame(members[2].peers, 1, &reply), 0);
	pipe_net_run(&net);

	cr_assert_eq(answer.count, 1);
	cr_assert_eq(answer.code, BLX_EPROTO);
	cr_assert(connected(1, 2));
}
