/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets one pass claim a node's capacity several times: for services, colocations and migrations.
 * A claim commits only if the node has got exactly what the model showed for it. Pure.
 *
 * Every claim writes the node's key in BLX__CAPACITY_DIR. The first claim of a chain requires the
 * revision that the model has read, and writes a mark. Each further claim requires the mark of the
 * claim before. A mark names that revision and all claims so far, because the chain of an earlier
 * pass or leader may still be in flight.
 *
 * Transactions over groups do not commit in the order of their start. So a further claim for a
 * sharded service joins the transaction of the first one.
 */
#ifndef BLX_PLAN_CHAIN_H
#define BLX_PLAN_CHAIN_H

#include "workload/leader/decide/hand.h"

/* Adds the claim of blx__hand_occupy() to a step that is complete otherwise, and is about to become
 * the next move. False: it needs no move, because it has joined an earlier one or waits for the
 * next pass. */
bool blx__chain_extend(struct blx__hand *hand, struct blx__moves *moves);

#endif
