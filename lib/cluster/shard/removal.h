/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Leads the removal of a member through its two phases (plan/leaving.h), on the leader of the
 * system group. Only a request, or autopilot, completes a removal. Loop thread only.
 */
#ifndef BLX_SHARD_REMOVAL_H
#define BLX_SHARD_REMOVAL_H

#include "cluster/shard/shards.h"

/* Returns whether leadership may move for this removal. Otherwise the request waits for another
 * change of membership or for a group's quorum, or has failed. Call it before the next. */
bool blx__removal_may_begin(struct blx__shards *shards, struct blx__request *request);

/* Returns whether the member that the request names may be removed now. Otherwise the request waits
 * while the groups give that member up, or has failed. */
bool blx__removal_admits(struct blx__shards *shards, struct blx__request *request);

/* For autopilot. Returns whether the member may be removed now, and otherwise lets it leave. */
bool blx__removal_prepare(struct blx__shards *shards, uint64_t id);

/* Returns whether a group may need this absent member to get a leader. */
bool blx__removal_is_blocked(const struct blx__shards *shards, uint64_t id);

/* Fails the request because the group has not given up the member with that name. */
void blx__removal_fail(const struct blx__shards *shards, struct blx__request *request,
	unsigned group, const char *name);

#endif
