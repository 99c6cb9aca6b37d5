/* SPDX-License-Identifier: Apache-2.0 */
/* The desk, with an owner and a clock that the test plays. */
#include "support/test.h"

#include "store/request/request.h"

#include <string.h>

static struct {
	struct blx__env env;
	struct blx__desk desk;
	struct blx__post *posted;
	struct blx__timer *timer;
	uint64_t now_ns;
	unsigned dispatched; /* rounds */
	unsigned forgotten;
	unsigned done;
	int code;
	int outcome;
	char message[128];
} world;

static struct blx__list held;

static uint64_t env_mono(struct blx__env *env)
{
	(void)env;
	return world.now_ns;
}

static int env_timer_start(struct blx__env *env, struct blx__timer *timer, uint64_t delay_ns)
{
	(void)env;
	(void)delay_ns;
	world.timer = timer;
	return 0;
}

static void env_timer_stop(struct blx__env *env, struct blx__timer *timer)
{
	(void)env;
	(void)timer;
	world.timer = NULL;
}

static void env_post(struct blx__env *env, struct blx__post *post)
{
	(void)env;
	world.posted = post;
}

static const struct blx__env_ops env_ops = {.mono_ns = env_mono,
	.timer_start = env_timer_start,
	.timer_stop = env_timer_stop,
	.post = env_post};

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	(void)holder;
	cr_assert_eq(request->place, &world);
	world.forgotten++;
}

static const struct blx__holder holder = {.forget = forget};

static void on_dispatch(struct blx__desk *desk, struct blx__request *request)
{
	(void)desk;
	blx__request_hold(request, BLX__REQUEST_WORKING, &held, &holder, &world);
}

static void on_dispatched(struct blx__desk *desk)
{
	(void)desk;
	world.dispatched++;
}

static void on_expire(struct blx__desk *desk, struct blx__request *request)
{
	(void)desk;
	blx__request_fail(request, BLX_ETIMEOUT, "late");
}

static const struct blx__desk_ops ops = {.dispatch = on_dispatch,
	.dispatched = on_dispatched,
	.expire = on_expire,
	.closing = "it stops",
	.closed_code = BLX_EUNAVAILABLE,
	.closed = "was stopped"};

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	(void)request;
	world.done++;
	world.code = response->code;
	world.outcome = response->outcome;
	memset(world.message, 0, sizeof world.message);
	memcpy(world.message, response->message, response->message_len);
}

static void begin(void)
{
	memset(&world, 0, sizeof world);
	blx__list_init(&held);
	world.env.ops = &env_ops;
	blx__desk_init(&world.desk, &ops, &world.env, "n1");
}

static void end(void)
{
	blx__desk_finish(&world.desk);
}

static struct blx__request request_make(uint8_t op)
{
	return (struct blx__request){.op = op, .timeout_ms = 100, .done = on_done};
}

static void run_posts(void)
{
	struct blx__post *post = world.posted;

	world.posted = NULL;
	if (post != NULL) {
		post->cb(post);
	}
}

Test(request, a_desk_that_is_not_open_refuses_and_calls_nobody, .init = begin, .fini = end)
{
	struct blx__request request = request_make(BLX__OP_WRITE);
	blx_error error = BLX_ERROR_INIT;

	blx__list_init(&request.link);
	cr_assert_eq(blx__request_offer(&world.desk, &request, &error), BLX_EUNAVAILABLE);

	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_not_null(strstr(error.message, "n1 does not run"));
	blx__desk_open(&world.desk);
	blx__desk_close(&world.desk);
	cr_assert_eq(blx__request_offer(&world.desk, &request, &error), BLX_EUNAVAILABLE);
	cr_assert_not_null(strstr(error.message, "n1 was stopped"));
	cr_assert_eq(world.done, 0);
}

Test(request, what_ends_is_forgotten_by_its_holder_first, .init = begin, .fini = end)
{
	struct blx__request request = request_make(BLX__OP_GET);

	blx__list_init(&request.link);
	blx__desk_open(&world.desk);
	cr_assert_eq(blx__request_offer(&world.desk, &request, NULL), 0);
	run_posts();
	cr_assert_eq(world.dispatched, 1);
	cr_assert_not(blx__list_empty(&held));

	world.now_ns += request.timeout_ms * BLX__NS_PER_MS;
	world.timer->cb(world.timer);

	cr_assert_eq(world.forgotten, 1);
	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, BLX_ETIMEOUT);
	cr_assert(blx__list_empty(&held));
	cr_assert_eq(world.desk.count, 1);
	cr_assert_eq(world.desk.failed, 1);
}

static void offer_with_default_timeout(struct blx__request *request, uint64_t at_ms)
{
	*request = (struct blx__request){.op = BLX__OP_WRITE, .done = on_done};
	blx__list_init(&request->link);
	world.now_ns = at_ms * BLX__NS_PER_MS;
	cr_assert_eq(blx__request_offer(&world.desk, request, NULL), 0);
	run_posts();
}

static void fire_at(uint64_t at_ms)
{
	struct blx__timer *timer = world.timer;

	world.now_ns = at_ms * BLX__NS_PER_MS;
	world.timer = NULL;
	timer->cb(timer);
}

