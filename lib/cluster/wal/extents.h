/* SPDX-License-Identifier: Apache-2.0 */
/* The sizes of all segments, oldest first: the disk space that the log takes. */
#ifndef BLX_WAL_EXTENTS_H
#define BLX_WAL_EXTENTS_H

#include <stddef.h>
#include <stdint.h>

struct blx__wal_extents {
	uint64_t *sizes; /* owned; a plain array, as there are only some dozens */
	size_t count;
	size_t cap;
	uint64_t first; /* number of the segment that sizes[0] is for */
	uint64_t total;
};

/* Appends the size of the next segment. BLX_ENOMEM. */
int blx__wal_extents_push(struct blx__wal_extents *extents, uint64_t size);

/* Drops the segments before seq. */
void blx__wal_extents_drop(struct blx__wal_extents *extents, uint64_t seq);

/* Returns the total size of the segments from seq on. */
uint64_t blx__wal_extents_from(const struct blx__wal_extents *extents, uint64_t seq);

/* Returns the size of the newest segment, or 0 if there is none. */
uint64_t blx__wal_extents_last(const struct blx__wal_extents *extents);

void blx__wal_extents_finish(struct blx__wal_extents *extents);

#endif
