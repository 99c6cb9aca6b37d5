/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How much of its disk a data directory may use, and the reserve file that holds space for a
 * snapshot. The functions with files block: call them before the loop runs, or from a worker.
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

/* Returns the free space plus the size of the log, the snapshots and the reserve. */
uint64_t blx__space_capacity(const struct blx__files *files, const char *dir, uint64_t free_bytes);

/* ---- what snapshots need; these do not block ---- */

/* The state of one group. Zeroed: empty, and without a snapshot. */
struct blx__space_state {
	uint64_t content;    /* as blx__space_content() */
	uint64_t file_bytes; /* size of its snapshot */
	unsigned percent;    /* size of that file, against its content; 0: unknown */
};

/* Returns the bytes of the rows of a snapshot. */
uint64_t blx__space_content(uint64_t bytes, uint64_t keys, uint64_t sessions);

/* Notes the size of the group's newest snapshot, and the content that it has. */
void blx__space_state_learn(struct blx__space_state *state, uint64_t content, uint64_t file_bytes);

/* Returns the expected size of the next snapshot. */
uint64_t blx__space_estimate(const struct blx__space_state *state);

/* A snapshot replaces its predecessor only when it is complete. So the groups can take any number
 * of snapshots, one after the other, in kept + largest bytes. */
struct blx__space_need {
	uint64_t files;   /* sum of the snapshots that exist */
	uint64_t kept;    /* sum of each group's snapshot or its next one, whichever is larger */
	uint64_t largest; /* of the next snapshots */
};

void blx__space_need_add(struct blx__space_need *need, const struct blx__space_state *state);

/* Returns below how many bytes for snapshots puts must stop. It has a margin for the puts in
 * flight, and a larger one once they have stopped. */
uint64_t blx__space_required(const struct blx__space_need *need, bool has_stopped);

/* Returns how many bytes to keep for snapshots. That is more than required, so that the state can
 * grow a little on a disk that another program has filled. */
uint64_t blx__space_wanted(const struct blx__space_need *need, uint64_t segment_bytes);

/* Returns the part of that which the existing snapshots do not have. */
uint64_t blx__space_reserve_size(const struct blx__space_need *need, uint64_t segment_bytes);

/* ---- the reserve ---- */

/* Grows the reserve towards `bytes`, as far as the disk has space. Shrinks it to `bytes` if it is
 * larger than `most`. Returns its size. */
uint64_t blx__space_reserve_make(
	const struct blx__files *files, const char *dir, uint64_t bytes, uint64_t most);

/* Shrinks the reserve so that `bytes` are free. Does nothing if that leaves less than `least`. */
void blx__space_reserve_spend(
	const struct blx__files *files, const char *dir, uint64_t bytes, uint64_t least);

/* Removes the reserve, so that a snapshot can use its space. */
void blx__space_reserve_free(const struct blx__files *files, const char *dir);

/* The state before a job takes space from the reserve, or frees space. */
struct blx__space_loan {
	uint64_t free_bytes;
	uint64_t reserve_bytes;
};

/* Shrinks the reserve so that `bytes` are free, or as much as it has. */
struct blx__space_loan blx__space_loan_begin(
	const struct blx__files *files, const char *dir, uint64_t bytes);

/* Returns what the job has left to the reserve, before another program takes it. */
void blx__space_loan_end(
	const struct blx__files *files, const char *dir, const struct blx__space_loan *loan);

#endif
