/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a member says about all groups, from its copy of the map and from their reports. It asks no
 * other member, so it also answers without a quorum. Loop thread only.
 */
#ifndef BLX_SHARD_STATUS_H
#define BLX_SHARD_STATUS_H

#include "cluster/shard/shards.h"
#include "core/base/metric.h"

#include <jansson.h>

/* Answer BLX__OP_SHARDS and BLX__OP_LOCATE. */
void blx__shards_answer_status(struct blx__shards *shards, struct blx__request *request);
void blx__shards_answer_locate(struct blx__shards *shards, struct blx__request *request);

/* Returns some totals, for the member's status. NULL: out of memory. */
json_t *blx__shards_summary(const struct blx__shards *shards);

void blx__shards_metrics(const struct blx__shards *shards, struct blx__metrics *out);

/* Returns the number of slots that the group has, of all prefixes. */
unsigned blx__shards_slots_of(const struct blx__shards *shards, unsigned group);

#endif
