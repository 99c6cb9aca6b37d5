/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libraft states its invariants as assertions, but the distribution compiles them out, so a
 * violation would reach the disk and other members. The guard checks the important ones where
 * it sees libraft act. A violation ends this member, not the host program.
 *
 *  1. Terms, the commit index and the applied index never decrease.
 *  2. Only entries in the log are committed, and only committed entries are applied. libraft
 *     0.15 also commits only entries on its own disk.
 *  3. Entries are appended without gaps. Their terms never decrease and never exceed raft's own
 *     term.
 *  4. Committed entries are never truncated.
 *  5. Every entry has a known type and a length that is a multiple of 8 bytes (cd3bd28: libraft
 *     misreads others from the network and the disk).
 *  6. raft never becomes unavailable by itself. It does so only after errors that must not
 *     happen.
 */
#include "cluster/raft/conf.h"
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"

#define ALIGNMENT 8

static bool conf_valid(const struct raft_buffer *buf)
{
	struct raft_configuration conf;

	if (blx__conf_decode(buf->base, buf->len, &conf) != 0) {
		return false;
	}
	raft_configuration_close(&conf);
	return true;
}

static bool entry_valid(const struct raft_entry *entry)
{
	if (entry->type != RAFT_COMMAND && entry->type != RAFT_BARRIER &&
		entry->type != RAFT_CHANGE) {
		return false;
	}
	if (entry->term == 0 || entry->buf.len == 0 || entry->buf.len % ALIGNMENT != 0) {
		return false;
	}
	return entry->type != RAFT_CHANGE || conf_valid(&entry->buf);
}

bool blx__guard_check_entries(const struct raft_entry *entries, size_t n, raft_term term_max)
{
	raft_term term = 0;
	size_t i;

	for (i = 0; i < n; i++) {
		if (!entry_valid(&entries[i]) || entries[i].term < term ||
			entries[i].term > term_max) {
			return false;
		}
		term = entries[i].term;
	}
	return true;
}

int blx__guard_check_loaded(const struct blx__guard_loaded *loaded)
{
	const struct raft_snapshot *snapshot = loaded->snapshot;

	if (!blx__guard_check_entries(loaded->entries, loaded->n, *loaded->term)) {
		return RAFT_CORRUPT;
	}
	if (snapshot == NULL) {
		/* A log without a snapshot is empty or starts with the founding configuration. */
		return loaded->start_index != 1 ||
				       (loaded->n > 0 && loaded->entries[0].type != RAFT_CHANGE)
			       ? RAFT_CORRUPT
			       : 0;
	}
	if (snapshot->index == 0 || snapshot->term == 0 || snapshot->term > *loaded->term ||
		snapshot->configuration_index == 0 ||
		snapshot->configuration_index > snapshot->index || loaded->start_index == 0 ||
		loaded->start_index > snapshot->index + 1 ||
		loaded->start_index + loaded->n < snapshot->index + 1) {
		return RAFT_CORRUPT;
	}
	return 0;
}

void blx__guard_check_append(struct blx__guard *guard, const struct raft_entry *entries, unsigned n)
{
	raft_index first = raft_last_index(guard->raft) - n + 1;
	unsigned i;

	PRE(n > 0);

	if (blx__guard_cures(guard, BLX__CURE_CHECK)) {
		if (first != guard->next_index || entries[0].term < guard->last_term ||
			!blx__guard_check_entries(entries, n, guard->raft->current_term)) {
			blx__guard_fail(guard, RAFT_INVALID, "entries out of order or malformed");
			return;
		}
		if (guard->installing) {
			blx__guard_fail(guard, RAFT_INVALID, "entries amid an install");
			return;
		}
	}
	for (i = 0; i < n; i++) {
		guard->last_term = entries[i].term;
	}
	guard->next_index = first + n;
}

void blx__guard_check_truncate(struct blx__guard *guard, raft_index index)
{
	if (blx__guard_cures(guard, BLX__CURE_CHECK) &&
		(index <= guard->seen_commit || index > guard->next_index ||
			guard->raft->state != RAFT_FOLLOWER)) {
		blx__guard_fail(guard, RAFT_INVALID, "a truncation of what is committed");
		return;
	}
	guard->next_index = index;
	/* raft truncates its own log after this call, so the entry before index is still there. */
	guard->last_term = index > 1 ? blx__guard_term_of(guard, index - 1) : 0;
}

void blx__guard_know_commit(struct blx__guard *guard, uint64_t index)
{
	guard->known_commit = index;
}

bool blx__guard_is_committed(const struct blx__guard *guard, raft_index index)
{
	return index <= guard->raft->commit_index || index <= guard->known_commit;
}

void blx__guard_diverge(struct blx__guard *guard, const char *what)
{
	guard->has_diverged = guard->has_diverged || !guard->failed;
	blx__guard_fail(guard, RAFT_CORRUPT, what);
}

bool blx__guard_has_diverged(const struct blx__guard *guard)
{
	return guard->has_diverged;
}

static bool went_back(const struct blx__guard *guard)
{
	const struct raft *raft = guard->raft;

	return raft->current_term < guard->seen_term || raft->commit_index < guard->seen_commit ||
	       raft->last_applied < guard->seen_applied;
}

void blx__guard_check_state(struct blx__guard *guard)
{
	const struct raft *raft = guard->raft;

	if (!guard->started || guard->failed || guard->stopping || guard->closed ||
		!blx__guard_cures(guard, BLX__CURE_CHECK)) {
		return;
	}
	if (raft->state == RAFT_UNAVAILABLE) {
		blx__guard_fail(guard, RAFT_SHUTDOWN, "raft gave up");
	} else if (went_back(guard)) {
		blx__guard_fail(guard, RAFT_INVALID, "a term or an index went back");
	} else if (raft->last_applied > raft->commit_index ||
		   (raft->commit_index > raft_last_index(guard->raft) && !guard->installing)) {
		blx__guard_fail(guard, RAFT_INVALID, "committed entries are not in the log");
	}
	guard->seen_term = raft->current_term;
	guard->seen_commit = raft->commit_index;
	guard->seen_applied = raft->last_applied;
}
