/* SPDX-License-Identifier: Apache-2.0 */
/* A follower that is far behind. The test plays raft, whose entries are all of term 1. */
#include "support/test.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"

#define LEADER 2

static struct {
	struct blx__group group;
	struct blx__env env;
	struct blx__io io;
	uint64_t term;
	uint64_t last;
	uint64_t stored;
	uint64_t committed;
	uint64_t now_ns;
	uint64_t entry_ns; /* to apply one */
	bool is_timed;
} world;

/* ---- what io_pace.c asks of the rest ---- */

uint64_t blx__raft_term(const struct blx__raft *raft)
{
	return world.term;
}

uint64_t blx__raft_stored(const struct blx__raft *raft)
{
	return world.stored;
}

uint64_t blx__raft_committed(const struct blx__raft *raft)
{
	return world.committed;
}

uint64_t blx__guard_term_of(const struct blx__guard *guard, uint64_t index)
{
	return index <= world.last ? 1 : 0;
}

static uint64_t mono_ns(struct blx__env *env)
{
	return world.now_ns;
}

static int timer_start(struct blx__env *env, struct blx__timer *timer, uint64_t delay_ns)
{
	world.is_timed = true;
	return 0;
}

static void on_changed(struct blx__group *group)
{
}

static void on_recv(struct raft_io *io, struct raft_message *message)
{
	const struct raft_append_entries *args = &message->append_entries;

	cr_assert_eq(message->server_id, LEADER);
	if (args->term == world.term && args->prev_log_index <= world.last &&
		args->prev_log_term == 1 && args->leader_commit > world.committed) {
		world.now_ns += (args->leader_commit - world.committed) * world.entry_ns;
		world.committed = args->leader_commit;
	}
}

/* ---- steps ---- */

static void begin(void)
{
	static const struct blx__env_ops env_ops = {.mono_ns = mono_ns, .timer_start = timer_start};
	static const struct blx__group_ops group_ops = {.changed = on_changed};

	world.env.ops = &env_ops;
	world.group.info.ops = &group_ops;
	world.group.info.env = &world.env;
	world.io = (struct blx__io){.group = &world.group, .recv_cb = on_recv};
	blx__timer_init(&world.io.pace.timer, blx__io_pace_slice, &world.io);
	world.term = 2;
	world.last = world.stored = 100;
	world.committed = 10;
	world.entry_ns = BLX__NS_PER_MS / 4;
	world.is_timed = false;
}

static void hear(uint64_t prev, uint64_t prev_term, uint64_t commit)
{
	struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES,
		.server_id = LEADER,
		.append_entries = {.term = 2,
			.prev_log_index = prev,
			.prev_log_term = prev_term,
			.leader_commit = commit}};

	blx__io_pace_deliver(&world.io, &message);
}

/* Returns the most entries that a slice has applied. */
static uint64_t run_slices(void)
{
	uint64_t most = 0;

	while (world.is_timed) {
		uint64_t before = world.committed;

		world.is_timed = false;
		blx__io_pace_slice(&world.io.pace.timer);
		most = world.committed - before > most ? world.committed - before : most;
	}
	return most;
}

/* ---- tests ---- */

Test(pace, a_follower_that_keeps_up_applies_at_once, .init = begin)
{
	hear(100, 1, 10 + BLX__BATCHES_MAX);
	cr_assert_eq(world.committed, 10 + BLX__BATCHES_MAX);
	cr_assert_not(world.is_timed);
}

Test(pace, many_entries_are_applied_in_slices, .init = begin)
{
	hear(100, 1, 90);
	cr_assert_eq(world.committed, 10);
	cr_assert_eq(run_slices(), 2);
	cr_assert_eq(world.committed, 90);
}

Test(pace, entries_wait_until_they_are_stored, .init = begin)
{
	world.stored = 30;
	hear(100, 1, 90);
	(void)run_slices();
	cr_assert_eq(world.committed, 30);
	world.stored = 100;
	blx__io_pace_go(&world.io);
	(void)run_slices();
	cr_assert_eq(world.committed, 90);
}

Test(pace, only_entries_that_match_the_leaders_are_applied, .init = begin)
{
	hear(100, 2, 100); /* the entry here is of another term */
	hear(200, 1, 200); /* it is missing */
	(void)run_slices();
	cr_assert_eq(world.committed, 10);
	hear(50, 1, 200);
	(void)run_slices();
	cr_assert_eq(world.committed, 50);
}

Test(pace, a_later_term_ends_the_slices, .init = begin)
{
	hear(100, 1, 90);
	world.term = 3;
	blx__io_pace_slice(&world.io.pace.timer);
	world.is_timed = false;
	hear(100, 1, 100);
	cr_assert_not(world.is_timed);
	cr_assert_eq(world.committed, 10);
}

Test(pace, a_long_backlog_takes_longer_steps, .init = begin)
{
	world.last = world.stored = 12810;
	hear(12810, 1, 12810);
	cr_assert_eq(run_slices(), 100);
	cr_assert_eq(world.committed, 12810);
}
