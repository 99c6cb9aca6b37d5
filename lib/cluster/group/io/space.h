/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How much of its disk a data directory may use, and the reserve file that holds space for a
 * snapshot. All functions block: call them before the loop runs, or from a worker.
 */
#ifndef BLX_GROUP_SPACE_H
#define BLX_GROUP_SPACE_H

#include "core/base/error.h"
#include "core/os/files.h"

#include <stdint.h>

/* Default limit of the log on a large disk. */
#define BLX__LOG_BYTES (UINT64_C(64) << 20)

struct blx__space_plan {
	uint64_t log_bytes;     /* limit of the log for a small state */
	uint64_t log_max;       /* limit of the log for any state */
	uint64_t segment_bytes; /* size of each log file */
	uint64_t free_bytes;
};

/* Plans the sizes for a data directory, which may not exist yet. log_bytes is the configured
 * limit. 0: derive it from the free space and from what the directory already uses. */
int blx__space_plan(const struct blx__files *files, const char *dir, uint64_t log_bytes,
	struct blx__space_plan *ret_plan, blx_error *error);

/* Returns how much to reserve for the snapshot of a state of state_bytes. last_bytes is the
 * size of the last snapshot file; 0: unknown. */
uint64_t blx__space_reserve_size(uint64_t state_bytes, uint64_t last_bytes);

/* Grows the reserve to `bytes` if the disk has room for more than that. 0: only reads its
 * size. *ret_bytes is the resulting size, which may be less than requested. */
void blx__space_reserve_make(
	const struct blx__files *files, const char *dir, uint64_t bytes, uint64_t *ret_bytes);

/* Removes the reserve, so that a snapshot can use its space. */
void blx__space_reserve_free(const struct blx__files *files, const char *dir);

#endif
