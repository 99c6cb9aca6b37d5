/* SPDX-License-Identifier: Apache-2.0 */
/* What one subject can send. Timers do not fire in pipe_net_run(), so that is one turn of the loop.
 */
#include "doors.h"

#include "core/rpc/conn_impl.h"
#include "store/request/account.h"

#include <unistd.h>

#define CONNECTIONS 20
#define FLOOD       (2 * BLX__SERVER_TURN_FRAMES)

static struct caller many[CONNECTIONS];

static void dial_as_user(struct caller *from, unsigned user)
{
	node.rules = true;
	net.uid = (uint32_t)geteuid() + user;
	dial(from, LOCAL, BLX__ROLE_CLIENT);
}

static void send_calls(struct blx__conn *conn, unsigned count)
{
	struct blx__conn *own_conn = caller.conn;

	caller.conn = conn;
	while (count-- > 0) {
		ask_with(BLX__OP_GET, 0, 1000, count);
	}
	caller.conn = own_conn;
	pipe_net_run(&net);
}

static void flood(void)
{
	unsigned i;

	for (i = 0; i < CONNECTIONS; i++) {
		dial_as_user(&many[i], 1);
		send_calls(many[i].conn, FLOOD);
	}
}

/* Returns how many were open. */
static unsigned hang_up_all(void)
{
	unsigned open = 0;
	unsigned i;

	for (i = 0; i < CONNECTIONS; i++) {
		open += many[i].open;
		hang_up(&many[i]);
	}
	return open;
}

SERVER_TEST(flood_of_one_user_is_read_over_many_turns)
{
	flood();
	cr_assert_leq(asked_count, BLX__SERVER_TURN_FRAMES + CONNECTIONS);

	pipe_net_pass(&net, 0);
	cr_assert_eq(asked_count, CONNECTIONS * FLOOD);
	cr_assert_eq(hang_up_all(), CONNECTIONS);
}

SERVER_TEST(flood_of_one_user_delays_no_other)
{
	flood();
	asked_count = 0;

	dial_as_user(&caller, 2);
	send_calls(caller.conn, 100);

	cr_assert_eq(asked_count, 100);
	(void)hang_up_all(); /* while they wait */
}

SERVER_TEST(calls_that_come_one_by_one_never_wait)
{
	unsigned i;

	dial_as_user(&caller, 1);
	for (i = 1; i <= FLOOD; i++) {
		ask(BLX__OP_GET, i);
		cr_assert_eq(asked_count, i);
		pipe_net_pass(&net, 0);
	}
}

SERVER_TEST(pings_of_a_joiner_take_turns_too)
{
	unsigned i;

	dial(&caller, REMOTE, BLX__ROLE_JOINER);
	for (i = 0; i < FLOOD; i++) {
		blx__conn_ping(caller.conn);
	}

	ask(BLX__OP_GET, 1);
	cr_assert_eq(caller.replies, 0);
	pipe_net_pass(&net, 0);
	cr_assert_eq(caller.replies, 1);
}

/* No function of a connection sends less than a frame. */
static void send_all_but_one_byte(struct blx__conn *conn)
{
	static uint8_t body[BLX__FRAME_LEN_MAX - BLX__FRAME_HEADER_SIZE];

	cr_assert_eq(blx__conn_send2(conn, BLX__KIND_CALL, 1, body, sizeof body, NULL, 0), 0);
	conn->out[conn->filling].len--;
	conn->out[conn->filling].copied.len--;
	pipe_net_pass(&net, 0);
}

SERVER_TEST(incomplete_frames_of_a_user_count_over_all_connections)
{
	unsigned i;

	for (i = 0; i < CONNECTIONS; i++) {
		dial_as_user(&many[i], 1);
		send_all_but_one_byte(many[i].conn);
	}

	cr_assert_eq(hang_up_all(), 2 * BLX__ACCOUNT_BYTES_MAX / BLX__FRAME_LEN_MAX);
}
