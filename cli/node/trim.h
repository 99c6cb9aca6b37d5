/* SPDX-License-Identifier: Apache-2.0 */
/* Returns freed memory to the system when writing has paused. The library does not do this, because
 * it locks the allocator of the whole program for about 0.2 s per GB. That does no harm in this
 * program, which has no other work. */
#ifndef BLX_CLI_TRIM_H
#define BLX_CLI_TRIM_H

#include <stdbool.h>
#include <stdint.h>

struct trim {
	uint64_t revision; /* of the store, when it last changed */
	int64_t since_ms;
	int64_t quiet_ms; /* the next attempt is this long after since_ms */
};

/* Returns whether to return memory now. */
bool trim_is_due(struct trim *trim, uint64_t revision, int64_t now_ms);

void trim_tick(struct trim *trim, uint64_t revision, int64_t now_ms);

#endif
