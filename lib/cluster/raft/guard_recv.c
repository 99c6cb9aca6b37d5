/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Receives messages, above all the AppendEntries of a leader.
 *
 * Requests from below the compacted index (in every version). A follower refuses a request
 * whose prev_log_index it has compacted, although that entry is committed and therefore the
 * same everywhere. It is then stuck for ever. With prev_log_index 0 it appends at the wrong
 * place. Invariant (leader completeness, Raft 5.4.3): the leader's log has everything up to the
 * local commit index. The guard therefore cuts a request that begins below the commit index so
 * that it begins there.
 *
 * Commits beyond the request (cowsql 000eacf2). A follower commits up to min(leader_commit, its
 * last stored index), but its entries beyond the request were never compared with the leader's
 * log. Invariant (Raft figure 2, AppendEntries 5): a follower commits at most up to the last
 * entry that the request covers.
 *
 * Commits taken back (libraft 0.22). A follower that learns of new commits sets its commit index to
 * the last entry that the request covers, even if it was higher. Invariant (Raft figure 2): the
 * commit index never decreases. The guard makes the request not mention commits beyond its own
 * entries, which both versions then handle correctly. libraft 0.15 would lower the index to the
 * last stored entry, so a former leader whose disk is behind (guard_015.c) hears of no new commits.
 *
 * A resent entry (8be539d, 8664f007). libraft counts references to entries by (index, term). If
 * an entry is truncated while its old copy is being written or sent, and a third leader sends
 * it again, libraft takes both copies for one. It frees memory in use, and takes the end of the
 * old write for that of the new one. Invariant: entries in use are not truncated. The guard
 * drops the request, and the leader sends it again.
 *
 * Entries without room. A follower whose disk is full would accept entries that it can never
 * write. They would block all later disk work, including the snapshot that would free space.
 * Invariant: raft gets only entries for which the log has room. The guard cuts the request
 * there, if necessary down to a heartbeat. The leader sees a follower that lags.
 *
 * A message that no correct leader sends ends the member, and malformed entries are dropped,
 * because libraft reads a configuration beyond its end. A leader that accepts a message of
 * another leader of its own term would overwrite its state with that of a follower.
 */
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"

#include <string.h>

#define DIFFERS "the leader's log differs from what is committed here"

/* Drops the first count entries. All entries share one batch. */
static void drop_entries(struct raft_append_entries *args, raft_index count)
{
	PRE(count > 0);

	if (count < args->n_entries) {
		args->n_entries -= (unsigned)count;
		memmove(args->entries, args->entries + count,
			args->n_entries * sizeof *args->entries);
		return;
	}
	if (args->n_entries > 0) {
		raft_free(args->entries[0].batch);
	}
	raft_free(args->entries);
	args->entries = NULL;
	args->n_entries = 0;
}

static void trim(struct blx__guard *guard, struct raft_append_entries *args)
{
	raft_index commit = guard->raft->commit_index;
	raft_term term = blx__guard_term_of(guard, commit);

	if (guard->installing || term == 0 || args->prev_log_index >= commit ||
		!blx__guard_cures(guard, BLX__CURE_TRIM)) {
		return;
	}
	drop_entries(args, commit - args->prev_log_index);
	args->prev_log_index = commit;
	args->prev_log_term = term;
}

/* Returns how many entries, from the first on, the log has room for. Entries that are already
 * in the log need none. */
static unsigned admitted(struct blx__guard *guard, const struct raft_append_entries *args)
{
	bool commands = false;
	bool frees = true;
	size_t bytes = 0;
	unsigned news = 0;
	unsigned i;

	for (i = 0; i < args->n_entries; i++) {
		const struct raft_entry *entry = &args->entries[i];

		if (blx__guard_term_of(guard, args->prev_log_index + 1 + i) == entry->term) {
			continue;
		}
		if (entry->type == RAFT_COMMAND) {
			commands = true;
			frees = frees && guard->opts.frees != NULL &&
				guard->opts.frees(entry->buf.base, entry->buf.len);
		}
		bytes += entry->buf.len;
		news++;
		if (!guard->opts.admit(guard->opts.data, news, bytes, commands, frees)) {
			break;
		}
	}
	return i;
}

static bool all_admitted(struct blx__guard *guard, const struct raft_append_entries *args)
{
	size_t bytes = 0;
	unsigned i;

	for (i = 0; i < args->n_entries; i++) {
		bytes += args->entries[i].buf.len;
	}
	return args->n_entries == 0 ||
	       guard->opts.admit(guard->opts.data, args->n_entries, bytes, true, false);
}

static void withhold(struct blx__guard *guard, struct raft_append_entries *args)
{
	unsigned n;

	if (guard->opts.admit == NULL || all_admitted(guard, args)) {
		return;
	}
	n = admitted(guard, args);
	INVARIANT(n <= args->n_entries);
	if (n == 0) {
		drop_entries(args, args->n_entries);
	}
	args->n_entries = n;
}

static void limit_commit(struct blx__guard *guard, struct raft_append_entries *args)
{
	const struct raft *raft = guard->raft;
	raft_index covered = args->prev_log_index + args->n_entries;

	if (args->leader_commit > covered &&
		(blx__guard_cures(guard, BLX__CURE_COMMIT_LIMIT) ||
			blx__guard_cures(guard, BLX__CURE_COMMIT_BACK))) {
		args->leader_commit = covered;
	}
	if (raft->last_stored < raft->commit_index && args->leader_commit > raft->commit_index &&
		!guard->installing && blx__guard_cures(guard, BLX__CURE_OWN_DISK)) {
		args->leader_commit = raft->commit_index;
	}
}

