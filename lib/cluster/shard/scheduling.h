/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps leadership at members that have a scheduler, while the cluster needs one. A member without
 * the migration module votes and may be elected, but renews no host lease. So it hands leadership
 * over at its next tick, and leader.prefer and the shard map pass it by. Safety does not depend on
 * this: hosts whose leases expire stop their exclusive workloads. Loop thread only.
 */
#ifndef BLX_SHARD_SCHEDULING_H
#define BLX_SHARD_SCHEDULING_H

#include <stdbool.h>
#include <stdint.h>

struct blx__shards;

/* Zeroed at first. */
struct blx__scheduling {
	/* The last leader, which may be stopping, or the target of a transfer that has failed. */
	uint64_t avoided;
	uint64_t avoided_until_ns;
};

/* Returns whether the cluster has nodes or services. */
bool blx__scheduling_is_needed(const struct blx__shards *shards);

/* Returns whether the member should not lead, because it lacks a scheduler that is needed. */
bool blx__scheduling_bars(const struct blx__shards *shards, uint64_t id);

/* Call at each tick of a member without a scheduler. */
void blx__scheduling_tick(struct blx__scheduling *scheduling, struct blx__shards *shards);

#endif
