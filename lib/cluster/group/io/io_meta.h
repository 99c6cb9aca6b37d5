/* SPDX-License-Identifier: Apache-2.0 */
/* The content of the log's snapshot record, besides index and term. */
#ifndef BLX_GROUP_IO_META_H
#define BLX_GROUP_IO_META_H

#include "core/base/buf.h"
#include "core/base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The last entry that a member had when it dropped or rebuilt its replica of a group. Index 0: it
 * never has. Its vote protected the entries up to this one. So until the new replica has caught up
 * with this entry, it does not stand, and votes only for candidates that have (dissertation 3.6.1).
 */
struct blx__io_floor {
	uint64_t term;
	uint64_t index;
	/* A rebuilt voter of two: the other one; otherwise 0. Two voters commit only what both
	 * have, so that one gets the vote even if its log is below the floor. From cluster
	 * version 4. */
	uint64_t other_voter;
};

/* Returns whether a log that ends with this entry is less up to date. */
static inline bool blx__io_floor_is_above(struct blx__io_floor floor, uint64_t term, uint64_t index)
{
	return floor.term > term || (floor.term == term && floor.index > index);
}

struct blx__io_snapshot_meta {
	struct blx__io_floor floor;
	uint64_t conf_index;
	const void *conf; /* borrowed, libraft's encoding */
	size_t conf_len;
	const void *manifest; /* borrowed, encoded */
	size_t manifest_len;
};

void blx__io_snapshot_meta_put(struct blx__buf *buf, const struct blx__io_snapshot_meta *meta);

/* Returns 0 or BLX_ECORRUPT. ret_meta borrows from data. */
int blx__io_snapshot_meta_get(const void *data, size_t len, struct blx__io_snapshot_meta *ret_meta);

/* Explains BLX_EVERSION of blx__io_snapshot_meta_get(), and returns it. */
int blx__io_snapshot_meta_newer(const char *dir, blx_error *error);

#endif
