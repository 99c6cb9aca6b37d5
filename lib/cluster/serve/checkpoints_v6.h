/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checkpoints of cluster versions 4 to 6, whose members do not know group/checkpoints.h. The
 * leader writes into the record of a long lease how much of its time is spent, and a later leader
 * continues from there, also at a later version. A renewal makes that checkpoint wrong, so the
 * leader answers a renewal only when the record has none and cannot get one from an earlier write.
 * Each write requires the record to be unchanged. Leader only; loop thread only.
 */
#ifndef BLX_SERVE_CHECKPOINTS_V6_H
#define BLX_SERVE_CHECKPOINTS_V6_H

#include "store/watch/leases.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__checkpoints_v6 {
	struct blx__group *group;   /* borrowed */
	struct blx__leases *leases; /* borrowed */
	unsigned writing;           /* writes in flight */
	bool was_used;              /* this run has written a checkpoint */
	bool is_reloaded;           /* the leases have forgotten the writes in flight */
	bool has_failed;            /* a write may be in the log although it has ended */
	uint64_t barrier;           /* renewals wait until this index is applied */
};

/* Call after blx__leases_begin(). */
void blx__checkpoints_v6_on_reload(struct blx__checkpoints_v6 *checkpoints);

/* Writes the checkpoints that are due, if the cluster has such a version. */
void blx__checkpoints_v6_tick(struct blx__checkpoints_v6 *checkpoints);

/* Returns whether a renewal of the lease may be answered. If not, begins to remove its
 * checkpoint. */
bool blx__checkpoints_v6_clear(struct blx__checkpoints_v6 *checkpoints, uint64_t id);

#endif
