/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The faults of libraft 0.15, and the cures of those that 0.22 does not have: how it commits
 * entries and counts answers.
 *
 * A quorum that is never seen (1996d32). On each answer, 0.15.0 checks whether a majority has
 * everything that the leader has stored. While new entries keep coming this is never true, and
 * nothing commits until they stop. Invariant: after each answer, everything that a majority has
 * is committed. libraft checks the index r->last_stored, so the guard sets it to the right
 * index during the check.
 *
 * A leader that waits for its own disk (fixed in 0.22; dissertation 10.2.1). 0.15.0 commits only
 * what the leader has stored, so its slow disk delays every write, and its hung disk stops them.
 * Invariant: an entry of the leader's term is committed as soon as any majority has stored it. The
 * guard raises the commit index, and libraft applies the entries when it handles the answer. A
 * former leader may thus know of more commits than it has stored (guard_recv.c).
 *
 * A leader that is cut off (fixed in 0.22). Once in each election timeout, libraft checks
 * whether a majority answered within it. A leader that loses its majority just after a check
 * leads for nearly two timeouts. Invariant: a leader leads for at most one timeout after the
 * last answer that completed a majority. The guard restarts libraft's timer at that answer.
 */
#include "cluster/raft/conf.h"
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"

/* All but those that came with later versions. */
uint64_t blx__guard_faults(void)
{
	return ~(uint64_t)(BLX__CURE_PAUSE | BLX__CURE_COMMIT_BACK | BLX__CURE_CONF_MIXED |
			   BLX__CURE_OFFER | BLX__CURE_OFFER_TERM | BLX__CURE_UNSENT |
			   BLX__CURE_EARLY_TRANSFER);
}

/* ---- the quorum ---------------------------------------------------------- */

/* Returns the highest index up to which the i-th server's log matches, including this answer. */
static raft_index match_of(const struct raft *raft, unsigned i, raft_id from, raft_index answer)
{
	const struct raft_server *server = &raft->configuration.servers[i];
	raft_index match = blx__inner_match(raft, i);

	if (server->id == raft->id) {
		return raft->last_stored;
	}
	return server->id == from && answer > match ? answer : match;
}

static unsigned count_at(const struct raft *raft, raft_index index, raft_id from, raft_index answer)
{
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < raft->configuration.n; i++) {
		count += raft->configuration.servers[i].role == RAFT_VOTER &&
			 match_of(raft, i, from, answer) >= index;
	}
	return count;
}

/* Returns the highest index that a majority of the voters has. */
static raft_index majority_index(const struct raft *raft, raft_id from, raft_index answer)
{
	unsigned half = blx__conf_voters(&raft->configuration) / 2;
	raft_index highest = 0;
	unsigned i;

	PRE(raft->state == RAFT_LEADER); /* or the union holds no progress */

	for (i = 0; i < raft->configuration.n; i++) {
		raft_index match = match_of(raft, i, from, answer);

		if (raft->configuration.servers[i].role == RAFT_VOTER && match > highest &&
			count_at(raft, match, from, answer) > half) {
			highest = match;
		}
	}
	return highest;
}

/* Returns the index that libraft checks for a quorum. The commit index means: commit nothing. */
static raft_index index_to_ask(struct blx__guard *guard, raft_id from, raft_index answer)
{
	struct raft *raft = guard->raft;
	raft_index index = raft->last_stored;

	if (blx__guard_cures(guard, BLX__CURE_QUORUM)) {
		raft_index agreed = majority_index(raft, from, answer);

		index = agreed < index ? agreed : index;
	}
	if (index > raft->commit_index && blx__guard_cures(guard, BLX__CURE_OWN_TERM) &&
		blx__guard_term_of(guard, index) != raft->current_term) {
		return raft->commit_index;
	}
	return index > raft->commit_index ? index : raft->commit_index;
}

