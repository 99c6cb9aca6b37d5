/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives the long waits of the control loop their checkpoints (cluster/group/checkpoints.h), and
 * takes over those of earlier leaders: the silences of hosts, the wait after a recovery, and the
 * table of decide/waits.h. For the leader of the system group. Loop thread only.
 */
#ifndef BLX_LEADER_LONG_WAITS_H
#define BLX_LEADER_LONG_WAITS_H

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__reconcile;

struct blx__long_waits {
	struct blx__group *group;         /* borrowed */
	struct blx__reconcile *reconcile; /* borrowed */
	uint64_t loads;                   /* of the checkpoints, when the table took them over */
	/* As of the last comparison of the table with its checkpoints. */
	int64_t compared_ns;
	uint64_t revision; /* of the store */
	uint64_t changes;  /* of the table */
	bool has_young;    /* some wait was too young for a checkpoint */
};

/* Call before each reconcile pass, and after it. */
void blx__long_waits_resume(struct blx__long_waits *long_waits);
void blx__long_waits_record(struct blx__long_waits *long_waits);

#endif
