/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Elections: when this member stands, and for whom it votes.
 *
 * Candidates with entries not on disk (a54636b, 634cb11, f65b6e7, 4fbd3c0, 05746af). libraft
 * 0.15.0 starts an election, or obeys a TimeoutNow, with writes in flight or a snapshot half
 * installed. It advertises entries that a crash may take back. An install that completes in a
 * candidate reads the leader from a union that holds votes. Invariant: a candidate's log is on
 * disk. A leader sends its TimeoutNow only once, and right behind its last entries. So the guard
 * holds that message until they are written, which to raft is a delay of the network.
 *
 * A transfer to a member that lags (0.22; found by simulation). The leader sends its only
 * TimeoutNow at the member's next answer, even if the member still lacks entries. The member
 * ignores it, and the transfer fails after an election timeout without writes. Invariant: a member
 * gets a TimeoutNow only after it has stored the entries that the message names.
 *
 * Votes while a snapshot is being installed (2a38d3d). The log in memory then differs from the
 * one on disk. Invariant: the member gives no vote, not even to a candidate that the leader
 * sent (disrupt_leader). raft refuses all other candidates itself, because it has a leader.
 *
 * Two votes in one term (cowsql ad19f79a). A leader that transfers leadership votes for its
 * successor even if it voted for another member in that term, which can make two leaders of one
 * term. Invariant: one vote a term.
 *
 * A voter that does not know it yet (in every version; dissertation 4.2.2). A member refuses to
 * vote unless its own log says that it is a voter. If the leader crashes before the entry that
 * promotes the member arrives, a candidate that has the entry may need that very vote for ever.
 * Invariant: the candidate's configuration decides who votes. A member that no longer hears its
 * leader forgets it. The same holds for a founder that has not got the first entry, and for
 * a rebuilt voter whose log so far ends before the entry that added it.
 *
 * Old terms in a pre-vote (in every version; found by simulation). A member answers a pre-vote
 * with the term in the request, even when it refuses because that term is older than its own.
 * The candidate never learns the newer term and asks for the old one for ever. If that
 * candidate alone has the longest log and needs the other's vote, nobody is ever elected.
 * Invariant (Raft 5.1): servers exchange terms in every message.
 *
 * Votes after a restart (dissertation 6.4.1). The current leader is not stored on disk, so a
 * restarted member votes at once, although the leader's lease relies on its silence. Invariant,
 * where leases are in use: a restarted member gives no vote for a while.
 *
 * An election that nobody asked for (in every version; dissertation 6.4.1). A member that a
 * leader told to start an election, and that lost it, claims in all its later elections that a
 * leader told it to. Voters then vote although they hear a leader that never transferred
 * leadership. Invariant: only the election that directly follows the leader's request overrides
 * the promised silence.
 */
#include "cluster/raft/conf.h"
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"

bool blx__guard_disk_behind(const struct blx__guard *guard)
{
	return guard->appends > 0 || guard->installing;
}

void blx__guard_vote_tick(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;
	raft_time now = guard->inner->time(guard->inner);
	raft_time timeout;

	if (raft->state != RAFT_FOLLOWER || !blx__guard_disk_behind(guard) ||
		!blx__guard_cures(guard, BLX__CURE_CANDIDACY)) {
		return;
	}
	timeout = raft->follower_state.randomized_election_timeout;
	if (now - raft->election_timer_start >= timeout) {
		/* Lets the timer expire at the next tick, however long the disk takes. */
		raft->election_timer_start = now - timeout + 1;
	}
}

void blx__guard_vote_result_raise(struct blx__guard *guard, struct raft_request_vote_result *result)
{
	if (!result->vote_granted && result->term < guard->raft->current_term &&
		blx__guard_cures(guard, BLX__CURE_PRE_VOTE)) {
		result->term = guard->raft->current_term;
	}
}

static bool order_is_early(const struct blx__guard *guard, const struct raft_timeout_now *args)
{
	if (blx__guard_cures(guard, BLX__CURE_EARLY_TRANSFER)) {
		return blx__guard_disk_behind(guard) ||
		       guard->raft->last_stored < args->last_log_index;
	}
	return blx__guard_disk_behind(guard) && blx__guard_cures(guard, BLX__CURE_CANDIDACY);
}

static void order_hold(struct blx__guard *guard, struct raft_message *message)
{
	/* A message of an older term must not replace that of the current leader. */
	if (message->timeout_now.term < guard->raft->current_term) {
		blx__guard_drop(guard, message);
		return;
	}
	guard->order.from = message->server_id;
	guard->order.args = message->timeout_now;
	guard->order.until_ms = guard->inner->time(guard->inner) + guard->raft->election_timeout;
}

void blx__guard_vote_timeout_now(struct blx__guard *guard, struct raft_message *message)
{
	const struct raft *raft = guard->raft;

	if (order_is_early(guard, &message->timeout_now)) {
		order_hold(guard, message);
		return;
	}
	/* A sole voter would lead at once, in the term of the leader that sent the request. */
	if (blx__conf_sole_voter(&raft->configuration, raft->id) &&
		blx__guard_cures(guard, BLX__CURE_SOLE_VOTER)) {
		blx__guard_drop(guard, message);
		return;
	}
	guard->told_term = message->timeout_now.term;
	blx__guard_deliver(guard, message);
}

