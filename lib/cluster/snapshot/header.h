/* SPDX-License-Identifier: Apache-2.0 */
/* What makes a file a snapshot of a known format: its header and its tables. Calls block. */
#ifndef BLX_SNAPSHOT_HEADER_H
#define BLX_SNAPSHOT_HEADER_H

#include "cluster/snapshot/db.h"
#include "cluster/snapshot/snapshot.h"

/* Checks the header before SQLite sees the file, and sets the size and the format in info.
 * BLX_EVERSION, BLX_ECORRUPT, or an error of the disk. */
int blx__snapshot_header_read(const struct blx__files *files, const char *path,
	struct blx__snapshot_info *info, blx_error *error);

/* Accepts only the tables of the format, defined exactly as its writer defines them. A view,
 * trigger or generated column could make SQLite compute whatever the file wants. */
int blx__snapshot_schema_check(struct blx__db *db, uint32_t format, blx_error *error);

#define BLX__SNAPSHOT_HEADER_LEN 100

/* Checks that the file is a database of ours, in a known format, and as long as its header says. */
int blx__snapshot_header_check(const uint8_t header[BLX__SNAPSHOT_HEADER_LEN], uint64_t size,
	const char *path, blx_error *error);

#endif
