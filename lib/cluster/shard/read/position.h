/* SPDX-License-Identifier: Apache-2.0 */
/* Says without a request where a watch of this process starts. */
#ifndef BLX_SHARD_POSITION_H
#define BLX_SHARD_POSITION_H

#include "cluster/shard/shards.h"
#include "store/kv/pattern.h"
#include "store/watch/position.h"

/* ANY THREAD. Returns whether the pattern reaches no prefix of the map. */
bool blx__shards_is_plain(struct blx__shards *shards, const struct blx__pattern *pattern);

/* Loop thread. Returns the position after all changes that this member knows of, by its replicas
 * and by the reports of the other groups. BLX_EBUSY: it knows too little just now. */
int blx__shards_position(const struct blx__shards *shards, const struct blx__pattern *pattern,
	bool is_audit, struct blx__position *ret_position);

#endif
