/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The watermark: a file outside of the data directory with this member's own receipts
 * (group/rollback.h). It shows a restored directory also to a member that no other one remembers,
 * such as a sole member.
 *
 * The file names only entries that are already durable. So it needs no sync, and one that is old,
 * torn, missing or of another member causes no alert. Loop thread only.
 */
#ifndef BLX_GROUP_WATERMARK_H
#define BLX_GROUP_WATERMARK_H

#include "cluster/group/io/io_meta.h"
#include "core/base/groups.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* The file: u64 instance of the data directory, u64 term and u64 index for each group, and u32
 * CRC-32C of all that. */
#define BLX__WATERMARK_SIZE (8 + BLX__GROUPS_MAX * 16 + 4)

/* Zeroed: there is none. */
struct blx__watermark {
	const struct blx__group *system; /* borrowed */
	char *path;                      /* owned; NULL: the member has no watermark */
	struct blx__io_floor entries[BLX__GROUPS_MAX];
	bool is_due;    /* the file lacks some of the entries */
	bool is_warned; /* of a failed write */
	bool is_busy;   /* a worker has the following */
	struct blx__work work;
	struct blx__file *file; /* owned; NULL: not made yet */
	bool is_foreign; /* the path had another kind of file, and is used only once it is free */
	uint8_t bytes[BLX__WATERMARK_SIZE];
	blx_error error;
};

/* Reads the file. Blocks. path may be NULL. BLX_ENOMEM. */
int blx__watermark_open(
	struct blx__watermark *watermark, const struct blx__group *system, const char *path);
void blx__watermark_finish(struct blx__watermark *watermark);

/* Compares the log of a replica that has just started with the file. */
void blx__watermark_check(struct blx__watermark *watermark, struct blx__group *group);

/* Takes the replica's newest receipt. */
void blx__watermark_note(struct blx__watermark *watermark, const struct blx__group *group);

/* Begins to write the file if it is out of date. Returns whether nothing is left to write. */
bool blx__watermark_flush(struct blx__watermark *watermark);

#endif
