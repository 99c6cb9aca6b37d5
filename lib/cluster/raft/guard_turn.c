/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a follower stands for election after its leader fell silent.
 *
 * libraft draws a random time of one to two election timeouts (Raft 5.2). A voter with a leader
 * refuses its vote until its own time has passed, so the last member of a majority to miss the
 * leader decides: with three voters, 1.67 timeouts on average. The guard sets these times instead:
 *
 * - A voter forgets a leader that it has not heard for the minimal election timeout, as the
 *   dissertation has it (4.2.3 and 9.6).
 * - The voters stand one after the other, in the order of the configuration, beginning after the
 *   leader. So votes do not split, although all miss the leader at the same moment. If the first
 *   one is away or its log is too short, the next one stands a heartbeat later.
 * - A voter with a slow disk stands after all others. So does a leader that has stepped down for
 *   lack of answers, as behind a link that loses packets. It would otherwise win half of the time.
 * - A term and a vote are written by the candidate, and then by each voter. With slow disks that
 *   takes longer than an election timeout, and each new term would void the votes of the last one.
 *   So in a term without a leader, the timers first stand still for those syncs. A new term does
 *   not restart them, or a candidate that cannot win would keep the others from standing.
 * - Among far voters, the next one waits two round trips if that is longer. The pre-vote and the
 *   request for its vote need one and a half to reach it.
 * - Silence begins half a heartbeat after the leader's next message was due, because a busy host
 *   sends it late. In a quiet cluster it is due a heartbeat after the last one, under load sooner.
 * - A host that delays heartbeats also prolongs each pause of the leader. So while heartbeats have
 *   lately been late, silence begins twice that delay after the next one was due, and at most a
 *   quarter of the election timeout later than otherwise.
 * - Time in which this process itself was held up is not silence of the others, whose messages wait
 *   in the socket. That holds for a leader, too. It would step down each time.
 * - A long start counts as waiting for a leader, except for two heartbeats in which the member can
 *   hear one. Members that restart together would otherwise wait once more after they have loaded.
 *
 * These are only times, on which the safety of Raft does not depend (dissertation 3.9). If an
 * election fails, libraft's random times apply.
 *
 * A leader whose process has ended. Nobody listens at its address any more, or another run of it
 * does. Waiting for it has no use, so the voters that know this stand and vote at once. The others
 * still hear the leader, or have to miss it first, and refuse in the pre-vote. What relies on the
 * silence of voters:
 *
 * - The leader's lease for reads (dissertation 6.4.1). It rests on promises, not on these times. A
 *   member that promised neither votes nor stands before its promise ends (guard_vote.c), whatever
 *   it knows of the leader. That matters if the leader does live, behind a firewall that refuses
 *   connections for it.
 * - Leases of clients and hosts do not. A new leader gives each its full time from its election on
 *   (serve/keeper.h, decide/health.h).
 *
 * A restart of all voters. If each voter says that it has known no leader since its start, there is
 * no leader to wait for, and they take their turns at once. A majority would not do: it could
 * depose a leader that has not connected yet, and members that kept running have the receipts of
 * group/rollback.h. A member that may have promised silence before its restart keeps libraft's
 * time, because it would vote for itself.
 */
#include "cluster/raft/conf.h"
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"

/* Milliseconds in which a delay of heartbeats fades by one. */
#define LATE_FADE 1024

/* The wait for the syncs of an election has a limit, because a disk that has hung reports a long
 * sync. */
#define SYNCS_WAIT_MAX 60000

static raft_time now_of(const struct blx__guard *guard)
{
	return guard->inner->time(guard->inner);
}

/* True for a follower that has heard the leader of its term. Others have libraft's times. */
static bool is_led(const struct blx__guard *guard)
{
	return guard->opts.turn_ms != 0 && guard->raft->state == RAFT_FOLLOWER &&
	       guard->turn.term == guard->raft->current_term;
}

/* True for a follower that knows that the others have no leader either. */
static bool is_restarted(const struct blx__guard *guard)
{
	return guard->raft->state == RAFT_FOLLOWER && guard->turn.restart_term != 0 &&
	       guard->turn.restart_term == guard->raft->current_term && !is_led(guard);
}

/* Returns how many voters stand before this one. */
static unsigned turn_of(const struct blx__guard *guard)
{
	const struct raft_configuration *conf = &guard->raft->configuration;
	unsigned leader = 0;
	unsigned turn = 0;
	unsigned i;

	while (leader < conf->n && conf->servers[leader].id != guard->turn.leader) {
		leader++;
	}
	for (i = 1; i < conf->n; i++) {
		const struct raft_server *server = &conf->servers[(leader + i) % conf->n];

		if (server->id == guard->raft->id) {
			break;
		}
		turn += server->role == RAFT_VOTER;
	}
	POST(turn <= conf->n);
	if (guard->opts.shared != NULL && guard->opts.shared->stands_last) {
		turn += blx__conf_voters(conf);
	}
	return turn;
}

