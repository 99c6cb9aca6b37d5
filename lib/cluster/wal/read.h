/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads durable entries from the log again. The loop plans a read, and any thread runs it. Each
 * entry is checked against the checksum of its record.
 *
 * A snapshot may let a segment be recycled between the two steps. A read that fails therefore shows
 * damage only if blx__wal_has() still finds its first entry.
 */
#ifndef BLX_WAL_READ_H
#define BLX_WAL_READ_H

#include "cluster/wal/segment.h"
#include "cluster/wal/wal.h"

/* A read takes at most this much from the disk, unless its first entry is larger. */
#define BLX__WAL_READ_MAX ((size_t)1024 * 1024)

/* Zeroed memory is a read without entries. The next plan uses its memory again. */
struct blx__wal_read {
	const struct blx__files *files; /* borrowed */
	char *path;                     /* owned */
	bool is_cached; /* set by the caller: uses the page cache, which recovery has filled */
	unsigned group;
	uint64_t first; /* index */
	size_t count;
	struct blx__wal_entry *entries; /* owned; after the run, their data lies in mem */
	struct blx__wal_mem mem;
};

/* Returns whether the entry is durable, and still part of the log. */
bool blx__wal_has(const struct blx__wal *wal, unsigned group, uint64_t index);

/* Plans to read the entry first, and those up to last that lie near it. BLX_ENOENT: the log does
 * not have the first one. BLX_ENOMEM. */
int blx__wal_read_plan(const struct blx__wal *wal, unsigned group, uint64_t first, uint64_t last,
	struct blx__wal_read *read);

/* Blocks. BLX_EBUSY: the file cannot be opened now, for example for lack of descriptors.
 * BLX_ECORRUPT, BLX_ENOMEM, or an error of the disk. */
int blx__wal_read_run(struct blx__wal_read *read, blx_error *error);

void blx__wal_read_finish(struct blx__wal_read *read);

#endif
