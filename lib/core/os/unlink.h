/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes a large file without stalling the log. A file system frees all blocks of a file at once,
 * and with the mount option "discard" it also has the disk erase them. Synced writes to other files
 * wait meanwhile: over 100 ms for a snapshot of 300 MB.
 */
#ifndef BLX_SYS_UNLINK_H
#define BLX_SYS_UNLINK_H

#include "core/os/files.h"

/* Like unlink(), and the name is gone before the content changes. The blocks of a large file are
 * then freed in steps, unless the file has another name or is open anywhere. Calls
 * blx__fiber_yield() between the steps. files syncs the directory. */
int blx__unlink_gradually(const struct blx__files *files, const char *path);

#endif