static raft_time later(raft_time a, raft_time b)
{
	return a > b ? a : b;
}

/* Returns how late the leader's next message may be before its silence begins. */
static raft_time allowance_of(const struct blx__guard *guard)
{
	return later(guard->opts.turn_ms / 2, 2 * guard->turn.late_ms);
}

/* Returns how long this member waits for the voters that stand before it. */
static raft_time turns_ms_of(const struct blx__guard *guard)
{
	return turn_of(guard) * later(guard->opts.turn_ms, 2 * guard->turn.trip_ms);
}

/* Returns when this member stands unless it hears a leader. */
static raft_time due_of(const struct blx__guard *guard)
{
	raft_time turn_ms = guard->opts.turn_ms;
	raft_time trip_ms = guard->turn.trip_ms;
	/* until all know, and for messages on their way */
	raft_time slack_ms = later(turn_ms / 4, trip_ms);
	raft_time next_ms = guard->turn.pace_ms + allowance_of(guard);
	raft_time due = guard->turn.is_gone ? guard->turn.gone_ms + slack_ms
					    : guard->raft->election_timer_start + next_ms +
						      guard->opts.patience_ms;

	if (is_restarted(guard)) {
		return guard->turn.restart_ms + 1 + turns_ms_of(guard);
	}
	due = later(due, guard->silent_until_ms + slack_ms);
	due = later(due, guard->turn.busy_ms + slack_ms);
	return due + turns_ms_of(guard);
}

static void hold_timer(struct raft *raft, raft_time now, raft_time held_ms)
{
	raft->election_timer_start += held_ms;
	if (raft->election_timer_start > now) {
		raft->election_timer_start = now;
	}
}

/* Lets raft's timer stand still while this process did. held_ms: since the last tick. */
static void skip_held_up(struct blx__guard *guard, raft_time now, raft_time held_ms)
{
	struct raft *raft = guard->raft;

	if (guard->opts.turn_ms == 0 || held_ms <= 2 * (raft_time)guard->opts.turn_ms) {
		return;
	}
	hold_timer(raft, now, held_ms - guard->opts.turn_ms);
	/* libraft 0.22 counts answers from this time (guard_022.c). A leader that is held up again
	 * and again must step down all the same. */
	if (now - guard->led_ms > 2 * (raft_time)raft->election_timeout) {
		guard->led_ms = now;
	}
}

/* Sets the timer of a member that has not heard a leader in its term. */
static void time_election(struct blx__guard *guard, raft_time now, raft_time tick_ms)
{
	struct raft *raft = guard->raft;
	bool has_stepped_down = guard->turn.has_led && raft->state == RAFT_FOLLOWER &&
				guard->turn.seen_term == raft->current_term;
	raft_time wait_ms;

	guard->turn.has_led = raft->state == RAFT_LEADER;
	if (guard->turn.seen_term != raft->current_term) {
		guard->turn.seen_term = raft->current_term;
		guard->turn.seen_ms = now;
	}
	if (guard->opts.turn_ms == 0 || raft->state == RAFT_LEADER || is_led(guard)) {
		return;
	}
	if (has_stepped_down) {
		raft->follower_state.randomized_election_timeout +=
			guard->opts.patience_ms +
			blx__conf_voters(&raft->configuration) * guard->opts.turn_ms;
	}
	wait_ms = guard->opts.sync_ms != NULL
			  ? BLX__ELECTION_SYNCS * (raft_time)guard->opts.sync_ms(guard->opts.data)
			  : 0;
	if (now - guard->turn.seen_ms < (wait_ms < SYNCS_WAIT_MAX ? wait_ms : SYNCS_WAIT_MAX) &&
		!is_restarted(guard)) {
		hold_timer(raft, now, tick_ms);
	}
}

void blx__guard_turn_tick(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;
	raft_time now = now_of(guard);
	raft_time tick_ms = now - guard->turn.ticked_ms;
	raft_time due;

	guard->turn.ticked_ms = now;
	skip_held_up(guard, now, tick_ms);
	time_election(guard, now, tick_ms);
	if (!is_led(guard) && !is_restarted(guard)) {
		return;
	}
	if (blx__guard_disk_behind(guard)) {
		guard->turn.busy_ms = now;
	}
	due = due_of(guard);
	raft->follower_state.randomized_election_timeout =
		due > raft->election_timer_start ? (unsigned)(due - raft->election_timer_start) : 1;
}

unsigned blx__guard_next_tick_ms(const struct blx__guard *guard, unsigned tick_ms)
{
	raft_time now = now_of(guard);
	raft_time due = is_led(guard) || is_restarted(guard) ? due_of(guard) : now + tick_ms;

	return due > now && due - now < tick_ms ? (unsigned)(due - now) : tick_ms;
}

