/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file in the data directory that names a committed entry which a replica has lost, because its
 * disk went back (group/rollback.h). The receipts that show the loss are kept elsewhere, and a
 * recovery has only the directory. The file stays: a log that has passed the entry disproves it.
 */
#ifndef BLX_GROUP_LOST_ENTRY_H
#define BLX_GROUP_LOST_ENTRY_H

#include "cluster/group/io/io_meta.h"
#include "core/os/files.h"

struct blx__group;

/* Begins to write the group's file. A failure is only logged. Loop thread only. */
void blx__lost_entry_write(struct blx__group *group, struct blx__io_floor entry);

/* Blocks. Index 0: the file is missing or unreadable. */
struct blx__io_floor blx__lost_entry_read(
	const struct blx__files *files, const char *data_dir, unsigned group);

#endif
