/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Refuses a demotion or removal after which no majority of the remaining voters could commit.
 * Raft uses a configuration as soon as it is in the log, so the leader could neither commit nor
 * undo such a change, and the cluster would stop until a missing voter returns. Loop thread only.
 */
#ifndef BLX_GROUP_MAJORITY_H
#define BLX_GROUP_MAJORITY_H

#include "store/request/request.h"

#include <stdbool.h>

struct blx__group;

/* Returns whether the request may proceed. Otherwise it has failed, or waits for the voters to
 * answer. Other operations and forced changes always proceed. Leader only. */
bool blx__majority_admits(struct blx__group *group, struct blx__request *request);

#endif