/* A leader sends heartbeats at its ticks, but none within a heartbeat after other messages. So only
 * a gap that follows a long one is expected to last exactly one heartbeat. */
static void note_delay(struct blx__guard *guard, raft_time gap)
{
	raft_time turn_ms = guard->opts.turn_ms;
	raft_time expected_ms = guard->turn.gap_ms > turn_ms / 2 ? turn_ms : 2 * turn_ms;
	raft_time max_ms = (turn_ms / 2 + guard->opts.patience_ms / 4) / 2;
	raft_time faded_ms = (now_of(guard) - guard->turn.late_at_ms) / LATE_FADE;
	raft_time late_ms = guard->turn.late_ms > faded_ms ? guard->turn.late_ms - faded_ms : 0;

	if (gap > expected_ms) {
		late_ms = later(late_ms, gap - expected_ms);
	}
	guard->turn.late_ms = late_ms < max_ms ? late_ms : max_ms;
	guard->turn.late_at_ms += faded_ms * LATE_FADE;
	guard->turn.gap_ms = gap;
}

void blx__guard_turn_hear(struct blx__guard *guard, raft_id leader, raft_term term)
{
	raft_time gap = now_of(guard) - guard->raft->election_timer_start;
	raft_time pace = guard->turn.pace_ms;

	if (term < guard->raft->current_term) {
		return;
	}
	note_delay(guard, is_led(guard) ? gap : 0);
	if (!is_led(guard) || gap > guard->opts.turn_ms) {
		gap = guard->opts.turn_ms; /* that of heartbeats */
	}
	guard->turn.pace_ms = gap > pace ? gap : pace - (pace - gap) / 8;
	guard->turn.leader = leader;
	guard->turn.term = term;
	guard->turn.is_gone = false;
}

void blx__guard_count_start(struct blx__guard *guard, uint64_t took_ms)
{
	struct raft *raft = guard->raft;
	raft_time rest_ms = 2 * (raft_time)guard->opts.turn_ms;
	raft_time now = now_of(guard);
	raft_time timeout_ms;

	if (raft->state != RAFT_FOLLOWER || rest_ms == 0 || took_ms <= rest_ms) {
		return;
	}
	timeout_ms = raft->follower_state.randomized_election_timeout;
	raft->follower_state.randomized_election_timeout =
		(unsigned)(timeout_ms > took_ms + rest_ms ? timeout_ms - took_ms : rest_ms);
	raft->election_timer_start = now;
	guard->turn.ticked_ms = now;
}

bool blx__guard_all_restarted(struct blx__guard *guard)
{
	const struct raft *raft = guard->raft;

	/* The first leader has term 2. Before it, the initial members are still being set up. */
	if (guard->opts.turn_ms == 0 || guard->opts.vote_guard_ms != 0 || raft->current_term < 2 ||
		guard->turn.restart_term != 0) {
		return false;
	}
	guard->turn.restart_term = raft->current_term;
	guard->turn.restart_ms = now_of(guard);
	if (guard->turn.ticked_ms == 0) {
		/* Or the first tick would take the process for held up, and restart raft's timer.
		 */
		guard->turn.ticked_ms = guard->turn.restart_ms;
	}
	return is_restarted(guard);
}

void blx__guard_set_times(struct blx__guard *guard, unsigned patience_ms, unsigned turn_ms)
{
	struct raft *raft = guard->raft;
	raft_time now = now_of(guard);

	guard->opts.patience_ms = patience_ms;
	guard->opts.turn_ms = turn_ms;
	/* The last answers were due by the former heartbeat. */
	if (raft->state == RAFT_LEADER) {
		raft->election_timer_start = now;
		guard->led_ms = now;
	}
	/* So far libraft's timeout has kept a restarted member from voting for itself. */
	if (now - guard->started_ms < guard->opts.vote_guard_ms) {
		blx__guard_be_silent(
			guard, (unsigned)(guard->started_ms + guard->opts.vote_guard_ms - now));
	}
}

void blx__guard_set_trip(struct blx__guard *guard, unsigned trip_ms)
{
	/* The turns of all voters must not take much longer than the silence before them. */
	unsigned max_ms = guard->opts.patience_ms / 4;

	guard->turn.trip_ms = trip_ms < max_ms ? trip_ms : max_ms;
}

void blx__guard_leader_gone(struct blx__guard *guard, uint64_t id)
{
	if (is_led(guard) && guard->turn.leader == id && !guard->turn.is_gone) {
		guard->turn.is_gone = true;
		guard->turn.gone_ms = now_of(guard);
	}
}

bool blx__guard_misses_leader(const struct blx__guard *guard)
{
	const struct raft *raft = guard->raft;

	PRE(raft->state == RAFT_FOLLOWER);

	return (is_led(guard) && guard->turn.is_gone) ||
	       now_of(guard) - raft->election_timer_start >= raft->election_timeout;
}
