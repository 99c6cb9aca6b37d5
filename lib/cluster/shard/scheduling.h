/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps leadership at members that have a scheduler, while the cluster needs one. A member without
 * the migration module votes and may be elected, but renews no host lease. So it hands leadership
 * over at its next tick, and leader.prefer and the shard map pass it by. Safety does not depend on
 * this: hosts whose leases expire stop their exclusive workloads.
 *
 * The leader of group 0 decides deployments and drains from its own replicas of all groups with
 * services. So it also hands over if one of these stays outdated under a leader that it hears.
 *
 * Loop thread only.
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
	uint64_t lagging_ns; /* since when this leader lags in a group with services; 0: not */
	uint64_t yielded_ns; /* when it last handed over for that reason; 0: never */
};

/* Returns whether the cluster has nodes or services. */
bool blx__scheduling_is_needed(const struct blx__shards *shards);

/* Returns whether the member would hand leadership over again: it lacks a scheduler that is needed,
 * or is behind in a group with services that this member leads. */
bool blx__scheduling_bars(const struct blx__shards *shards, uint64_t id);

/* Call at each tick of a member without a scheduler. */
void blx__scheduling_tick(struct blx__scheduling *scheduling, struct blx__shards *shards);

/* Call at each tick of a member with a scheduler. */
void blx__scheduling_check_lag(struct blx__scheduling *scheduling, struct blx__shards *shards);

#endif
