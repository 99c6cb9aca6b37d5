/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libraft keeps the data of all entries since the last snapshot in memory, which is up to the size
 * of the state. It never looks into a command itself, and only passes it to raft_io and raft_fsm.
 * So old commands can shed their data, if these two read it from the disk when they need it.
 *
 * A shed entry keeps its term and type. It has a length that no valid command has.
 */
#ifndef BLX_RAFT_SHED_H
#define BLX_RAFT_SHED_H

#include "cluster/raft/libraft.h"

#include <stdbool.h>
#include <stdint.h>

#define BLX__SHED_LEN 8

static inline bool blx__entry_is_shed(const struct raft_entry *entry)
{
	return entry->type == RAFT_COMMAND && entry->buf.len == BLX__SHED_LEN;
}

/* Zeroed memory is the state of a raft that has applied nothing. */
struct blx__shed {
	raft_index next; /* the oldest entry that may still have its data */
	/* Of the commands from there to the last applied one. Too high after a snapshot has removed
	 * entries, until they are counted again. */
	uint64_t bytes;
};

/* Returns the entry, borrowed until raft is called again. NULL: it is not in the log. */
const struct raft_entry *blx__shed_entry(const struct raft *raft, raft_index index);

/* Call for each command when it is applied. */
static inline void blx__shed_count(struct blx__shed *shed, const struct raft_buffer *command)
{
	shed->bytes += command->len;
}

/* Frees the data of the oldest commands, until those up to the last applied one have at most
 * bytes_max. Stops at an entry that is being written or sent. So all that are shed are durable. */
void blx__shed_run(struct blx__shed *shed, struct raft *raft, uint64_t bytes_max);

#endif
