/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Configurations that are not committed (baa8f52, 4c96b75, 17298d8, 0eade85).
 *
 * libraft 0.15.0 remembers the committed configuration only by the index of its entry. To roll
 * back, it reads that entry, and crashes on a NULL pointer if the entry was compacted. After a
 * restart it treats the newest configuration in the log as committed, never rolls it back, and
 * continues with members that never joined. Installing a leader's snapshot leaves the old
 * uncommitted index in place. Invariant (dissertation 4.1): the newest configuration in the log
 * is in use; when its entry is truncated, the one before it is in use again.
 *
 * The guard therefore keeps all configurations in the log from the newest committed one on, and
 * restores the right one before libraft would roll back by itself. A snapshot would contain the
 * uncommitted configuration: see blx__guard_snapshot_ok().
 *
 * Configurations that arrive together (libraft 0.22). When a request has several entries, libraft
 * takes a configuration among them for that of the first entry. It then never finds it committed,
 * and the member refuses all membership changes once it leads. If there are two, it also forgets
 * the first, which is committed, and would go back to the one before. Invariant: the same as
 * above. The guard tells libraft the right indexes when the entries are appended.
 *
 * A voter that learns too early of its demotion (in every version; dissertation 4.2.2). libraft
 * sends the entry that demotes a voter to that voter as to all others. If a crash takes the
 * entry from the leader, the demoted member has the longest log and refuses its vote to members
 * that lack the entry. The dissertation lets it stand for election itself; libraft does not.
 * With two voters, nobody is ever elected again; with four, nobody until the leader is back.
 * Invariant: a member that is not a voter by its own log is not needed. The leader therefore
 * sends the entry to the demoted member only after it is committed, when a majority without
 * that member has it. Until then it sends only the entries before it.
 *
 * A learner with the newest log (in every version; found by simulation). Let a leader promote a
 * learner, with the entry in its own log only. The next leader's first entry reaches that learner
 * and no voter, and that leader fails. The first one now has the best log of the voters, but needs
 * the vote of the learner, which has a later term and does not stand. Nobody is elected until the
 * second leader is back. Invariant: the same. A leader therefore sends members without a vote only
 * committed entries until a majority of the voters has an entry of its term.
 */
#include "cluster/raft/conf.h"
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"

#include <blixard/error.h>

static int raft_status(int code)
{
	return code == 0 ? 0 : code == BLX_ENOMEM ? RAFT_NOMEM : RAFT_CORRUPT;
}

bool blx__guard_owns_conf(const struct blx__guard *guard)
{
	return blx__guard_cures(guard, BLX__CURE_CONF) ||
	       blx__guard_cures(guard, BLX__CURE_CONF_MIXED);
}

static int load_history(struct blx__guard *guard, const struct blx__guard_loaded *loaded)
{
	raft_index known = 0;
	size_t i;
	int rv = 0;

	if (loaded->snapshot != NULL) {
		known = loaded->snapshot->configuration_index;
		rv = blx__conf_history_push(
			&guard->history, known, &loaded->snapshot->configuration);
	}
	for (i = 0; i < loaded->n && rv == 0; i++) {
		raft_index index = loaded->start_index + i;

		if (loaded->entries[i].type == RAFT_CHANGE && index > known) {
			rv = blx__conf_history_push_encoded(
				&guard->history, index, &loaded->entries[i].buf);
		}
	}
	return raft_status(rv);
}

int blx__guard_conf_load(struct blx__guard *guard, const struct blx__guard_loaded *loaded)
{
	const struct blx__conf_version *last;
	int rv = load_history(guard, loaded);

	if (rv != 0) {
		return rv;
	}
	last = blx__conf_history_last(&guard->history);
	if (last != NULL && blx__conf_sole_voter(&last->conf, guard->raft->id) &&
		blx__guard_cures(guard, BLX__CURE_SOLE_VOTER)) {
		/* Each run of a sole voter needs a term of its own: see guard_lead.c. */
		rv = guard->inner->set_term(guard->inner, *loaded->term + 1);
		if (rv == 0) {
			rv = guard->inner->set_vote(guard->inner, guard->raft->id);
		}
		if (rv != 0) {
			return rv;
		}
		*loaded->term += 1;
		*loaded->vote = guard->raft->id;
	}
	return 0;
}

/* Tells raft which configurations are committed. */
static void mark_uncommitted(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;
	const struct blx__conf_version *last = blx__conf_history_last(&guard->history);
	const struct blx__conf_version *committed =
		blx__conf_history_at(&guard->history, raft->commit_index);

	raft->configuration_uncommitted_index = 0;
	if (committed != NULL &&
		blx__inner_conf_commit(raft, committed->index, &committed->conf) != 0) {
		blx__guard_fail(guard, RAFT_NOMEM, "keep a configuration");
	}
	if (last != NULL && last->index > raft->commit_index) {
		raft->configuration_uncommitted_index = last->index;
	}
}

