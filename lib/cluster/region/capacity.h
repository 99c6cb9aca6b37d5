/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether a follower has the capacity for more data of its source. Its leader asks before
 * each call. No replica decides by this when it applies an entry, so members may have different
 * amounts of memory.
 */
#ifndef BLX_REGION_CAPACITY_H
#define BLX_REGION_CAPACITY_H

#include "core/base/error.h"

#include <stdint.h>

struct blx__machine;

/* Returns BLX_EQUOTA if the store, or the image that is being staged, must not grow.
 * proposed_bytes are not applied yet. memory_limit is that of the process; it takes the place of
 * quota.bytes if that is not set. */
int blx__capacity_check(const struct blx__machine *machine, uint64_t proposed_bytes,
	uint64_t memory_limit, blx_error *error);

#endif