void blx__guard_vote_pump(struct blx__guard *guard)
{
	struct raft_message message;

	if (guard->order.from == 0 || order_is_early(guard, &guard->order.args)) {
		return;
	}
	message = (struct raft_message){.type = RAFT_IO_TIMEOUT_NOW,
		.server_id = guard->order.from,
		.server_address = "?",
		.timeout_now = guard->order.args};
	guard->order.from = 0;
	if (!guard->failed && !guard->stopping && !guard->closed &&
		guard->inner->time(guard->inner) < guard->order.until_ms) {
		blx__guard_vote_timeout_now(guard, &message);
	}
}

static bool too_soon(const struct blx__guard *guard)
{
	return guard->inner->time(guard->inner) - guard->started_ms < guard->opts.vote_guard_ms;
}

void blx__guard_be_silent(struct blx__guard *guard, unsigned for_ms)
{
	/* The clock counts whole milliseconds, rounded down. */
	raft_time until = guard->inner->time(guard->inner) + for_ms + 1;

	PRE(for_ms > 0);

	if (until > guard->silent_until_ms) {
		guard->silent_until_ms = until;
	}
	POST(guard->silent_until_ms >= until); /* a promise is never shortened */
}

bool blx__guard_is_silent(const struct blx__guard *guard)
{
	return guard->silent_until_ms != 0 &&
	       guard->inner->time(guard->inner) < guard->silent_until_ms;
}

void blx__guard_mute(struct blx__guard *guard, unsigned for_ms)
{
	PRE(for_ms > 0);

	guard->muted_until_ms = guard->inner->time(guard->inner) + for_ms;
}

bool blx__guard_is_muted(const struct blx__guard *guard)
{
	return guard->muted_until_ms != 0 &&
	       guard->inner->time(guard->inner) < guard->muted_until_ms;
}

bool blx__guard_vote_ask(const struct blx__guard *guard, struct raft_request_vote *args)
{
	if (args->disrupt_leader && args->term != guard->told_term + 1) {
		args->disrupt_leader = false;
	}
	return args->disrupt_leader || !blx__guard_is_silent(guard);
}

static bool is_second_vote(const struct raft *raft, const struct raft_request_vote *args)
{
	return !args->pre_vote && raft->transfer != NULL &&
	       raft->transfer->id == args->candidate_id && args->term == raft->current_term &&
	       raft->voted_for != 0 && raft->voted_for != args->candidate_id;
}

static struct raft_server *own_server(struct raft *raft)
{
	unsigned i;

	for (i = 0; i < raft->configuration.n; i++) {
		if (raft->configuration.servers[i].id == raft->id) {
			return &raft->configuration.servers[i];
		}
	}
	return NULL;
}

/* libraft forgets a leader only when the member stands for election itself, which a voter may do
 * much later, and a non-voter never. */
static void forget_silent_leader(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;

	if (raft->state == RAFT_FOLLOWER && blx__guard_misses_leader(guard) &&
		!blx__guard_disk_behind(guard)) {
		raft->follower_state.current_leader.id = 0;
	}
}

/* Two voters stand in for the configuration, because libraft would let a sole one lead. */
static void deliver_as_unlisted(struct blx__guard *guard, struct raft_message *message)
{
	struct raft *raft = guard->raft;
	struct raft_configuration own = raft->configuration;
	char address[] = "?";
	struct raft_server both[] = {{.id = raft->id, .address = address, .role = RAFT_VOTER},
		{.id = message->server_id, .address = address, .role = RAFT_VOTER}};

	PRE(raft->state == RAFT_FOLLOWER && own_server(raft) == NULL);

	forget_silent_leader(guard);
	raft->configuration = (struct raft_configuration){.servers = both, .n = 2};
	blx__guard_deliver(guard, message);
	INVARIANT(raft->configuration.servers == both);
	raft->configuration = own;
}

static void deliver_as_voter(struct blx__guard *guard, struct raft_message *message)
{
	struct raft_server *self = own_server(guard->raft);
	int role;

	if (guard->opts.turn_ms != 0) {
		forget_silent_leader(guard);
	}
	if (self == NULL && guard->raft->state == RAFT_FOLLOWER &&
		blx__guard_cures(guard, BLX__CURE_NON_VOTER)) {
		deliver_as_unlisted(guard, message);
		return;
	}
	if (self == NULL || self->role == RAFT_VOTER ||
		!blx__guard_cures(guard, BLX__CURE_NON_VOTER)) {
		blx__guard_deliver(guard, message);
		return;
	}
	forget_silent_leader(guard);
	role = self->role;
	/* A vote request does not change the configuration, so self stays valid. */
	self->role = RAFT_VOTER;
	blx__guard_deliver(guard, message);
	INVARIANT(own_server(guard->raft) == self);
	self->role = role;
}

void blx__guard_vote_request(struct blx__guard *guard, struct raft_message *message)
{
	const struct raft_request_vote *args = &message->request_vote;

	if ((guard->installing && args->disrupt_leader &&
		    blx__guard_cures(guard, BLX__CURE_CANDIDACY)) ||
		(is_second_vote(guard->raft, args) &&
			blx__guard_cures(guard, BLX__CURE_TRANSFEREE)) ||
		(blx__guard_is_silent(guard) && !args->disrupt_leader) || too_soon(guard)) {
		blx__guard_drop(guard, message);
		return;
	}
	deliver_as_voter(guard, message);
}
