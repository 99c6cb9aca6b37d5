/* SPDX-License-Identifier: Apache-2.0 */
/* struct raft of libraft 0.15. */
#include "cluster/raft/inner.h"

#include "core/base/assert.h"

/* From libraft's progress.h, which is not installed. */
#define PROGRESS_PROBE    0
#define PROGRESS_SNAPSHOT 2

_Static_assert(
	(int)BLX__PRE_VOTE_YES == raft_tribool_true && (int)BLX__PRE_VOTE_NO == raft_tribool_false,
	"converted by their values");

void blx__inner_init(struct raft *raft)
{
	(void)raft;
}

void blx__inner_loaded(struct raft *raft)
{
	(void)raft;
}

void blx__inner_closed(struct raft *raft)
{
	(void)raft;
}

void blx__inner_complete(struct raft *raft)
{
	(void)raft;
}

/* ---- the log --------------------------------------------------------------------- */

raft_term blx__inner_term_of(const struct raft *raft, raft_index index)
{
	const struct raft_log *log = &raft->log;
	size_t n = log->front <= log->back ? log->back - log->front
					   : log->size - log->front + log->back;

	if (index == 0 || index > log->offset + n) {
		return 0;
	}
	if (index == log->snapshot.last_index) {
		return log->snapshot.last_term;
	}
	if (index <= log->offset) {
		return 0;
	}
	return log->entries[(log->front + (size_t)(index - 1 - log->offset)) % log->size].term;
}

void blx__inner_log(const struct raft *raft, struct blx__inner_log *ret_log)
{
	const struct raft_log *log = &raft->log;

	*ret_log = (struct blx__inner_log){.entries = log->entries,
		.size = log->size,
		.front = log->front,
		.count = log->front <= log->back ? log->back - log->front
						 : log->size - log->front + log->back,
		.first = log->offset + 1};
}

/* The log itself has one reference. A second counter is for an entry of another term. */
bool blx__inner_is_lent(const struct raft *raft, raft_index index)
{
	const struct raft_log *log = &raft->log;
	const struct raft_entry_ref *ref = &log->refs[(index - 1) % log->refs_size];

	INVARIANT(ref->index == index && ref->count > 0); /* or the layout is another one */
	return ref->count > 1 || ref->next != NULL;
}

raft_index blx__inner_snapshot_index(const struct raft *raft)
{
	return raft->log.snapshot.last_index;
}

void blx__inner_snapshot_term_set(struct raft *raft, raft_term term)
{
	raft->log.snapshot.last_term = term;
}

/* ---- configurations -------------------------------------------------------------- */

raft_index blx__inner_conf_index(const struct raft *raft)
{
	return raft->configuration_index;
}

int blx__inner_conf_commit(
	struct raft *raft, raft_index index, const struct raft_configuration *conf)
{
	(void)conf;
	raft->configuration_index = index;
	return 0;
}

struct raft_change *blx__inner_change(const struct raft *raft)
{
	return raft->leader_state.change;
}

void blx__inner_change_forget(struct raft *raft)
{
	raft->leader_state.change = NULL;
}

/* ---- what a leader knows of the i-th server -------------------------------------- */

raft_index blx__inner_match(const struct raft *raft, unsigned i)
{
	return raft->leader_state.progress[i].match_index;
}

void blx__inner_match_set(struct raft *raft, unsigned i, raft_index match)
{
	raft->leader_state.progress[i].match_index = match;
}

bool blx__inner_probes(const struct raft *raft, unsigned i)
{
	return raft->leader_state.progress[i].state == PROGRESS_PROBE;
}

raft_index blx__inner_offered(const struct raft *raft, unsigned i)
{
	return raft->leader_state.progress[i].snapshot_index;
}

/* Does the same as libraft's progressToSnapshot() and progressAbortSnapshot(). */
void blx__inner_offer_set(struct raft *raft, unsigned i, raft_index index)
{
	raft->leader_state.progress[i].snapshot_index = index;
	raft->leader_state.progress[i].state = index != 0 ? PROGRESS_SNAPSHOT : PROGRESS_PROBE;
}

/* ---- snapshots ------------------------------------------------------------------- */

void *blx__inner_install_rest(const struct raft_snapshot *snapshot)
{
	return snapshot->bufs;
}

void blx__inner_get_fail(struct raft_io_snapshot_get *req, int status)
{
	req->cb(req, NULL, status);
}

int blx__inner_get_refuse(struct raft_io_snapshot_get *req, int status)
{
	(void)req;
	return status;
}

/* ---- messages -------------------------------------------------------------------- */

bool blx__inner_copies_entries(void)
{
	return true; /* replicationAppend() */
}

int blx__inner_pre_vote(const struct raft_request_vote_result *result)
{
	return (int)result->pre_vote;
}

void blx__inner_pre_vote_set(struct raft_request_vote_result *result, int pre_vote)
{
	result->pre_vote = (raft_tribool)pre_vote;
}
