/* SPDX-License-Identifier: Apache-2.0 */
/* Canceling asynchronous calls, with a desk and a loop that the test plays. */
#include "support/manual_loop.h"
#include "support/test.h"

#include "client/handle/client.h"
#include "client/handle/op.h"

#include <string.h>

static struct {
	struct blx__env env;
	struct blx__desk desk;
	blx_client client;
	struct manual_loop loop;
	unsigned done;
	int code;
	int outcome;
	blx_op *op;
} world;

/* ---- the loop and the member ---- */

static void loop_run(void)
{
	while (manual_loop_step(&world.loop)) {
	}
}

static void on_dispatch(struct blx__desk *desk, struct blx__request *request)
{
	blx__request_move(request, BLX__REQUEST_WAITING, &desk->waiting);
}

static void on_dispatched(struct blx__desk *desk)
{
	(void)desk;
}

static void on_expire(struct blx__desk *desk, struct blx__request *request)
{
	(void)desk;
	blx__request_fail(request, BLX_ETIMEOUT, "late");
}

static const struct blx__desk_ops desk_ops = {.dispatch = on_dispatch,
	.dispatched = on_dispatched,
	.expire = on_expire,
	.closing = "it stops",
	.closed_code = BLX_EUNAVAILABLE,
	.closed = "was stopped"};

static int submit(blx_client *client, struct blx__request *request, blx_error *error)
{
	(void)client;
	return blx__request_offer(&world.desk, request, error);
}

static int64_t time_ms(blx_client *client)
{
	(void)client;
	return 1;
}

static const struct blx__client_ops client_ops = {.submit = submit, .time_ms = time_ms};

static void begin(void)
{
	memset(&world, 0, sizeof world);
	manual_loop_init(&world.loop, 1, &world.env);
	world.loop.now_ns = 1;
	blx__desk_init(&world.desk, &desk_ops, &world.env, "n1");
	blx__desk_open(&world.desk);
	cr_assert_eq(blx__client_init(&world.client, &client_ops, &world.desk, 0, NULL), 0);
}

static void end(void)
{
	loop_run();
	blx__client_finish(&world.client);
	blx__desk_finish(&world.desk);
	manual_loop_finish(&world.loop);
}

/* ---- calls ---- */

static void on_done(const struct blx__response *response, void *data)
{
	(void)data;
	world.done++;
	world.code = response->code;
	world.outcome = response->outcome;
}

static int start(blx__client_cb cb)
{
	struct blx__ask ask = {
		.op = BLX__OP_WRITE, .body = "x", .body_len = 1, .ret_op = &world.op};

	return blx__client_write_start(&world.client, &ask, cb, NULL, NULL);
}

static void answer_all(void)
{
	struct blx__response response = {.revision = 3};

	while (!blx__list_empty(&world.desk.waiting)) {
		blx__request_finish(
			blx__container_of(world.desk.waiting.next, struct blx__request, link),
			&response);
	}
}

Test(op, cancel_ends_a_call_that_the_loop_has_not_seen, .init = begin, .fini = end)
{
	cr_assert_eq(start(on_done), 0);

	blx_op_cancel(world.op);
	cr_assert_eq(world.done, 0, "not inside the call that cancels");
	loop_run();

	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, BLX_ECANCELED);
	cr_assert_eq(world.outcome, BLX_OUTCOME_NOT_APPLIED);
	blx_op_free(world.op);
}

Test(op, cancel_ends_a_call_that_waits_and_says_whether_it_was_sent, .init = begin, .fini = end)
{
	cr_assert_eq(start(on_done), 0);
	loop_run();
	blx__container_of(world.desk.waiting.next, struct blx__request, link)->maybe_applied = true;

	blx_op_cancel(world.op);
	blx_op_cancel(world.op);
	blx_op_free(world.op);
	loop_run();

	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, BLX_ECANCELED);
	cr_assert_eq(world.outcome, BLX_OUTCOME_UNKNOWN);
}

