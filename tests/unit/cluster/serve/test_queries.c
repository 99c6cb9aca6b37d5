/* SPDX-License-Identifier: Apache-2.0 */
/* In which order statements run, and for how long. The test plays the thread that runs them. */
#include "cluster/serve/queries.h"

#include "cluster/group/impl.h"
#include "store.h"
#include "store/request/account.h"
#include "store/request/query.h"
#include "support/desk.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define ASKED_MAX (BLX__QUERIES_MAX + 2)

struct asked {
	struct blx__request request;
	int code; /* 1: no answer yet */
	uint64_t revision;
	char why[BLX_ERROR_MESSAGE_SIZE];
};

static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};
static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static const struct blx__subject bob = {.kind = BLX__SUBJECT_CLIENT, .name = "bob"};

static struct blx__group group;
static struct blx__desk desk;
static struct blx__env env;
static struct blx__accounts accounts;
static struct blx__queries queries;
static struct blx__work *submitted; /* to the thread; NULL: it has nothing to do */
static struct blx__timer *started;  /* NULL: none */
static struct blx__buf body;
static struct asked asked[ASKED_MAX];
static unsigned count;
static char order[ASKED_MAX + 1]; /* a letter for each answer */

static uint64_t mono_ns(struct blx__env *of)
{
	(void)of;
	return 1;
}

static int timer_start(struct blx__env *of, struct blx__timer *timer, uint64_t delay_ns)
{
	(void)of;
	cr_assert_eq(delay_ns, BLX__ACCOUNT_TURN_MS * BLX__NS_PER_MS);
	started = timer;
	return 0;
}

static void timer_stop(struct blx__env *of, struct blx__timer *timer)
{
	(void)of;
	if (timer == started) {
		started = NULL;
	}
}

static void submit(struct blx__env *of, enum blx__queue queue, struct blx__work *work)
{
	(void)of;
	cr_assert_eq(queue, BLX__QUEUE_READ);
	cr_assert_null(submitted, "two statements run at once");
	submitted = work;
}

static const struct blx__env_ops env_ops = {
	.mono_ns = mono_ns, .timer_start = timer_start, .timer_stop = timer_stop, .submit = submit};

static void begin(void)
{
	static const uint8_t cluster_id[16] = {1};
	static const char sql[] = "SELECT count(*) FROM kv";
	struct blx__query query = {.sql = sql, .sql_len = sizeof sql - 1};

	env = (struct blx__env){.ops = &env_ops};
	group.info.env = &env;
	blx__desk_init(&desk, &idle_desk_ops, &env, "n1");
	cr_assert_eq(blx__machine_create(cluster_id, &group.info.machine), 0);
	blx__queries_init(&queries, &group);
	blx__buf_init(&body);
	blx__query_put(&body, &query);
}

static void end(void)
{
	cr_assert(blx__queries_idle(&queries));
	cr_assert_null(started);
	blx__buf_finish(&body);
	blx__machine_destroy(group.info.machine);
	blx__accounts_finish(&accounts);
	blx__desk_finish(&desk);
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct asked *one = blx__container_of(request, struct asked, request);

	one->code = response->code;
	one->revision = response->revision;
	(void)snprintf(one->why, sizeof one->why, "%.*s", (int)response->message_len,
		response->message != NULL ? response->message : "");
	order[strlen(order)] = request->subject.is_admin ? 'r' : request->subject.name[0];
	blx__account_end(request);
}

/* cut NULL: the statement reads the replica. */
static struct asked *ask_with(const struct blx__subject *subject, struct blx__image *cut)
{
	struct asked *one = &asked[count++];

	one->code = 1;
	one->request = (struct blx__request){.op = BLX__OP_SQL,
		.body = body.data,
		.body_len = body.len,
		.done = on_done,
		.desk = &desk,
		.subject = *subject};
	blx__list_init(&one->request.link);
	cr_assert_eq(blx__account_begin(&accounts, &one->request, NULL), 0);
	blx__queries_add_cut(&queries, &one->request, cut);
	return one;
}

static struct asked *ask(const struct blx__subject *subject)
{
	return ask_with(subject, NULL);
}

/* Lets the thread finish the statement that it runs. */
static void run_one(void)
{
	struct blx__work *work = submitted;

	cr_assert_not_null(work);
	work->run(work);
	submitted = NULL;
	work->done(work);
}

