/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives the long waits of the control loop their checkpoints (cluster/group/checkpoints.h), and
 * takes over those of earlier leaders: the silences of hosts, the wait after a recovery, and the
 * table of decide/waits.h. A leader that steps down also hands the silences over (handover.h). For
 * the leader of the system group; that of a shard group only reads. Loop thread only.
 */
#ifndef BLX_LEADER_LONG_WAITS_H
#define BLX_LEADER_LONG_WAITS_H

#include "workload/leader/loop/handover.h"
#include "workload/leader/loop/reconcile.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__hosts;

struct blx__long_waits {
	struct blx__group *group;         /* borrowed */
	struct blx__reconcile *reconcile; /* borrowed */
	const struct blx__hosts *hosts;   /* borrowed */
	/* In which reconcile leads the system group with a majority. The owner sets it. */
	struct blx__leadership leadership;
	struct blx__handover *handover; /* owned; from the latest former leader. NULL: none */
	uint64_t loads;                 /* of the checkpoints, when the table took them over */
	/* As of the last comparison of the table with its checkpoints. */
	int64_t compared_ns;
	uint64_t revision; /* of the store */
	uint64_t changes;  /* of the table */
	bool has_young;    /* some wait was too young to get a checkpoint, or to lose it */
};

void blx__long_waits_finish(struct blx__long_waits *long_waits);

/* Returns what the checkpoints and the previous leader say of the member with that name. */
struct blx__recorded_silence blx__long_waits_silence(
	const struct blx__long_waits *long_waits, const char *name);

/* Call when this member may have stopped leading. It then sends the silences to the voters. */
void blx__long_waits_hand_over(struct blx__long_waits *long_waits);

/* Takes such a frame. */
void blx__long_waits_inherit(
	struct blx__long_waits *long_waits, uint64_t from, struct blx__reader *reader);

/* Call before each reconcile pass, and after it. */
void blx__long_waits_resume(struct blx__long_waits *long_waits);
void blx__long_waits_record(struct blx__long_waits *long_waits);

#endif
