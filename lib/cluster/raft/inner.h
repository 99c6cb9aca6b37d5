/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of struct raft that differ between the versions of libraft. Each version has its own
 * file, inner_015.c and inner_022.c, and meson links one of them. For raft/ only.
 *
 * Servers are named by their place in raft->configuration. What a leader knows of them exists
 * only while raft->state is RAFT_LEADER.
 */
#ifndef BLX_RAFT_INNER_H
#define BLX_RAFT_INNER_H

#include "cluster/raft/libraft.h"

/* Call this after raft_init(). Removes limits that only make sense with libraft's own raft_io. */
void blx__inner_init(struct raft *raft);

/* raft->state is RAFT_UNAVAILABLE until raft has loaded its state, and after it was closed. 0.15
 * does that itself. */
void blx__inner_loaded(struct raft *raft);
void blx__inner_closed(struct raft *raft);

/* libraft 0.22 only records which requests have completed. Calls their callbacks, which 0.15
 * does itself. Call this after each call into raft, never inside one. */
void blx__inner_complete(struct raft *raft);

/* ---- the log ---- */

/* Returns the term of the entry, or 0 if the entry is neither in the log nor the last one of
 * the snapshot. */
raft_term blx__inner_term_of(const struct raft *raft, raft_index index);

/* The entries in memory: a ring of size slots, with count entries from slot front on. */
struct blx__inner_log {
	struct raft_entry *entries; /* borrowed until raft is called again */
	size_t size;
	size_t front;
	size_t count;
	raft_index first; /* of the entry at front, or of the next one if there is none */
};
void blx__inner_log(const struct raft *raft, struct blx__inner_log *ret_log);

/* Returns whether a write or a message refers to the data of this entry, which is in the log. */
bool blx__inner_is_lent(const struct raft *raft, raft_index index);

/* The last entry in the snapshot. 0: there is no snapshot. */
raft_index blx__inner_snapshot_index(const struct raft *raft);
void blx__inner_snapshot_term_set(struct raft *raft, raft_term term);

/* ---- configurations ---- */

/* Returns the index of the committed configuration. */
raft_index blx__inner_conf_index(const struct raft *raft);

/* Tells raft which configuration is committed. Returns 0 or RAFT_NOMEM. */
int blx__inner_conf_commit(
	struct raft *raft, raft_index index, const struct raft_configuration *conf);

/* The membership change in progress. NULL: none is. */
struct raft_change *blx__inner_change(const struct raft *raft);

/* Forgets the change, whose callback then never fires. */
void blx__inner_change_forget(struct raft *raft);

/* ---- what a leader knows of the i-th server ---- */

/* Returns the index up to which the logs are known to match. */
raft_index blx__inner_match(const struct raft *raft, unsigned i);
void blx__inner_match_set(struct raft *raft, unsigned i, raft_index match);

/* True while raft looks for the place where the logs match. */
bool blx__inner_probes(const struct raft *raft, unsigned i);

/* Returns the index of the snapshot that was offered to it. 0: no offer waits for an answer. */
raft_index blx__inner_offered(const struct raft *raft, unsigned i);

/* Changes the offer. 0 withdraws it, so that the next heartbeat checks what the server needs. */
void blx__inner_offer_set(struct raft *raft, unsigned i, raft_index index);

/* ---- snapshots ---- */

/* Returns memory of a leader's snapshot that raft does not free when its install is canceled. It
 * may be freed after the callback. */
void *blx__inner_install_rest(const struct raft_snapshot *snapshot);

/* Ends a request to read a snapshot: by its callback, or inside raft's call, which then returns the
 * result. 0.22 must not learn of a failure, because it frees a configuration that it has not got,
 * and drops all that it was about to do. */
void blx__inner_get_fail(struct raft_io_snapshot_get *req, int status);
int blx__inner_get_refuse(struct raft_io_snapshot_get *req, int status);

/* ---- messages ---- */

/* Returns whether raft copies the entries of an AppendEntries before its callback returns. It then
 * frees only their array and their batch, so their data may be anywhere. */
bool blx__inner_copies_entries(void);

/* Whether the answer is for a pre-vote, as the numbers of the wire (raft/wire.c). */
enum { BLX__PRE_VOTE_UNKNOWN, BLX__PRE_VOTE_YES, BLX__PRE_VOTE_NO };
int blx__inner_pre_vote(const struct raft_request_vote_result *result);
void blx__inner_pre_vote_set(struct raft_request_vote_result *result, int pre_vote);

#endif
