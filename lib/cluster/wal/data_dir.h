/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that the data directory was deleted or replaced under its member. The member has the lock
 * and the log open, so its writes would succeed, and be gone at the next start.
 */
#ifndef BLX_WAL_DATA_DIR_H
#define BLX_WAL_DATA_DIR_H

#include "core/os/files.h"

#include <stdbool.h>

/* Which files the member has open. All zero: not checked yet. */
struct blx__dir_files {
	struct blx__file_id ids[2];
	bool is_known[2];
};

/* Returns whether one of these files is missing, or differs from that of the first call. Blocks. */
bool blx__data_dir_is_lost(
	struct blx__dir_files *known, const struct blx__files *files, const char *dir);

#endif