/* Terms never decrease along a log, so the snapshot bounds those of the entries in it. */
static bool differs_at(const struct blx__guard *guard, raft_index index, raft_term term)
{
	raft_index snapshot = blx__inner_snapshot_index(guard->raft);
	raft_term own = blx__guard_term_of(guard, index);

	if (own == 0 && index < snapshot) {
		own = blx__guard_term_of(guard, snapshot);
		return own != 0 && term > own;
	}
	return own != 0 && term != own;
}

/* A leader has all that is committed, unless it was elected with a disk that went back. Call this
 * before trim(), which would hide the difference. libraft 0.22 would free the entries twice. */
static bool denies_committed(const struct blx__guard *guard, const struct raft_append_entries *args)
{
	raft_index prev = args->prev_log_index;
	unsigned i;

	for (i = 0; i <= args->n_entries && blx__guard_is_committed(guard, prev + i); i++) {
		raft_term term = i == 0 ? args->prev_log_term : args->entries[i - 1].term;

		if (prev + i != 0 && differs_at(guard, prev + i, term)) {
			return true;
		}
	}
	return false;
}

static bool fits(const struct blx__guard *guard, const struct raft_append_entries *args)
{
	if (guard->installing && args->n_entries > 0) {
		return false; /* raft ignores it during an install */
	}
	return args->prev_log_index == 0 ||
	       blx__guard_term_of(guard, args->prev_log_index) == args->prev_log_term;
}

/* Returns the first index at which the local log has a different entry, or 0. */
static raft_index conflict_of(
	const struct blx__guard *guard, const struct raft_append_entries *args)
{
	unsigned i;

	for (i = 0; i < args->n_entries; i++) {
		raft_index index = args->prev_log_index + 1 + i;
		raft_term term = blx__guard_term_of(guard, index);

		if (term == 0) {
			return 0;
		}
		if (term != args->entries[i].term) {
			return index;
		}
	}
	return 0;
}

static bool in_use(const struct blx__guard *guard)
{
	return (guard->appends > 0 || guard->entry_sends > 0) &&
	       blx__guard_cures(guard, BLX__CURE_REWRITE);
}

/* Prepares for raft to truncate its log from conflict on. False: the request must be dropped. */
static bool conflict_prepare(struct blx__guard *guard, raft_index conflict)
{
	PRE(!blx__guard_is_committed(guard, conflict)); /* denies_committed() has compared these */

	if (in_use(guard)) {
		return false;
	}
	blx__guard_conf_rollback(guard, conflict);
	return !guard->failed;
}

/* Two leaders in one term mean that another member is faulty. False: the message was dropped. */
static bool check_sender(struct blx__guard *guard, struct raft_message *message, raft_term term)
{
	if (guard->raft->state != RAFT_LEADER || term != guard->raft->current_term ||
		!blx__guard_cures(guard, BLX__CURE_CHECK)) {
		return true;
	}
	blx__guard_fail(guard, RAFT_INVALID, "another member leads in the same term");
	blx__guard_drop(guard, message);
	return false;
}

static void recv_append_entries(struct blx__guard *guard, struct raft_message *message)
{
	struct raft_append_entries *args = &message->append_entries;
	raft_index conflict;

	if (args->term < guard->raft->current_term) {
		blx__guard_refuse(guard, message);
		return;
	}
	if (blx__guard_cures(guard, BLX__CURE_CHECK) &&
		!blx__guard_check_entries(args->entries, args->n_entries, args->term)) {
		blx__log(BLX__LOG_WARN, "guard",
			"member %llu: entries of member %llu are malformed", guard->raft->id,
			message->server_id);
		blx__guard_drop(guard, message);
		return;
	}
	if (denies_committed(guard, args)) {
		blx__guard_diverge(guard, DIFFERS);
		blx__guard_drop(guard, message);
		return;
	}
	trim(guard, args);
	withhold(guard, args);
	limit_commit(guard, args);
	if (fits(guard, args)) {
		conflict = conflict_of(guard, args);
		if (conflict != 0 && !conflict_prepare(guard, conflict)) {
			blx__guard_drop(guard, message);
			return;
		}
		blx__guard_ack_note(guard, args->term, args->prev_log_index + args->n_entries);
	}
	blx__guard_deliver(guard, message);
}

void blx__guard_recv(struct blx__guard *guard, struct raft_message *message)
{
	PRE(!guard->failed); /* a failed member learns nothing more */
	PRE(!guard->stopping);
	PRE(!guard->closed);

	if (message->server_id == 0) {
		blx__guard_drop(guard, message);
		return;
	}
	switch (message->type) {
	case RAFT_IO_APPEND_ENTRIES:
		if (check_sender(guard, message, message->append_entries.term)) {
			blx__guard_turn_hear(
				guard, message->server_id, message->append_entries.term);
			recv_append_entries(guard, message);
		}
		break;
	case RAFT_IO_APPEND_ENTRIES_RESULT:
		blx__guard_lead_result(guard, message);
		break;
	case RAFT_IO_REQUEST_VOTE:
		blx__guard_vote_request(guard, message);
		break;
	case RAFT_IO_REQUEST_VOTE_RESULT:
		/* libraft 0.15 ignores late votes. 0.22 first compares terms, and for that reads a
		 * field that only candidates have. */
		if (guard->raft->state == RAFT_CANDIDATE) {
			blx__guard_deliver(guard, message);
		}
		break;
	case RAFT_IO_INSTALL_SNAPSHOT:
		if (check_sender(guard, message, message->install_snapshot.term)) {
			blx__guard_turn_hear(
				guard, message->server_id, message->install_snapshot.term);
			blx__guard_install_recv(guard, message);
		}
		break;
	case RAFT_IO_TIMEOUT_NOW:
		blx__guard_vote_timeout_now(guard, message);
		break;
	default:
		blx__guard_deliver(guard, message);
		break;
	}
}
