/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a follower acknowledges.
 *
 * Entries never compared (35479fc; cowsql 446f8d21, 66ed6afd). A follower of 0.15.0 answers an
 * AppendEntries with its last index on disk, which includes leftovers of an older term. The
 * leader counts them as copies of its own entries, and may acknowledge an entry to a client
 * that exists only once. Invariant (Raft figure 2, AppendEntries, and log matching): an answer
 * of term T names at most the highest prev + n of a request of the leader of T that fitted the
 * log, or the last index of its snapshot.
 *
 * Entries not on disk (e514f78f). A follower acknowledges a snapshot that its log covers while
 * the entries are still being written, and a crash loses them. Invariant: an answer names at
 * most what is stored.
 *
 * Late reports (35479fc). A write requested by the leader of an older term completes in a newer
 * term, and libraft reports it to the current leader. Invariant: such a write is not reported,
 * because its entries were never compared with that leader's log.
 *
 * Answers to older leaders (libraft 0.22). Their index is memory that libraft has not set. Nobody
 * uses it, because the newer term ends the older leader. Invariant: nothing unset is sent.
 *
 * Slow refusals (c1866c1d; dissertation 3.5). A follower that refuses a request because of a
 * conflicting entry suggests the end of its own log as the place to continue. The leader cannot
 * use that. It goes back by one entry and asks again at its next heartbeat, so the leftovers of
 * a thousand writes take a hundred seconds. If the follower's vote is needed, nothing commits
 * meanwhile. Invariant: one more request is enough. The follower therefore suggests its commit
 * index, because every leader's log has all entries up to there.
 */
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"

void blx__guard_ack_note(struct blx__guard *guard, raft_term term, raft_index index)
{
	PRE(term >= guard->match_term); /* terms never go back (Raft 5.1) */

	if (guard->match_term != term) {
		guard->match_term = term;
		guard->match = index;
	} else if (guard->match < index) {
		guard->match = index;
	}
}

static void hint_lower(const struct blx__guard *guard, struct raft_append_entries_result *result)
{
	const struct raft *raft = guard->raft;

	if (result->term == raft->current_term &&
		result->rejected <= raft_last_index(guard->raft) &&
		result->last_log_index > raft->commit_index &&
		blx__guard_cures(guard, BLX__CURE_HINT)) {
		result->last_log_index = raft->commit_index;
	}
}

bool blx__guard_ack_lower(struct blx__guard *guard, struct raft_append_entries_result *result)
{
	raft_index match = guard->match_term == result->term ? guard->match : 0;
	raft_index answered;

	if (guard->refusing) {
		result->last_log_index = 0;
	}
	answered = result->last_log_index;
	if (result->rejected != 0) {
		hint_lower(guard, result);
		return true; /* a hint where to continue, not an acknowledgement */
	}
	if (guard->stale_write && blx__guard_cures(guard, BLX__CURE_ACK_STALE)) {
		return false;
	}
	if (answered > match && blx__guard_cures(guard, BLX__CURE_ACK)) {
		answered = match;
	}
	if (answered > guard->raft->last_stored && blx__guard_cures(guard, BLX__CURE_ACK_STORED)) {
		answered = guard->raft->last_stored;
	}
	POST(answered <= result->last_log_index); /* raft promised that much, and no more */
	guard->stats.acks_lowered += answered != result->last_log_index;
	result->last_log_index = answered;
	return true;
}
