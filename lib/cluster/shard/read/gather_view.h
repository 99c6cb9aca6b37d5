/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a view whose values are in several groups. Each group has the view of what it holds, and
 * this member adds them up. Loop thread only.
 *
 * Totals cannot be taken apart again. So the read is repeated unless exactly one group has counted
 * each slot, and all by the same declaration.
 */
#ifndef BLX_SHARD_GATHER_VIEW_H
#define BLX_SHARD_GATHER_VIEW_H

#include "cluster/shard/shards.h"
#include "store/watch/views.h"

/* Takes over the request. */
void blx__gather_view(struct blx__shards *shards, struct blx__request *request,
	const struct blx__views_scope *scope, const struct blx__group_set *groups);

#endif
