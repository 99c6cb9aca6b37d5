/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets one pass place several services on a node, each by a transaction of its own.
 *
 * Every claim of a node's capacity writes the node's key in BLX__CAPACITY_DIR. The first claim of a
 * chain requires the revision that the model has read, and writes a mark. Each further claim
 * requires the mark of the claim before. So a claim commits only if the node has got exactly the
 * services that the model showed for it. A mark names that revision and all claims so far, because
 * the chain of an earlier pass or leader may still be in flight. Pure.
 */
#ifndef BLX_PLAN_CHAIN_H
#define BLX_PLAN_CHAIN_H

#include "workload/leader/decide/hand.h"

struct blx__chain {
	const struct blx__scene_node *node; /* borrowed */
	uint32_t length;
	uint32_t sum; /* of the names and revisions of its services */
};

/* The chains of one pass. Set count to 0. */
struct blx__chains {
	size_t count;
	struct blx__chain list[BLX__MOVES_MAX];
};

/* Returns whether this pass may place a service on the node. */
bool blx__chains_allow(struct blx__chains *chains, struct blx__scene *scene, const char *node);

/* Like blx__hand_occupy(), for a service that the caller has added to the model. */
void blx__chains_occupy(struct blx__chains *chains, struct blx__hand *hand, const char *node);

#endif
