/* SPDX-License-Identifier: Apache-2.0 */
/*
 * struct raft of libraft 0.22 (cowsql/raft).
 *
 * struct raft_progress is opaque there, and only its match_index has a function that returns it.
 * This file therefore repeats its layout, which is the same in all of 0.22. meson refuses other
 * versions, and blx__inner_match() compares the layout with what that function returns.
 */
#include "cluster/raft/inner.h"

#include "cluster/raft/conf.h"
#include "core/base/assert.h"

#include <limits.h>
#include <stddef.h>

/* From libraft's progress.h, which is not installed. */
struct progress {
	unsigned short state;
	unsigned short catch_up;
	unsigned short features;
	unsigned short capacity;
	raft_index next_index;
	raft_index match_index;
	raft_time last_send;
	raft_time last_recv;
	struct {
		raft_index index;
		raft_time last_send;
	} snapshot;
};

/* From libraft's log.h, which is not installed either. */
struct entry_ref {
	raft_term term;
	raft_index index;
	unsigned short count;
	struct entry_ref *next;
};

struct log {
	struct raft_entry *entries;
	size_t size;
	size_t front;
	size_t back;
	raft_index offset;
	struct entry_ref *refs;
	size_t refs_size;
};

#define PROGRESS_PROBE    0
#define PROGRESS_SNAPSHOT 2

/* The type of a struct raft_transfer among completed requests. */
#define TRANSFER (RAFT_CHANGE + 1)

/* The version of messages since which an answer says whether it is for a pre-vote. */
#define PRE_VOTE_VERSION 2

void blx__inner_init(struct raft *raft)
{
	/* raft refuses entries while its raft_io reports too little space. The log decides that
	 * itself (wal/wal.h), and reports none. */
	raft_set_capacity_threshold(raft, 0);
	/* A limit of entries that are on their way would only slow a leader down: proposals are
	 * limited (group/proposals.c), and long messages are cut in pieces (group/io/io.c). */
	raft_set_max_inflight_entries(raft, UINT_MAX);
	raft->state = RAFT_UNAVAILABLE;
}

void blx__inner_loaded(struct raft *raft)
{
	raft->state = RAFT_FOLLOWER;
}

/* raft_close() has already freed what belongs to the old state. */
void blx__inner_closed(struct raft *raft)
{
	raft->state = RAFT_UNAVAILABLE;
}

/* ---- completed requests ---------------------------------------------------------- */

/* Removes the first request. Queues are rings of pairs: the next element and the one before. */
static void *requests_pop(struct raft *raft)
{
	void **ring = raft->legacy.requests;
	void **first = ring[0];
	void **next;

	if (first == ring || first == NULL) {
		return NULL;
	}
	next = first[0];
	ring[0] = next;
	next[1] = ring;
	return first;
}

/* All requests begin with the same fields. */
static void *request_of(void *link)
{
	return (char *)link - offsetof(struct raft_apply, queue);
}

static void request_complete(void *request)
{
	struct raft_apply *apply = request;
	struct raft_barrier *barrier = request;
	struct raft_change *change = request;
	struct raft_transfer *transfer = request;

	switch (apply->type) {
	case RAFT_COMMAND:
		apply->cb(apply, apply->status, apply->result);
		break;
	case RAFT_BARRIER:
		barrier->cb(barrier, barrier->status);
		break;
	case RAFT_CHANGE:
		change->cb(change, change->status);
		break;
	case TRANSFER:
		transfer->cb(transfer);
		break;
	default:
		IMPOSSIBLE("libraft completes a kind of request that it does not have");
	}
}

void blx__inner_complete(struct raft *raft)
{
	void *link;

	while ((link = requests_pop(raft)) != NULL) {
		request_complete(request_of(link));
	}
}

/* ---- the log --------------------------------------------------------------------- */

raft_term blx__inner_term_of(const struct raft *raft, raft_index index)
{
	const struct raft_trail *trail = &raft->trail;
	unsigned i;

	if (index == 0) {
		return 0;
	}
	if (index == trail->snapshot.index) {
		return trail->snapshot.term;
	}
	/* A record holds a term and the index of its last entry. */
	for (i = trail->front; index > trail->offset && i != trail->back;
		i = (i + 1) % trail->size) {
		if (index <= trail->records[i].index) {
			return trail->records[i].term;
		}
	}
	return 0;
}

