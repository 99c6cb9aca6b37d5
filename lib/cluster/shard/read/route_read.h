/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the groups of a get, a list or a view. Loop thread only, except for what is marked. */
#ifndef BLX_SHARD_ROUTE_READ_H
#define BLX_SHARD_ROUTE_READ_H

#include "cluster/shard/shards.h"
#include "store/request/list.h"

struct blx__image;

/* Returns the group that can answer alone; the system group if the request is malformed.
 * BLX__GROUPS_MAX: it needs several, and has been taken over. There must be a map. is_ahead: as for
 * blx__shard_map_group(). */
unsigned blx__route_read(struct blx__shards *shards, struct blx__request *request, bool is_ahead);

/* ANY THREAD. Pins the replica here that may have the list: that of its directory for a local read,
 * otherwise that of the system group. BLX_ENOMEM. */
struct blx__pinned_here {
	struct blx__image *image; /* owned */
	unsigned group;
	uint64_t age_ms;
};
int blx__route_pin(struct blx__shards *shards, const struct blx__list_spec *spec,
	struct blx__pinned_here *ret_pinned);

#endif