Test(request, requests_that_share_a_timer_expire_at_their_own_deadlines, .init = begin, .fini = end)
{
	struct blx__request requests[4];
	unsigned i;

	blx__desk_open(&world.desk);
	offer_with_default_timeout(&requests[0], 10);
	for (i = 1; i < 3; i++) {
		offer_with_default_timeout(&requests[i], 20);
	}
	offer_with_default_timeout(&requests[3], 30);
	blx__request_finish(&requests[0], &(struct blx__response){.message = ""});

	fire_at(10 + BLX__REQUEST_TIMEOUT_MS);
	cr_assert_eq(world.done, 1);
	fire_at(20 + BLX__REQUEST_TIMEOUT_MS);
	cr_assert_eq(world.done, 3);
	cr_assert_eq(world.code, BLX_ETIMEOUT);
	cr_assert_not_null(world.timer);

	blx__request_cancel(&requests[3], "enough");
	cr_assert_null(world.timer);
}

Test(request, an_earlier_deadline_does_not_wait_behind_a_later_one, .init = begin, .fini = end)
{
	struct blx__request late = request_make(BLX__OP_WRITE);
	struct blx__request early = request_make(BLX__OP_WRITE);

	early.timeout_ms = late.timeout_ms - 1;
	blx__request_submit(&world.desk, &late);
	blx__request_submit(&world.desk, &early);
	run_posts();
	cr_assert(late.shares_timer);

	fire_at(early.timeout_ms);
	cr_assert_eq(early.state, BLX__REQUEST_DONE);
	cr_assert_eq(world.done, 1);
	world.timer = &world.desk.deadline_timer;
	fire_at(late.timeout_ms);
	cr_assert_eq(late.state, BLX__REQUEST_DONE);
}

Test(request, who_moves_on_is_not_forgotten_by_whom_it_left, .init = begin, .fini = end)
{
	struct blx__request request = request_make(BLX__OP_WRITE);

	blx__list_init(&request.link);
	blx__desk_open(&world.desk);
	cr_assert_eq(blx__request_offer(&world.desk, &request, NULL), 0);
	run_posts();

	blx__request_move(&request, BLX__REQUEST_WAITING, &world.desk.waiting);
	request.maybe_applied = true;
	blx__request_fail(&request, BLX_ENOQUORUM, "no quorum");

	cr_assert_eq(world.forgotten, 0);
	cr_assert_eq(world.outcome, BLX_OUTCOME_UNKNOWN);
}

Test(request, what_was_not_looked_at_can_be_taken_back, .init = begin, .fini = end)
{
	struct blx__request request = request_make(BLX__OP_WRITE);

	blx__list_init(&request.link);
	blx__desk_open(&world.desk);
	cr_assert_eq(blx__request_offer(&world.desk, &request, NULL), 0);

	cr_assert(blx__request_withdraw(&world.desk, &request));
	cr_assert_not(blx__request_withdraw(&world.desk, &request));
	run_posts();

	cr_assert_eq(world.done, 0);
	cr_assert(blx__list_empty(&held));
}

Test(request, a_delayed_request_begins_when_its_time_has_come, .init = begin, .fini = end)
{
	struct blx__request request = request_make(BLX__OP_GET);

	blx__list_init(&request.link);
	request.after_ms = 50;
	blx__desk_open(&world.desk);
	cr_assert_eq(blx__request_offer(&world.desk, &request, NULL), 0);
	run_posts();
	cr_assert(blx__list_empty(&held));

	world.now_ns = 50000000;
	world.timer->cb(world.timer);

	cr_assert_not(blx__list_empty(&held));
	cr_assert_eq(blx__request_left_ms(&request), 100, "its timeout begins now");
	world.now_ns += request.timeout_ms * BLX__NS_PER_MS;
	world.timer->cb(world.timer);
	cr_assert_eq(world.code, BLX_ETIMEOUT);
	cr_assert_eq(world.done, 1);
}

Test(request, closing_ends_a_delayed_request, .init = begin, .fini = end)
{
	struct blx__request request = request_make(BLX__OP_GET);

	blx__list_init(&request.link);
	request.after_ms = 50;
	blx__desk_open(&world.desk);
	cr_assert_eq(blx__request_offer(&world.desk, &request, NULL), 0);
	run_posts();

	blx__desk_close(&world.desk);

	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, BLX_ECANCELED);
	cr_assert_null(world.timer);
}

Test(request, closing_ends_what_was_not_dispatched, .init = begin, .fini = end)
{
	struct blx__request request = request_make(BLX__OP_WRITE);

	blx__list_init(&request.link);
	blx__desk_open(&world.desk);
	cr_assert_eq(blx__request_offer(&world.desk, &request, NULL), 0);

	blx__desk_close(&world.desk);
	run_posts();

	cr_assert_eq(world.done, 1);
	cr_assert_eq(world.code, BLX_ECANCELED);
	cr_assert_eq(world.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_str_eq(world.message, "it stops");
	cr_assert_eq(world.dispatched, 0);
}

Test(request, what_is_left_of_its_time_counts_from_when_it_was_dispatched, .init = begin,
	.fini = end)
{
	struct blx__request request = request_make(BLX__OP_GET);

	blx__list_init(&request.link);
	blx__desk_open(&world.desk);
	world.now_ns = 7000000;
	cr_assert_eq(blx__request_offer(&world.desk, &request, NULL), 0);
	run_posts();

	world.now_ns += 30000000;
	cr_assert_eq(blx__request_left_ms(&request), 70);
	world.now_ns += 80000000;
	cr_assert_eq(blx__request_left_ms(&request), 0);
}