static void run_all(void)
{
	while (submitted != NULL) {
		run_one();
	}
}

static void pass_a_turn(void)
{
	struct blx__timer *timer = started;

	cr_assert_not_null(timer);
	started = NULL;
	timer->cb(timer);
}

Test(queries, those_who_ask_take_turns, .init = begin, .fini = end)
{
	unsigned i;

	for (i = 0; i < 4; i++) {
		(void)ask(&alice);
	}
	(void)ask(&bob);
	(void)ask(&bob);
	(void)ask(&root);
	run_all();

	cr_assert_str_eq(order, "abrabaa");
}

/* Who asks again at once does not get ahead of those who wait. */
Test(queries, nobody_is_passed_by_later_ones, .init = begin, .fini = end)
{
	(void)ask(&alice);
	(void)ask(&bob);
	(void)ask(&root);
	run_one();
	(void)ask(&alice);
	run_one();
	(void)ask(&bob);
	run_all();

	cr_assert_str_eq(order, "abrab");
}

Test(queries, statement_is_stopped_if_it_keeps_others_waiting, .init = begin, .fini = end)
{
	struct asked *endless = ask(&alice);
	struct asked *other;

	(void)ask(&alice);
	pass_a_turn();
	cr_assert_eq(endless->code, 1, "only the same client waits");

	other = ask(&root);
	pass_a_turn();
	cr_assert_eq(endless->code, BLX_EBUSY);
	cr_assert_not_null(strstr(endless->why, "kept others waiting"), "%s", endless->why);
	run_one();
	cr_assert_null(started, "an administrator has no limits");
	run_one();
	cr_assert_eq(other->code, 0, "%s", other->why);
	run_all();
}

/* Some clients with as many statements as they may have do not lock out the others. */
Test(queries, full_queue_has_room_for_those_who_ask_less, .init = begin, .fini = end)
{
	struct blx__subject client = alice;
	struct asked *last = NULL;
	struct asked *late;
	unsigned i;

	for (i = 0; i < BLX__QUERIES_MAX; i++) {
		client.name[0] = (char)('a' + i % 4);
		last = ask(&client);
	}
	client.name[0] = 'z';
	late = ask(&client);
	cr_assert_eq(last->code, BLX_EBUSY);
	cr_assert_not_null(strstr(last->why, "given up"), "%s", last->why);
	cr_assert_eq(queries.count, BLX__QUERIES_MAX);

	client.name[0] = last->request.subject.name[0];
	cr_assert_eq(ask(&client)->code, BLX_EBUSY, "all others have as few as it");
	run_all();
	cr_assert_eq(late->code, 0, "%s", late->why);
	cr_assert_str_eq(order, "ddabcdzabcdabcdabc");
}

Test(queries, who_may_read_nothing_is_refused, .init = begin, .fini = end)
{
	store_put(group.info.machine, "/:config/version", "2", NULL);
	store_put(group.info.machine, "/:config/acl.enabled", "1", NULL);
	store_put(group.info.machine, "/:acl/bob",
		"{\"subject\":\"client:bob\",\"pattern\":\"/app/"
		"**\",\"rights\":[\"read\",\"list\"]}",
		NULL);

	cr_assert_eq(ask(&alice)->code, BLX_EPERM);
	cr_assert_not_null(
		strstr(asked[0].why, "client:alice has no right to \"read\""), "%s", asked[0].why);
	cr_assert_eq(ask(&bob)->code, 1);
	run_all();
	cr_assert_eq(asked[1].code, 0, "%s", asked[1].why);
}

Test(queries, those_that_wait_share_the_newest_cut, .init = begin, .fini = end)
{
	unsigned i;

	for (i = 0; i < 4; i++) {
		struct blx__image *cut;

		store_put(group.info.machine, "/a", "1", NULL);
		cut = blx__machine_pin(group.info.machine);
		(void)ask_with(&root, i != 2 ? cut : NULL);
		blx__image_unref(cut);
	}
	run_all();

	cr_assert_eq(asked[0].revision, 1, "it was running");
	cr_assert_eq(asked[1].revision, 4);
	cr_assert_eq(asked[2].revision, 3, "it reads no cut");
	cr_assert_eq(asked[3].revision, 4);
}
