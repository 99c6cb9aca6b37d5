/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices a member that hears its leader, but does not keep up with the system group, as with a
 * full disk or a slow link. Its replica is as old as that of a member which is cut off, although
 * nothing is silent. The member judges itself, and the leader judges all. Loop thread only.
 */
#ifndef BLX_NODE_LAGGING_H
#define BLX_NODE_LAGGING_H

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Zeroed: nobody lags. */
struct blx__lagging {
	bool is_own;        /* this member lags */
	uint64_t behind_ns; /* since when it hears a leader and lacks its entries; 0: it does not */

	uint64_t followed_ns; /* the leader time at which this member last did not lead */

	/* The index that was committed one period ago, and the next such. Followers keep them too,
	 * so that an election forgives no lag. */
	uint64_t due_index;
	uint64_t next_index;
	uint64_t next_ns;
};

/* Call on each tick. */
void blx__lagging_tick(struct blx__lagging *lagging, struct blx__group *group);

/* Leader only. */
bool blx__lagging_has(const struct blx__lagging *lagging, struct blx__group *group, uint64_t id);

#endif
