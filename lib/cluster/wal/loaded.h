/* SPDX-License-Identifier: Apache-2.0 */
/* The entries of one group that recovery found, with their data, until they are taken. */
#ifndef BLX_WAL_LOADED_H
#define BLX_WAL_LOADED_H

#include "cluster/wal/group.h"
#include "cluster/wal/wal.h"

struct blx__wal_loaded {
	struct blx__wal_entry *entries; /* owned, with the data */
	size_t gone;                    /* number of dropped entries at the front of the array */
	size_t count;                   /* number of entries after those */
	size_t cap;
	uint64_t first; /* index of the first entry, or of the next one if there is none */
};

/* Drops all entries. The next one to append has this index. */
void blx__wal_loaded_restart(struct blx__wal_loaded *loaded, uint64_t index);
/* Copies the bytes, if the entry has any. BLX_ENOMEM. */
int blx__wal_loaded_append(struct blx__wal_loaded *loaded, const struct blx__wal_entry *entry);
void blx__wal_loaded_truncate(struct blx__wal_loaded *loaded, uint64_t index);
void blx__wal_loaded_drop_before(struct blx__wal_loaded *loaded, uint64_t index);
/* Notes that the entry is committed, if it is loaded and has that term. */
void blx__wal_loaded_commit(struct blx__wal_loaded *loaded, uint64_t index, uint64_t term);
void blx__wal_loaded_finish(struct blx__wal_loaded *loaded);

/* Moves entries and data to *ret_state. Nothing is loaded after that. BLX_ENOMEM changes
 * nothing. */
int blx__wal_loaded_take(struct blx__wal_loaded *loaded, const struct blx__wal_group *group,
	struct blx__wal_state *ret_state);

#endif
