/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a leader commits, and how long it leads.
 *
 * Entries of older terms (524f735, 29bb302; Raft 5.4.2 and figure 8). libraft 0.15.0 commits
 * them by counting copies, although a later leader may still overwrite them. Invariant: the
 * commit index moves to an index only if the entry there is of the leader's own term. A new
 * leader appends a barrier at once. Otherwise nothing would commit without new writes, and
 * reads and membership changes would have nothing to wait for (dissertation 6.4; Ongaro 2015).
 * libraft 0.22 commits correctly, but appends a barrier only if some entry is not committed.
 *
 * A sole voter (in every version; found by simulation). The only voter makes itself leader in
 * its current term. After a crash it writes other entries at the same index and term as those
 * that learners already have, and nobody notices. It also does not vote for itself, so it can
 * still give its vote in the term that it leads: to a member that an entry made a second voter,
 * when a crash took that entry from the first voter and the previous leader told that member to
 * take over. Invariant: one term has one leadership and one vote. The guard therefore raises
 * the term when it loads the state and before each election of a sole voter, and stores the
 * member's vote for itself before it leads. A sole voter asks nobody for votes, but still keeps
 * a promise of silence (guard_vote.c).
 */
#include "cluster/raft/conf.h"
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"

/* ---- the own-term entry -------------------------------------------------- */

static void on_barrier(struct raft_barrier *req, int status)
{
	struct blx__guard *guard = req->data;

	(void)status;
	INVARIANT(guard->barrier_out);
	guard->barrier_out = false;
}

void blx__guard_lead_poll(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;
	raft_index index;

	if (!guard->started || guard->failed || guard->stopping || guard->closed ||
		raft->state != RAFT_LEADER || guard->lead_term == raft->current_term ||
		!blx__guard_cures(guard, BLX__CURE_OWN_TERM)) {
		return;
	}
	INVARIANT(!guard->barrier_out);

	index = raft_last_index(raft);
	if (blx__inner_term_of(raft, index) == raft->current_term &&
		!blx__conf_sole_voter(&raft->configuration, raft->id)) {
		guard->lead_term = raft->current_term; /* libraft 0.22 has appended one */
		guard->lead_index = index;
		return;
	}
	index++;
	guard->barrier.data = guard;
	guard->barrier_out = true;
	if (raft_barrier(raft, &guard->barrier, on_barrier) != 0) {
		/* A transfer is in progress, or out of memory: the next poll retries. */
		guard->barrier_out = false;
		return;
	}
	POST(raft_last_index(raft) >= index);
	guard->lead_term = raft->current_term;
	guard->lead_index = index;
}

void blx__guard_nudge(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;

	if (guard->barrier_out || !blx__guard_own_term_committed(guard)) {
		return;
	}
	guard->barrier.data = guard;
	guard->barrier_out = raft_barrier(raft, &guard->barrier, on_barrier) == 0;
}

bool blx__guard_own_term_committed(const struct blx__guard *guard)
{
	const struct raft *raft = guard->raft;

	return raft->state == RAFT_LEADER && !guard->failed &&
	       guard->lead_term == raft->current_term && raft->commit_index >= guard->lead_index;
}

bool blx__guard_may_change(const struct blx__guard *guard)
{
	const struct raft *raft = guard->raft;

	return blx__guard_own_term_committed(guard) && raft->transfer == NULL &&
	       raft->configuration_uncommitted_index == 0 && raft->leader_state.promotee_id == 0 &&
	       blx__inner_change(raft) == NULL;
}

uint64_t blx__guard_read_index(const struct blx__guard *guard, bool *ret_ok)
{
	*ret_ok = blx__guard_own_term_committed(guard);
	return *ret_ok ? guard->raft->commit_index : 0;
}

/* ---- the sole voter ------------------------------------------------------ */

void blx__guard_lead_tick(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;
	raft_time waited = guard->inner->time(guard->inner) - raft->election_timer_start;

	blx__guard_contact_tick(guard);
	if (raft->state != RAFT_FOLLOWER ||
		waited < raft->follower_state.randomized_election_timeout ||
		!blx__guard_cures(guard, BLX__CURE_SOLE_VOTER) ||
		!blx__conf_sole_voter(&raft->configuration, raft->id)) {
		return;
	}
	if (blx__guard_is_silent(guard)) {
		raft->election_timer_start = guard->inner->time(guard->inner);
		return;
	}
	/* These return no errors; a failure ends the member. */
	(void)guard->io.set_term(&guard->io, raft->current_term + 1);
	(void)guard->io.set_vote(&guard->io, raft->id);
	raft->current_term++;
	raft->voted_for = raft->id;
}
