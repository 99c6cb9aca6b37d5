/* SPDX-License-Identifier: Apache-2.0 */
/* Recovers the log after a crash or damage to the disk. Blocks. Use before the loop runs. */
#ifndef BLX_WAL_RECOVER_H
#define BLX_WAL_RECOVER_H

#include "cluster/wal/loaded.h"
#include "cluster/wal/places.h"
#include "cluster/wal/writer.h"

struct blx__wal_recovery {
	struct blx__wal_writer *writer; /* its groups must be empty */
	struct blx__wal_loaded *loaded; /* one for each group */
	struct blx__wal_places *places; /* one for each group; may also get entries that are gone */
	uint64_t loaded_max;            /* as in the options of the log */
	uint8_t lazy_type;
	uint64_t lazy_bytes; /* of all entries of that type so far */
	uint64_t mark;       /* the last record that the disk is known to have confirmed */
	/* The segments on disk, in order; owned by the caller. */
	const uint64_t *seqs;
	size_t count;
	uint64_t *sizes; /* borrowed, one for each segment; recovery fills them */
	/* Results. */
	bool found;    /* a segment was begun; if not, the other results are not valid */
	bool has_next; /* the newest segment is prepared but not begun */
};

/* On success the writer stands at the end of the log. BLX_ECORRUPT, BLX_ECLUSTER,
 * BLX_EVERSION, or an error of the disk. */
int blx__wal_recover(struct blx__wal_recovery *recovery, blx_error *error);

#endif
