/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file system in memory that has at most one file: enough to write a snapshot and to read its
 * pieces. The file answers to any name. One thread at a time.
 */
#ifndef BLX_SNAPSHOT_MEMORY_FILE_H
#define BLX_SNAPSHOT_MEMORY_FILE_H

#include "core/os/files.h"

/* Returns NULL if out of memory. */
struct blx__files *blx__memory_file_create(void);

/* NULL is allowed. */
void blx__memory_file_destroy(struct blx__files *files);

#endif
