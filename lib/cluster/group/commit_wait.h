/* SPDX-License-Identifier: Apache-2.0 */
/*
 * For how long a group has been unable to commit.
 *
 * Heartbeats need no disk. So a leader can hear a majority, and all replicas can be equal, although
 * the disks of a majority hang or are full. The replicas then lack the writes that would have been
 * made, such as the report that a host has failed. So they age as they do without a leader.
 *
 * Each member sees that for itself: its log has entries beyond the leader's commit index, and that
 * index does not move. Loop thread only, except for what is marked.
 */
#ifndef BLX_GROUP_COMMIT_WAIT_H
#define BLX_GROUP_COMMIT_WAIT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Zeroed: nothing waits. */
struct blx__commit_wait {
	uint64_t commit;   /* the last commit index that this member knows of */
	uint64_t since_ns; /* since when entries after it wait, or is_full is set; 0: neither */
	bool is_full;      /* no majority has the space for a put */
	/* ANY THREAD: since_ns, once that is longer ago than an ordinary commit takes; else 0. */
	_Atomic uint64_t stalled_ns;
};

/* Call at each tick, and the second after each event. */
void blx__commit_wait_tick(struct blx__group *group);
void blx__commit_wait_poll(struct blx__group *group);

/* In state.c. ANY THREAD. Returns for how long the group has been unable to commit; 0: it commits.
 */
uint64_t blx__group_commit_wait_ms(struct blx__group *group);

#endif
