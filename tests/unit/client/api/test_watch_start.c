/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a watch of all groups starts if replicas lag. A script gives the answers to the requests of
 * the open. In each script, move 5 has brought slots from group 0 to group 1.
 */
#include "one_fixture.h"
#include "support/test.h"

#include "client/handle/sequence.h"
#include "cluster/serve/watches.h"
#include "core/base/error.h"
#include "store/watch/arrivals.h"
#include "store/watch/position.h"
#include "store/watch/stream_wire.h"

#include <stdatomic.h>
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* The bits of the groups 1 and 2. */
#define BOTH 6

/* A request that must come, and its answer. */
struct step {
	uint8_t group;
	uint64_t confirm;

	uint64_t next;
	uint64_t done;
	uint8_t founded;
	uint64_t arrived; /* the last move from group 0 */
	uint64_t lost;
};

static const struct step *script; /* NULL: the member answers */
static size_t steps_left;
static atomic_bool is_map_old;

/* The answer to the one request in flight. */
static struct {
	int code;
	struct blx__buf body;
	blx__client_cb cb;
} answer;

static void answer_with(const struct step *step, uint8_t start)
{
	struct blx__watch_tail tail = {.done = step->done, .founded = {step->founded}};
	struct blx__arrivals arrivals = {.from = {step->arrived}, .lost = step->lost};
	struct blx__buf body;

	blx__buf_init(&body);
	blx__watch_head_put(&body, &(struct blx__watch_head){.next.revision = step->next});
	if (start == BLX__WATCH_FIND) {
		tail.turn = BLX__TURN_ELSEWHERE;
		tail.is_wide = true;
	} else {
		blx__arrivals_encode(&body, &arrivals);
	}
	blx__watch_tail_put(&body, &tail);
	cr_assert(blx__buf_ok(&body));
	answer.body = body;
}

static void give_answer(const struct blx__response *paused, void *data)
{
	struct blx__buf body = answer.body;

	answer.cb(
		&(struct blx__response){
			.code = answer.code, .body = body.data, .body_len = body.len},
		data);
	blx__buf_finish(&body);
}

int __real_blx__client_start(blx_client *client, const struct blx__ask *ask, blx__client_cb cb,
	void *data, blx_error *error);
int __wrap_blx__client_start(blx_client *client, const struct blx__ask *ask, blx__client_cb cb,
	void *data, blx_error *error);

/* Only the requests of the open can be canceled. */
int __wrap_blx__client_start(blx_client *client, const struct blx__ask *ask, blx__client_cb cb,
	void *data, blx_error *error)
{
	struct blx__watch_spec spec;

	if (ask->op != BLX__OP_WATCH || ask->ret_op == NULL || script == NULL) {
		return __real_blx__client_start(client, ask, cb, data, error);
	}
	cr_assert_eq(blx__watch_spec_get(ask->encoded->data, ask->encoded->len, &spec), 0);
	blx__buf_finish(ask->encoded);
	blx__buf_init(&answer.body);
	answer.cb = cb;
	answer.code = (spec.flags & BLX__WATCH_GROUPS) == 0 ? BLX_EVERSION : 0;
	if (answer.code == 0) {
		cr_assert_gt(steps_left, 0, "one request too many, to group %u", ask->group);
		cr_assert_eq(ask->group, script->group, "%zu steps are left", steps_left);
		cr_assert_eq(spec.move, script->confirm, "%zu steps are left", steps_left);
		answer_with(script++, spec.start);
		steps_left--;
	}
	return blx__client_pause(client, 0, give_answer, data, ask->ret_op, error);
}

void __real_blx__watches_add(struct blx__watches *watches, struct blx__request *request);
void __wrap_blx__watches_add(struct blx__watches *watches, struct blx__request *request);

/* As in the turn of the loop in which the system group catches up. */
void __wrap_blx__watches_add(struct blx__watches *watches, struct blx__request *request)
{
	static struct blx__shard_map *const no_map = NULL;
	struct blx__shard_map *const *map = watches->map;

	watches->map = atomic_load(&is_map_old) ? &no_map : map;
	__real_blx__watches_add(watches, request);
	watches->map = map;
}