Test(op, answer_that_comes_before_the_cancel_is_seen_counts, .init = begin, .fini = end)
{
	cr_assert_eq(start(on_done), 0);
	loop_run();

	blx_op_cancel(world.op);
	answer_all();
	loop_run();

	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, 0);
	blx_op_cancel(world.op);
	loop_run();
	cr_assert_eq(world.done, 1);
	blx_op_free(world.op);
}

Test(op, a_released_handle_leaves_the_call_alone, .init = begin, .fini = end)
{
	cr_assert_eq(start(on_done), 0);
	blx_op_free(world.op);
	loop_run();
	answer_all();

	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, 0);
}

static void on_done_release(const struct blx__response *response, void *data)
{
	on_done(response, data);
	blx_op_cancel(world.op);
	blx_op_free(world.op);
}

Test(op, its_own_callback_may_cancel_and_release_it, .init = begin, .fini = end)
{
	cr_assert_eq(start(on_done_release), 0);
	loop_run();
	answer_all();

	cr_assert_eq(world.done, 1);
}

Test(op, a_call_that_is_refused_gives_no_handle, .init = begin, .fini = end)
{
	blx__desk_close(&world.desk);

	cr_assert_eq(start(on_done), BLX_EUNAVAILABLE);

	cr_assert_null(world.op);
	cr_assert_eq(world.done, 0);
}

Test(op, a_handle_outlives_its_client)
{
	begin();
	cr_assert_eq(start(on_done), 0);
	blx__desk_close(&world.desk);
	end();
	cr_assert_eq(world.code, BLX_ECANCELED);
	memset(&world.client, 0x55, sizeof world.client);
	memset(&world.env, 0x55, sizeof world.env);

	blx_op_cancel(world.op);
	blx_op_free(world.op);
}

/* ---- calls of several requests ---- */

static bool until_three(const struct blx__response *response, void *data, struct blx__buf *ret_body)
{
	unsigned *answers = data;

	blx__put_u8(ret_body, (uint8_t)++ * answers);
	return response->code == 0 && *answers < 3;
}

static int start_three(unsigned *answers)
{
	struct blx__ask ask = {.op = BLX__OP_LIST,
		.body = "x",
		.body_len = 1,
		.ret_op = &world.op,
		.next = until_three};

	return blx__client_start(&world.client, &ask, on_done, answers, NULL);
}

Test(op, a_call_of_several_requests_ends_with_the_last, .init = begin, .fini = end)
{
	unsigned answers = 0;

	cr_assert_eq(start_three(&answers), 0);
	while (world.done == 0) {
		const struct blx__request *request;

		loop_run();
		request = blx__container_of(world.desk.waiting.next, struct blx__request, link);
		cr_assert_eq(request->body_len, 1);
		cr_assert_eq(request->body[0], answers == 0 ? 'x' : answers);
		answer_all();
	}

	cr_assert_eq(answers, 3);
	cr_assert_eq(world.code, 0);
	blx_op_free(world.op);
}

Test(op, cancel_ends_the_request_that_a_call_waits_for, .init = begin, .fini = end)
{
	unsigned answers = 0;

	cr_assert_eq(start_three(&answers), 0);
	loop_run();
	answer_all();
	cr_assert_eq(world.done, 0);

	blx_op_cancel(world.op);
	loop_run();

	cr_assert_eq(answers, 2);
	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, BLX_ECANCELED);
	blx_op_free(world.op);
}

Test(op, a_call_whose_next_request_is_refused_ends, .init = begin, .fini = end)
{
	unsigned answers = 0;

	cr_assert_eq(start_three(&answers), 0);
	loop_run();
	world.desk.state = BLX__DESK_CLOSED;
	answer_all();

	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, BLX_EUNAVAILABLE);
	blx_op_free(world.op);
}
