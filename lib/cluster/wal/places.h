/* SPDX-License-Identifier: Apache-2.0 */
/* Where the durable entries of one group lie on disk, so that they can be read again. */
#ifndef BLX_WAL_PLACES_H
#define BLX_WAL_PLACES_H

#include "cluster/wal/wal.h"

struct blx__wal_places {
	struct blx__wal_place *list; /* owned */
	size_t gone;                 /* number of dropped places at the front of the list */
	size_t count;                /* number of places after those */
	size_t cap;
	uint64_t first; /* index of the first entry */
};

/* Notes the place of an entry, which replaces the entries from its index on. After a gap it
 * replaces all. BLX_ENOMEM. */
int blx__wal_places_add(
	struct blx__wal_places *places, uint64_t index, const struct blx__wal_place *place);

/* Drops the places before first, and from next on. */
void blx__wal_places_limit(struct blx__wal_places *places, uint64_t first, uint64_t next);

/* Returns the place of the entry, borrowed until the next change. NULL: it has none. */
const struct blx__wal_place *blx__wal_places_find(
	const struct blx__wal_places *places, uint64_t index);

void blx__wal_places_finish(struct blx__wal_places *places);

#endif
