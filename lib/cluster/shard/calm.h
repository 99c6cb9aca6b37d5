/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a member skip the ticks of its groups while nothing happens. Loop thread only.
 *
 * A tick finds nothing to do at a replica that sleeps, but its cache misses add up over many
 * groups. A member is calm when all its replicas sleep, and for some election timeouts it has seen
 * no event at one of them, no write to the log, no new report, and no change in whose beats arrive.
 * All timeouts that such a thing starts have passed by then. A calm member still sends its beats,
 * and runs one tick in several for what depends only on time.
 */
#ifndef BLX_SHARD_CALM_H
#define BLX_SHARD_CALM_H

#include "cluster/shard/shards.h"

/* Something has happened that the ticks may have to follow. */
void blx__calm_end(struct blx__shards *shards);

/* Returns whether the member is calm, and no replica was woken since the last tick. */
bool blx__calm_holds(const struct blx__shards *shards);

/* Call at each tick. Returns whether the groups can do without it. */
bool blx__calm_skips_tick(struct blx__shards *shards);

#endif
