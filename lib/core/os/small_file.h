/* SPDX-License-Identifier: Apache-2.0 */
/* Small files, written and read as a whole through the table of os/files.h. Calls block. Any
 * thread. */
#ifndef BLX_SYS_SMALL_FILE_H
#define BLX_SYS_SMALL_FILE_H

#include "core/base/error.h"
#include "core/os/files.h"

#include <stddef.h>

/* Makes a file with this text, and syncs it, but not its directory. BLX_EEXIST: the file exists and
 * is unchanged. After any other error, it does not exist. */
int blx__small_file_make(
	const struct blx__files *files, const char *path, const char *text, blx_error *error);

enum blx__durability { BLX__UNSYNCED, BLX__SYNCED };

/* Replaces the file by a rename of PATH.new, so a reader sees the old bytes or the new ones. It
 * does not sync the directory. */
int blx__small_file_replace(const struct blx__files *files, const char *path, const void *data,
	size_t len, enum blx__durability durability, blx_error *error);

/* Reads at most size - 1 bytes, and terminates them by a 0. flags: BLX__OPEN_READ or
 * BLX__OPEN_SECRET. */
int blx__small_file_read(const struct blx__files *files, const char *path, unsigned flags,
	char *ret_text, size_t size, blx_error *error);

#endif
