/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes into the record of a long lease how much of its time is spent, so that the next leader
 * continues from there. A renewal makes that checkpoint wrong, so the leader answers a renewal only
 * when the record has none and cannot get one from an earlier write. Each write requires the record
 * to be unchanged. Leader only; loop thread only.
 */
#ifndef BLX_SERVE_CHECKPOINTS_H
#define BLX_SERVE_CHECKPOINTS_H

#include "store/watch/leases.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__checkpoints {
	struct blx__group *group;   /* borrowed */
	struct blx__leases *leases; /* borrowed */
	unsigned writing;           /* writes in flight */
	bool was_used;              /* this run has written a checkpoint */
	bool is_reloaded;           /* the leases have forgotten the writes in flight */
	bool has_failed;            /* a write may be in the log although it has ended */
	uint64_t barrier;           /* renewals wait until this index is applied */
};

/* Returns a number for this cluster and epoch. A checkpoint of another one does not count, because
 * a backup or a follower may lack the write that has removed it. */
uint64_t blx__checkpoints_era(const struct blx__group *group);

/* Call after blx__leases_begin(). */
void blx__checkpoints_on_reload(struct blx__checkpoints *checkpoints);

/* Writes the checkpoints that are due. */
void blx__checkpoints_tick(struct blx__checkpoints *checkpoints);

/* Returns whether a renewal of the lease may be answered. If not, begins to remove its
 * checkpoint. */
bool blx__checkpoints_clear(struct blx__checkpoints *checkpoints, uint64_t id);

#endif
