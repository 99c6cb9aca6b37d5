/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a follower that catches up apply its entries in slices.
 *
 * libraft applies all that a request calls committed, in one turn of the loop. So if a request is
 * far ahead, raft gets it without the news of that commit. Heartbeats then tell it step by step,
 * with other work in between.
 *
 * The leader could have sent each of these messages. A heartbeat names only an entry up to which
 * the request has shown that the logs match (Raft 5.3), and that it called committed.
 */
#include "cluster/group/io/io_impl.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"

/* A slice ends after this time, or after this many steps. */
#define SLICE_NS    (BLX__NS_PER_MS / 3)
#define SLICE_STEPS 16

/* A step applies one entry, and this part of all that wait. A follower that applies more slowly
 * than it stores thus takes longer steps, and its backlog does not grow without a bound. */
#define STEP_PART 128

static uint64_t min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static bool is_pacing(const struct blx__io *io)
{
	return io->pace.commit != 0 && !io->closed && !blx__group_is_ending(io->group) &&
	       io->pace.term == blx__group_term(io->group) &&
	       io->pace.commit > blx__raft_committed(io->group->info.raft);
}

/* Returns false if nothing was applied. The next write or request then continues. */
static bool step(struct blx__io *io)
{
	struct blx__group *group = io->group;
	uint64_t committed = blx__raft_committed(group->info.raft);
	uint64_t last = min(io->pace.commit, blx__raft_stored(group->info.raft));
	struct raft_message heartbeat = {.type = RAFT_IO_APPEND_ENTRIES,
		.server_id = io->pace.leader,
		.server_address = "?"};
	struct raft_append_entries *args = &heartbeat.append_entries;

	if (last <= committed) {
		return false;
	}
	args->term = io->pace.term;
	args->leader_commit = committed + 1 + (last - committed - 1) / STEP_PART;
	args->prev_log_index = args->leader_commit;
	args->prev_log_term = blx__guard_term_of(group->guard, args->prev_log_index);
	if (args->prev_log_term == 0) {
		return false; /* a snapshot is replacing the log */
	}
	io->is_answer_dropped = true;
	io->recv_cb(&io->io, &heartbeat);
	io->is_answer_dropped = false;
	return blx__raft_committed(group->info.raft) > committed;
}

void blx__io_pace_slice(struct blx__timer *timer)
{
	struct blx__io *io = timer->data;
	uint64_t end_ns = blx__group_now_ns(io->group) + SLICE_NS;
	bool goes_on;
	unsigned steps = 0;

	if (!is_pacing(io)) {
		return;
	}
	do {
		goes_on = step(io) && is_pacing(io);
	} while (goes_on && ++steps < SLICE_STEPS && blx__group_now_ns(io->group) < end_ns);
	if (goes_on) {
		blx__io_pace_go(io);
	}
	blx__group_changed(io->group);
}

void blx__io_pace_go(struct blx__io *io)
{
	if (is_pacing(io)) {
		/* Without memory, the next write or request tries again. */
		(void)blx__timer_start_ms(io->group->info.env, &io->pace.timer, 0);
	}
}

void blx__io_pace_deliver(struct blx__io *io, struct raft_message *message)
{
	struct blx__group *group = io->group;
	const struct raft_append_entries args = message->append_entries;
	uint64_t committed = blx__raft_committed(group->info.raft);
	uint64_t last = args.prev_log_index + args.n_entries;
	uint64_t term =
		args.n_entries > 0 ? args.entries[args.n_entries - 1].term : args.prev_log_term;
	raft_id leader = message->server_id;

	PRE(message->type == RAFT_IO_APPEND_ENTRIES);

	if (min(args.leader_commit, last) <= committed + (is_pacing(io) ? 0 : BLX__BATCHES_MAX)) {
		io->recv_cb(&io->io, message);
		return;
	}
	message->append_entries.leader_commit = committed;
	io->recv_cb(&io->io, message);
	if (io->closed || blx__group_is_ending(group) || args.term != blx__group_term(group)) {
		return;
	}
	if (blx__guard_term_of(group->guard, last) != term) { /* refused, or the disk is full */
		last = args.prev_log_index;
		term = args.prev_log_term;
	}
	if (term != 0 && blx__guard_term_of(group->guard, last) == term &&
		min(args.leader_commit, last) > (is_pacing(io) ? io->pace.commit : 0)) {
		io->pace.leader = leader;
		io->pace.term = args.term;
		io->pace.commit = min(args.leader_commit, last);
	}
	blx__io_pace_go(io);
}
