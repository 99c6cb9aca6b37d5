/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the keys that stay locked, because the home of their transaction has no leader. Loop thread
 * only. */
#ifndef BLX_SHARD_STATUS_LOCKED_H
#define BLX_SHARD_STATUS_LOCKED_H

#include "cluster/shard/status_text.h"

/* Returns "locked" of docs/schema/shard-status.json, for the replicas of this member. NULL: out of
 * memory. */
json_t *blx__locked_json(const struct blx__shards_look *look);

#endif
