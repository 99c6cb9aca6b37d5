/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers that this member may be a clone, from when its disk is found to have gone back
 * (group/rollback.h) until the other host must have stopped its services. The log catches up much
 * sooner, so a file in the data directory carries the suspicion over a restart. Each function takes
 * the system group. Loop thread only.
 *
 * From cluster version 6 on, a host lease belongs to a boot, and the host ends the suspicion at
 * once.
 */
#ifndef BLX_GROUP_CLONE_V5_H
#define BLX_GROUP_CLONE_V5_H

#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>

struct blx__group;

/* Zeroed: there is no file. */
struct blx__clone_file {
	bool is_busy; /* a worker has the following */
	bool exists;  /* or will, after the work */
	struct blx__work work;
	blx_error error;
};

/* Reads the file. Blocks. BLX_ENOMEM. */
int blx__clone_open(struct blx__group *system);

void blx__clone_suspect(struct blx__group *system);
bool blx__clone_is_suspected(const struct blx__group *system);
/* Call when no other host can run services under this node's lease any more. */
void blx__clone_clear(struct blx__group *system);

#endif
