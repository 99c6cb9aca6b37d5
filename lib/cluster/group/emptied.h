/* SPDX-License-Identifier: Apache-2.0 */
/* A replica that was emptied: the log has only its term, its vote, and a snapshot at index 0 with
 * its floor (group/io/io_meta.h). The calls block, and need a log without pending requests. */
#ifndef BLX_GROUP_EMPTIED_H
#define BLX_GROUP_EMPTIED_H

#include "cluster/group/io/io_meta.h"
#include "cluster/wal/wal.h"

/* Returns the last entry of the log or of its snapshot. Index 0: the replica is empty. */
struct blx__io_floor blx__emptied_last(const struct blx__wal_state *state);

/* Empties the group's log. */
int blx__emptied_write(
	struct blx__wal *wal, unsigned group, struct blx__io_floor floor, blx_error *error);

/* Reads the floor of the system group at its start. A replica that is still below it is emptied
 * again, in the log and in state. It may have an old configuration in which it is the only voter,
 * and libraft would let it lead at once. shard/life.h does the same for the other groups. */
int blx__emptied_load(struct blx__wal *wal, struct blx__wal_state *state,
	struct blx__io_floor *ret_floor, blx_error *error);

#endif