/* libraft applies entries only after an answer that is news. */
static void commit_ahead(struct blx__guard *guard, raft_id from, raft_index answer)
{
	struct raft *raft = guard->raft;
	raft_index agreed;
	unsigned i = 0;

	if (answer <= raft->last_stored || !blx__guard_cures(guard, BLX__CURE_OWN_DISK)) {
		return;
	}
	while (i < raft->configuration.n && raft->configuration.servers[i].id != from) {
		i++;
	}
	if (i == raft->configuration.n || answer <= blx__inner_match(raft, i)) {
		return;
	}
	agreed = majority_index(raft, from, answer);
	if (agreed > raft->last_stored && agreed > raft->commit_index &&
		blx__guard_term_of(guard, agreed) == raft->current_term) {
		raft->commit_index = agreed;
	}
}

static void lead_result(struct blx__guard *guard, struct raft_message *message)
{
	struct raft *raft = guard->raft;
	const struct raft_append_entries_result *result = &message->append_entries_result;
	raft_index last = raft_last_index(raft);
	raft_index answer = result->last_log_index < last ? result->last_log_index : last;
	raft_index stored = raft->last_stored;
	raft_index asked;

	if (result->rejected != 0) {
		blx__guard_deliver(guard, message);
		return;
	}
	commit_ahead(guard, message->server_id, answer);
	asked = index_to_ask(guard, message->server_id, answer);
	asked = asked < stored ? asked : stored; /* raft never overrates its disk */
	raft->last_stored = asked;
	blx__guard_deliver(guard, message);
	if (raft->last_stored == asked) {
		raft->last_stored = stored;
	}
}

/* ---- contact ------------------------------------------------------------- */

static bool has_answered(const struct blx__guard *guard, raft_id id)
{
	unsigned i;

	for (i = 0; i < guard->answered_count; i++) {
		if (guard->answered[i] == id) {
			return true;
		}
	}
	return false;
}

static unsigned voters_answered(const struct blx__guard *guard)
{
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < guard->answered_count; i++) {
		count += blx__conf_is_voter(&guard->raft->configuration, guard->answered[i]);
	}
	return count;
}

/* The answer that completes a majority ends libraft's window and starts the next one. A learner
 * that is promoted within a window counts with its earlier answer. */
static void note_answer(struct blx__guard *guard, raft_id from)
{
	struct raft *raft = guard->raft;
	unsigned half = blx__conf_voters(&raft->configuration) / 2;

	PRE(from != raft->id); /* which counts itself below */

	if (raft->state != RAFT_LEADER || !blx__guard_cures(guard, BLX__CURE_CONTACT)) {
		return;
	}
	if (guard->answered_term != raft->current_term) {
		guard->answered_term = raft->current_term;
		guard->answered_count = 0;
	}
	if (!has_answered(guard, from) && guard->answered_count < BLX__ANSWERED_MAX) {
		guard->answered[guard->answered_count++] = from;
	}
	/* The leader counts itself if it is a voter. */
	if (voters_answered(guard) + blx__conf_is_voter(&raft->configuration, raft->id) > half) {
		guard->answered_count = 0;
		raft->election_timer_start = guard->inner->time(guard->inner);
	}
}

/* libraft is about to check which members answered. Clears the mark of those that have not
 * answered since election_timer_start. */
void blx__guard_contact_tick(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;
	unsigned i;

	if (raft->state != RAFT_LEADER || !blx__guard_cures(guard, BLX__CURE_CONTACT) ||
		guard->inner->time(guard->inner) - raft->election_timer_start <
			raft->election_timeout) {
		return;
	}
	for (i = 0; i < raft->configuration.n; i++) {
		struct raft_progress *progress = &raft->leader_state.progress[i];

		progress->recent_recv = progress->recent_recv &&
					guard->answered_term == raft->current_term &&
					has_answered(guard, raft->configuration.servers[i].id);
	}
	guard->answered_count = 0;
}

void blx__guard_lead_result(struct blx__guard *guard, struct raft_message *message)
{
	struct raft *raft = guard->raft;
	raft_id from = message->server_id;

	if (raft->state == RAFT_LEADER &&
		message->append_entries_result.term == raft->current_term) {
		lead_result(guard, message);
		note_answer(guard, from);
	} else {
		blx__guard_deliver(guard, message);
	}
}
