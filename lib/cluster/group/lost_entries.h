/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file in the data directory that names the committed entries which its replicas have lost,
 * because the disk went back (group/rollback.h). The receipts that have shown a loss may end with a
 * reboot or with another member, so later starts and a recovery learn of it here. Calls block. Any
 * thread.
 */
#ifndef BLX_GROUP_LOST_ENTRIES_H
#define BLX_GROUP_LOST_ENTRIES_H

#include "cluster/group/io/io_meta.h"
#include "core/base/groups.h"
#include "core/os/files.h"

#include <stdint.h>

struct blx__lost_entry {
	struct blx__io_floor entry; /* index 0: none */
	/* The digest of the voters, as in the watermark. 0: a start may accept the loss. */
	uint32_t voters;
};

struct blx__lost_entries {
	struct blx__lost_entry of[BLX__GROUPS_MAX];
};

/* A missing file names no entry, and neither does a damaged line. An unreadable file is an error.
 */
int blx__lost_entries_read(const struct blx__files *files, const char *data_dir,
	struct blx__lost_entries *ret_lost, blx_error *error);

/* Replaces the file durably, or removes it if there is no entry. */
int blx__lost_entries_write(const struct blx__files *files, const char *data_dir,
	const struct blx__lost_entries *lost, blx_error *error);

#endif
