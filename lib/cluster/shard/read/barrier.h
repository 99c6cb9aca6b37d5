/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A barrier in a cluster with shards. It ends when local reads at this member are as current as it
 * asks, in each group that matters. Loop thread only.
 *
 * A revision does not name its group. A barrier that asks only for one is about the groups that its
 * connection has written to, so another group without a quorum does not delay it.
 */
#ifndef BLX_SHARD_BARRIER_H
#define BLX_SHARD_BARRIER_H

#include "cluster/shard/shards.h"

/* Returns whether a barrier waits for the locks of transactions over groups. */
bool blx__barrier_waits_for_locks(const struct blx__request *request);

/* Returns whether it has taken over the request. Otherwise the system group answers it. */
bool blx__barrier_begin(struct blx__shards *shards, struct blx__request *request);

#endif
