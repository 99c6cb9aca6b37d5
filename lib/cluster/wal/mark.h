/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The mark says up to which record the disk has confirmed its writes. It has a file of its
 * own. A log that ends before the mark has lost confirmed records. The file has two blocks,
 * written by turns, each with a checksum, so one of them is always whole. The mark is
 * written only now and then, so it is a lower bound.
 *
 * The mark of a closed log also has the commit index of each group. An entry records only what was
 * committed before it, so the log itself never says that of its last entries. These indices follow
 * the rest of the block with a checksum of their own, so older releases ignore them.
 */
#ifndef BLX_WAL_MARK_H
#define BLX_WAL_MARK_H

#include "cluster/wal/segment.h"
#include "core/base/groups.h"

#define BLX__WAL_MARK_NAME "wal.mark"

/* The last committed entry of a group. Index 0: unknown. */
struct blx__wal_commit {
	uint64_t index;
	uint64_t term;
};

struct blx__wal_mark {
	struct blx__file *file; /* owned */
	uint8_t cluster_id[16];
	uint64_t member_id;
	uint64_t generation;                             /* of the block written last */
	uint64_t lsn;                                    /* the last confirmed record; 0: none */
	struct blx__wal_commit commits[BLX__GROUPS_MAX]; /* of the log that ends at lsn */
	struct blx__wal_mem mem;
};

/* Blocks, like all functions here. create: makes the file if it does not exist. Without
 * create a missing file is BLX_ENOENT. */
int blx__wal_mark_open(struct blx__wal_mark *mark, const struct blx__files *files, const char *dir,
	bool create, blx_error *error);
/* Opens it for reading only. */
int blx__wal_mark_read(struct blx__wal_mark *mark, const struct blx__files *files, const char *dir,
	blx_error *error);
int blx__wal_mark_write(struct blx__wal_mark *mark, uint64_t lsn, blx_error *error);
void blx__wal_mark_finish(struct blx__wal_mark *mark);

#endif
