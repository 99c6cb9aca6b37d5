/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A leader of release 0.2 to 0.4 writes into the record of a long lease how much of its time is
 * spent, and a later leader continues from there. A renewal makes that checkpoint wrong, so the
 * leader answers it only when the record has none. Leader only; loop thread only.
 */
#ifndef BLX_SERVE_CHECKPOINTS_V6_H
#define BLX_SERVE_CHECKPOINTS_V6_H

#include <stdbool.h>
#include <stdint.h>

struct blx__keeper;

/* Returns whether the record of the lease has no checkpoint. If it has, begins to remove it. */
bool blx__checkpoints_v6_clear(struct blx__keeper *keeper, uint64_t id);

#endif
