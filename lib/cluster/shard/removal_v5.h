/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The removal of a member below cluster version 6. The leader of the system group decides from the
 * groups' latest reports, and only its memory has the members that are leaving. Leader only.
 */
#ifndef BLX_SHARD_REMOVAL_V5_H
#define BLX_SHARD_REMOVAL_V5_H

#include "cluster/shard/shards.h"

bool blx__removal_v5_is_leaving(const struct blx__shards *shards, uint64_t id);

/* Returns whether a group cannot do without the member now. */
bool blx__removal_v5_needs(const struct blx__shards *shards, uint64_t id);

/* Returns whether the groups can do without the member that the request is to remove. Otherwise
 * the request waits while its replicas move away, or has failed. */
bool blx__removal_v5_admits(struct blx__shards *shards, struct blx__request *request);

#endif
