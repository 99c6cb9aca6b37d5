/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The watermark: a file outside of the data directory with this member's own receipts
 * (group/rollback.h). It shows a restored directory also to a member that no other one remembers,
 * such as a sole member.
 *
 * The file names only entries that are already durable. So it needs no sync, and one that is old,
 * torn, missing or of another member causes no alert.
 *
 * A start proves nothing, so it takes no entry out of the file. An entry goes when the log has
 * passed it, or when each voter has said that it lacks it too. Only then a restart accepts a loss.
 * The same holds for a loss that any receipt has shown: the data directory keeps that entry
 * (group/lost_entries.h), and a start takes it as if the file had it.
 *
 * The file also has a digest of each group's voters. A log that lacks the file's entry and has
 * other voters may find a majority among those, beside the real one. Such a replica never accepts
 * its loss. If it would lead alone, the member does not start, whichever directory of the cluster
 * has written the file. Loop thread only.
 */
#ifndef BLX_GROUP_WATERMARK_H
#define BLX_GROUP_WATERMARK_H

#include "cluster/group/io/io_meta.h"
#include "cluster/group/lost_entries.h"
#include "cluster/group/watermark_file.h"
#include "cluster/net/identity.h"
#include "core/base/groups.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Zeroed: there is none. */
struct blx__watermark {
	const struct blx__group *system; /* borrowed */
	char *path;                      /* owned; NULL: the member has no watermark */
	struct blx__io_floor entries[BLX__GROUPS_MAX];
	uint32_t voters[BLX__GROUPS_MAX];     /* digests; 0: unknown */
	bool has_old_voters[BLX__GROUPS_MAX]; /* the log had, when the member was opened */
	bool is_of_another;                   /* directory; until the voters are checked */
	bool is_due;                          /* the file lacks some of the entries */
	struct blx__lost_entries lost;
	bool is_lost_due; /* the data directory has other lost entries */
	bool is_warned;   /* of a failed write */
	bool is_busy;     /* a worker has the following */
	struct blx__work work;
	struct blx__file *file; /* owned; NULL: not made yet */
	bool is_foreign; /* the path had another kind of file, and is used only once it is free */
	uint8_t bytes[BLX__WATERMARK_SIZE];
	size_t len; /* of the bytes; 0: the file is not due */
	struct blx__lost_entries new_lost;
	bool writes_lost; /* new_lost is not in the directory; it stays set after a failed write */
	blx_error error;
};

/* Reads the file. Blocks. path may be NULL. BLX_ENOMEM. */
int blx__watermark_open(
	struct blx__watermark *watermark, const struct blx__group *system, const char *path);
void blx__watermark_finish(struct blx__watermark *watermark);

/* In watermark_voters.c: compares the voters in the log with the file, and then forgets a file of
 * another directory. Adds the entries that the directory has lost. Call when the log is open,
 * before its groups are taken. BLX_ECLUSTER: a replica would lead alone by old voters. */
int blx__watermark_check_voters(struct blx__watermark *watermark, blx_error *error);

/* Likewise: returns the digest of the committed voters. 0: they are unknown, or the cluster version
 * is below 6. */
uint32_t blx__watermark_digest(struct blx__group *group);

/* Compares the log of a replica that has just started with the file. */
void blx__watermark_check(struct blx__watermark *watermark, struct blx__group *group);

/* Takes the replica's newest receipt, and what it has lost. */
void blx__watermark_note(struct blx__watermark *watermark, struct blx__group *group);

/* The same, but only if the voters have changed. */
void blx__watermark_note_voters(struct blx__watermark *watermark, struct blx__group *group);

/* Begins to write the files that are out of date. Returns whether nothing is left to write. */
bool blx__watermark_flush(struct blx__watermark *watermark);

#endif