void blx__inner_log(const struct raft *raft, struct blx__inner_log *ret_log)
{
	const struct log *log = (const void *)raft->legacy.log;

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
	const struct log *log = (const void *)raft->legacy.log;
	const struct entry_ref *ref = &log->refs[(index - 1) % log->refs_size];

	INVARIANT(ref->index == index && ref->count > 0); /* or the layout is another one */
	return ref->count > 1 || ref->next != NULL;
}

raft_index blx__inner_snapshot_index(const struct raft *raft)
{
	return raft->trail.snapshot.index;
}

void blx__inner_snapshot_term_set(struct raft *raft, raft_term term)
{
	raft->trail.snapshot.term = term;
}

/* ---- configurations -------------------------------------------------------------- */

raft_index blx__inner_conf_index(const struct raft *raft)
{
	return raft->configuration_committed_index;
}

int blx__inner_conf_commit(
	struct raft *raft, raft_index index, const struct raft_configuration *conf)
{
	struct raft_configuration copy;

	if (raft->configuration_committed_index == index) {
		return 0;
	}
	if (blx__conf_copy(conf, &copy) != 0) {
		return RAFT_NOMEM;
	}
	raft_configuration_close(&raft->configuration_committed);
	raft->configuration_committed = copy;
	raft->configuration_committed_index = index;
	return 0;
}

struct raft_change *blx__inner_change(const struct raft *raft)
{
	return raft->legacy.change;
}

void blx__inner_change_forget(struct raft *raft)
{
	raft->legacy.change = NULL;
}

/* ---- what a leader knows of the i-th server -------------------------------------- */

static struct progress *progress_of(const struct raft *raft, unsigned i)
{
	PRE(raft->state == RAFT_LEADER);
	PRE(i < raft->configuration.n);

	return (struct progress *)raft->leader_state.progress + i;
}

raft_index blx__inner_match(const struct raft *raft, unsigned i)
{
	raft_index match = 0;
	int rv = raft_match_index(raft, raft->configuration.servers[i].id, &match);

	INVARIANT(rv == 0);
	INVARIANT(match == progress_of(raft, i)->match_index); /* or the layout is another one */
	return match;
}

void blx__inner_match_set(struct raft *raft, unsigned i, raft_index match)
{
	progress_of(raft, i)->match_index = match;
}

bool blx__inner_probes(const struct raft *raft, unsigned i)
{
	return progress_of(raft, i)->state == PROGRESS_PROBE;
}

raft_index blx__inner_offered(const struct raft *raft, unsigned i)
{
	const struct progress *progress = progress_of(raft, i);

	return progress->state == PROGRESS_SNAPSHOT ? progress->snapshot.index : 0;
}

/* Does the same as libraft's progressToSnapshot() and progressAbortSnapshot(). */
void blx__inner_offer_set(struct raft *raft, unsigned i, raft_index index)
{
	struct progress *progress = progress_of(raft, i);

	progress->next_index = (index != 0 ? index : progress->match_index) + 1;
	progress->snapshot.index = index;
	progress->state = index != 0 ? PROGRESS_SNAPSHOT : PROGRESS_PROBE;
}

/* ---- snapshots ------------------------------------------------------------------- */

void *blx__inner_install_rest(const struct raft_snapshot *snapshot)
{
	(void)snapshot;
	return NULL;
}

/* The request is at the start of its data, which nothing else refers to. The leader offers the
 * snapshot again after its timeout. */
void blx__inner_get_fail(struct raft_io_snapshot_get *req, int status)
{
	PRE(status != 0);

	raft_free(req->data);
}

int blx__inner_get_refuse(struct raft_io_snapshot_get *req, int status)
{
	blx__inner_get_fail(req, status);
	return 0;
}

/* ---- messages -------------------------------------------------------------------- */

bool blx__inner_copies_entries(void)
{
	return false;
}

int blx__inner_pre_vote(const struct raft_request_vote_result *result)
{
	if (result->version < PRE_VOTE_VERSION) {
		return BLX__PRE_VOTE_UNKNOWN;
	}
	return result->pre_vote ? BLX__PRE_VOTE_YES : BLX__PRE_VOTE_NO;
}

void blx__inner_pre_vote_set(struct raft_request_vote_result *result, int pre_vote)
{
	result->version = pre_vote == BLX__PRE_VOTE_UNKNOWN ? 0 : PRE_VOTE_VERSION;
	result->pre_vote = pre_vote == BLX__PRE_VOTE_YES;
}
