/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/turns.h"

#include "store/request/account.h"
#include "support/pipe_net.h"
#include "support/test.h"

#define READS   100
#define READ_NS 1000000

static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static const struct blx__subject bob = {.kind = BLX__SUBJECT_CLIENT, .name = "bob"};
static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};

static struct pipe_net net;
static struct blx__desk desk;
static struct blx__turns turns;
static struct blx__accounts accounts;
static struct blx__account *connection; /* of alice */
static struct blx__request requests[READS];
static unsigned answered;
static unsigned canceled;

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	answered += response->code == 0;
	canceled += response->code == BLX_ECANCELED;
	blx__account_end(request);
}

static void answer(struct blx__request *request, void *data)
{
	struct blx__response response = {0};

	cr_assert_eq(data, &net);
	cr_assert_eq(request - requests, answered, "in their order");
	net.loop.now_ns += READ_NS;
	blx__request_finish(request, &response);
}

static void begin(void)
{
	pipe_net_init(&net, 1);
	desk = (struct blx__desk){.env = &net.env};
	accounts = (struct blx__accounts){0};
	answered = 0;
	canceled = 0;
	blx__turns_init(&turns, &net.env, answer, &net);
	cr_assert_eq(blx__account_connect(&accounts, &alice, &connection, NULL), 0);
}

static void end(void)
{
	blx__turns_finish(&turns);
	blx__account_disconnect(connection);
	blx__accounts_finish(&accounts);
	pipe_net_finish(&net);
}

static void ask(const struct blx__subject *subject, unsigned first, unsigned count)
{
	unsigned i;

	for (i = first; i < first + count; i++) {
		requests[i] = (struct blx__request){
			.op = BLX__OP_LIST, .subject = *subject, .desk = &desk, .done = on_done};
		blx__list_init(&requests[i].link);
		blx__timer_init(&requests[i].timer, NULL, NULL);
		cr_assert_eq(blx__account_begin(&accounts, &requests[i], NULL), 0);
		blx__turns_add(&turns, &requests[i]);
	}
}

Test(turns, one_subject_keeps_the_loop_for_a_short_time_only, .init = begin, .fini = end)
{
	ask(&alice, 0, READS);
	cr_assert_eq(answered, 5);
	pipe_net_pass(&net, 1);
	cr_assert_eq(answered, 10);
	pipe_net_pass(&net, 1000);
	cr_assert_eq(answered, READS);
}

Test(turns, another_subject_does_not_wait, .init = begin, .fini = end)
{
	ask(&alice, 0, 5);
	ask(&bob, 5, 1);
	cr_assert_eq(answered, 6);
}

Test(turns, administrators_do_not_wait, .init = begin, .fini = end)
{
	ask(&root, 0, READS);
	cr_assert_eq(answered, READS);
}

Test(turns, read_that_waits_may_end, .init = begin, .fini = end)
{
	ask(&alice, 0, 7);
	blx__request_fail(&requests[5], BLX_ETIMEOUT, "late");
	blx__request_fail(&requests[6], BLX_ETIMEOUT, "late");
	pipe_net_pass(&net, 10);
	cr_assert_eq(answered, 5);
}

Test(turns, reads_that_wait_end_with_the_member, .init = begin, .fini = end)
{
	ask(&alice, 0, READS);
	blx__turns_finish(&turns);
	cr_assert_eq(answered, 5);
	cr_assert_eq(canceled, READS - 5);
}
