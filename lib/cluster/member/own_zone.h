/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the zone from a member's options at /:zones/<name>. Loop thread only. */
#ifndef BLX_NODE_OWN_ZONE_H
#define BLX_NODE_OWN_ZONE_H
#include "store/record/cluster/zone.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__own_zone {
	struct blx__group *group; /* borrowed */
	char zone[BLX_NAME_SIZE]; /* empty: the options have none */
	bool is_writing;
	int code; /* of the last write */
	uint64_t retry_ns;
};

/* zone may be NULL. */
void blx__own_zone_init(struct blx__own_zone *own, struct blx__group *group, const char *zone);
void blx__own_zone_tick(struct blx__own_zone *own);

#endif
