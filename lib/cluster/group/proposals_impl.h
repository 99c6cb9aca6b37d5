/* SPDX-License-Identifier: Apache-2.0 */
/* What proposals.c shares with proposals_fit.c. */
#ifndef BLX_GROUP_PROPOSALS_IMPL_H
#define BLX_GROUP_PROPOSALS_IMPL_H

#include "cluster/group/proposals.h"
#include "cluster/raft/libraft.h"

struct slot {
	struct blx__request *request; /* borrowed; NULL: answered or timed out */
	/* was already in an earlier entry, or sent to another leader */
	bool sent_before;
};

/* An entry in flight. Lives from raft_apply() until its callback. raft calls back right after
 * apply, or when leadership is lost. */
struct batch {
	struct blx__list link;
	struct blx__proposals *proposals;
	struct raft_apply req;
	uint64_t token;
	uint64_t proposed_ns;
	struct blx__effort effort; /* effort to apply it */
	uint64_t extra_ns;         /* see BLX__BATCHES_EXTRA_NS_MAX */
	size_t bytes;              /* of its commands */
	unsigned count;
	struct slot slots[];
};

static inline struct blx__request *request_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__request, link);
}

static inline struct batch *batch_of(struct blx__list *link)
{
	return blx__container_of(link, struct batch, link);
}

/* ---- proposals_fit.c ---- */

/* Returns how many of the queued writes fit in the next entry: at least one, or 0 if the
 * entries in flight must be applied first. *ret_effort is the effort to apply it. */
unsigned blx__proposals_fit(const struct blx__proposals *proposals, struct blx__effort *ret_effort,
	uint64_t *ret_extra_ns);

/* Returns whether another entry may be in flight. */
bool blx__proposals_have_capacity(const struct blx__proposals *proposals);

/* Call this after each new entry. */
void blx__proposals_count_writers(struct blx__proposals *proposals);

#endif