/* At this point the commit index is that of the snapshot, or 1 for the founding configuration. */
void blx__guard_conf_start(struct blx__guard *guard)
{
	if (blx__guard_owns_conf(guard)) {
		mark_uncommitted(guard);
	}
}

void blx__guard_conf_append(struct blx__guard *guard, const struct raft_entry *entries, unsigned n)
{
	raft_index index = raft_last_index(guard->raft) - n + 1;
	bool changed = false;
	unsigned i;

	blx__conf_history_commit(&guard->history, guard->raft->commit_index);
	for (i = 0; i < n; i++) {
		int rv = 0;

		if (entries[i].type == RAFT_CHANGE) {
			rv = blx__conf_history_push_encoded(
				&guard->history, index + i, &entries[i].buf);
			changed = true;
		}
		if (rv != 0) {
			blx__guard_fail(guard, raft_status(rv), "keep a configuration");
			return;
		}
	}
	if (changed && blx__guard_cures(guard, BLX__CURE_CONF_MIXED)) {
		mark_uncommitted(guard);
	}
}

void blx__guard_conf_rollback(struct blx__guard *guard, raft_index conflict)
{
	struct raft *raft = guard->raft;
	const struct blx__conf_version *last = blx__conf_history_last(&guard->history);
	struct raft_configuration conf;

	PRE(conflict > raft->commit_index);

	if (last == NULL || last->index < conflict) {
		return;
	}
	blx__conf_history_truncate(&guard->history, conflict);
	last = blx__conf_history_last(&guard->history);
	if (last == NULL || blx__conf_copy(&last->conf, &conf) != 0) {
		blx__guard_fail(guard, last == NULL ? RAFT_CORRUPT : RAFT_NOMEM,
			"go back to an older configuration");
		return;
	}
	if (blx__guard_owns_conf(guard)) {
		raft_configuration_close(&raft->configuration);
		raft->configuration = conf;
		mark_uncommitted(guard);
		POST(raft->configuration_uncommitted_index < conflict); /* dissertation 4.1 */
	} else {
		raft_configuration_close(&conf);
	}
}

/* Returns the index of the first entry that the member must not get yet. 0: it may get all. */
static raft_index first_withheld(const struct blx__guard *guard, raft_id id)
{
	const struct raft *raft = guard->raft;
	const struct raft_configuration *committed;
	uint64_t ignored;
	uint64_t index;

	if (blx__conf_is_voter(&raft->configuration, id)) {
		return 0;
	}
	if (blx__guard_term_of(guard, raft->commit_index) != raft->current_term) {
		return raft->commit_index + 1;
	}
	if (blx__guard_uncommitted_conf(guard, &index) == NULL) {
		return 0;
	}
	committed = blx__guard_committed_conf(guard, &ignored);
	return committed != NULL && blx__conf_is_voter(committed, id) ? index : 0;
}

void blx__guard_conf_withhold(const struct blx__guard *guard, struct raft_message *message)
{
	struct raft_append_entries *args = &message->append_entries;
	raft_index first;

	PRE(message->type == RAFT_IO_APPEND_ENTRIES);

	first = first_withheld(guard, message->server_id);
	if (first == 0 || first > args->prev_log_index + args->n_entries ||
		!blx__guard_cures(guard, BLX__CURE_UNVOTE)) {
		return;
	}
	args->n_entries =
		first > args->prev_log_index ? (unsigned)(first - args->prev_log_index - 1) : 0;
}

int blx__guard_conf_install(
	struct blx__guard *guard, raft_index index, const struct raft_configuration *conf)
{
	blx__conf_history_truncate(&guard->history, 0);
	if (blx__guard_owns_conf(guard)) {
		guard->raft->configuration_uncommitted_index = 0;
	}
	return raft_status(blx__conf_history_push(&guard->history, index, conf));
}

/* A change starts only after the one before it is committed, so at most the last configuration
 * in the log is uncommitted. This says more than the commit index, which a restart forgets. */
const struct raft_configuration *blx__guard_committed_conf(
	const struct blx__guard *guard, uint64_t *ret_index)
{
	const struct blx__conf_history *history = &guard->history;
	const struct blx__conf_version *version =
		blx__conf_history_at(history, guard->raft->commit_index);

	if (history->count >= 2) {
		const struct blx__conf_version *before = &history->versions[history->count - 2];

		version = version == NULL || version->index < before->index ? before : version;
	}
	if (version == NULL) {
		return NULL;
	}
	*ret_index = version->index;
	return &version->conf;
}

const struct raft_configuration *blx__guard_uncommitted_conf(
	const struct blx__guard *guard, uint64_t *ret_index)
{
	const struct blx__conf_version *last = blx__conf_history_last(&guard->history);

	if (last == NULL || last->index <= guard->raft->commit_index) {
		return NULL;
	}
	*ret_index = last->index;
	return &last->conf;
}
