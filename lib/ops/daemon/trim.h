/* SPDX-License-Identifier: Apache-2.0 */
/* Returns freed memory to the system when writing has paused. A member does not do this by
 * itself, because it locks the allocator of the whole program for about 0.2 s per GB. */
#ifndef BLX_OPS_DAEMON_TRIM_H
#define BLX_OPS_DAEMON_TRIM_H

#include <stdbool.h>
#include <stdint.h>

struct trim {
	uint64_t revision; /* of the store, when it last changed */
	int64_t since_ms;
	int64_t quiet_ms; /* the next attempt is this long after since_ms */
};

/* Returns whether to return memory now. */
bool blx__trim_is_due(struct trim *trim, uint64_t revision, int64_t now_ms);

void blx__trim_tick(struct trim *trim, uint64_t revision, int64_t now_ms);

#endif