static struct blx__position open_now(void)
{
	blx_watch_opts opts = {.size = sizeof opts, .timeout_ms = ONE_LONG_MS};
	char text[BLX_WATCH_POSITION_SIZE];
	struct blx__position position;
	blx_watch *watch;

	cr_assert_eq(blx_watch_open(one.client, "/s/*", &opts, &watch, &one.error), 0, "%s",
		one.error.message);
	cr_assert_eq(blx_watch_position(watch, text, sizeof text, NULL), 0);
	blx_watch_free(watch);
	cr_assert(blx__position_parse(text, &position));
	return position;
}

/* The revisions of a script are in the member's future, so the watch stays at its start. */
static void expect(const struct step *steps, size_t count, const uint64_t revisions[3])
{
	struct blx__position position;
	unsigned i;

	script = steps;
	steps_left = count;
	position = open_now();
	script = NULL;

	for (i = 0; i < 3; i++) {
		cr_assert_eq(position.revisions[i], revisions[i], "group %u starts at %u", i,
			(unsigned)position.revisions[i]);
	}
	cr_assert_eq(steps_left, 0);
}

Test(watch_start, a_replica_without_a_map_does_not_hide_an_arrival, .init = begin_remote,
	.fini = end)
{
	static const struct step steps[] = {{0, .next = 20, .founded = BOTH},
		{0, .next = 20, .founded = BOTH},
		{1, .next = 40, .done = 5, .founded = BOTH, .arrived = 5},
		{2, .next = 10, .founded = BOTH},
		/* The handle has changed to a member that lags far behind. */
		{0, .next = 9}, {1, .next = 9}, {2, .next = 9},
		/* Its system group has caught up. */
		{0, .next = 30, .done = 5, .founded = BOTH}, {1, .next = 9, .founded = BOTH},
		{2, .next = 11, .founded = BOTH}};

	expect(steps, COUNT(steps), (uint64_t[]){30, 40, 11});
}

Test(watch_start, the_groups_of_the_first_answer_are_asked, .init = begin_remote, .fini = end)
{
	static const struct step steps[] = {{0, .next = 30, .done = 5, .founded = BOTH},
		{0, .next = 9}, {1, .next = 40, .done = 5, .arrived = 5}, {2, .next = 10},
		{0, .next = 30, .done = 5}, {1, .next = 40, .done = 5, .arrived = 5},
		{2, .next = 10}};

	expect(steps, COUNT(steps), (uint64_t[]){30, 40, 10});
}

/* Group 2 has no part in the move, so its replica never shows that it does not lack it. */
Test(watch_start, a_forgotten_move_confirms_each_group_once, .init = begin_remote, .fini = end)
{
	static const struct step steps[] = {{0, .next = 20, .founded = BOTH}, {0, .next = 20},
		{1, .next = 40, .done = 5, .lost = 5}, {2, .confirm = 5, .next = 10},
		{0, .confirm = 5, .next = 30, .done = 5}, {1, .next = 40, .done = 5, .lost = 5},
		{2, .next = 9}};

	expect(steps, COUNT(steps), (uint64_t[]){30, 40, 10});
}

Test(watch_start, no_group_needs_a_quorum_if_all_moves_are_known, .init = begin_remote, .fini = end)
{
	static const struct step steps[] = {{0, .next = 30, .done = 5, .founded = BOTH},
		{0, .next = 30, .done = 5}, {1, .next = 40, .done = 5, .arrived = 5},
		{2, .next = 10}};

	expect(steps, COUNT(steps), (uint64_t[]){30, 40, 10});
}

Test(watch_start, the_system_group_names_all_groups_before_its_start, .init = begin_remote,
	.fini = end)
{
	char path[ONE_PATH_SIZE];
	uint64_t revision;

	one_shard(&one, "/s", "1");
	revision = one_put(&one, one_path_in(&one, "/s", 1, 0, path), "before the open");
	atomic_store(&is_map_old, true);

	cr_assert_gt(open_now().revisions[1], revision);
}
