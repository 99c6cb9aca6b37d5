/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Small text files, read and written as a whole, and the directories for them. Only regular
 * files are read, so a fifo cannot block the caller. Any thread.
 */
#ifndef BLX_SYS_TEXT_FILE_H
#define BLX_SYS_TEXT_FILE_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stddef.h>

/* Replaces the file. A reader gets either the old text or the new one. A link at the path is
 * replaced, not followed. Not synced. Returns 0 or a code, with the path in the error. Only one
 * caller at a time for each file; other processes may replace other files of the directory. */
int blx__file_replace(const char *path, const char *text, size_t len, blx_error *error);

/* Returns the text, terminated by a 0. Free with blx__free(). flags: O_NOFOLLOW, or 0. NULL:
 * the file cannot be read, has max bytes or more, is not a regular file, or is not text. */
char *blx__file_read(const char *path, int flags, size_t max);

/* For the kernel's files, which report no size: reads at most size - 1 bytes, and terminates them
 * by a 0. A file that cannot be read counts as empty. Allocates nothing. */
void blx__kernel_file_read(const char *path, char *ret_text, size_t size);

/* ---- in an open directory: these follow no link and are async-signal-safe ---- */

/* Replaces a file. name has no slash and is neither "." nor "..". Returns 0 or a negative
 * errno. Only one caller at a time for each directory. */
int blx__file_put_at(int dir_fd, const char *name, const char *text, size_t len);

/* Returns whether name is a regular file with this text. */
bool blx__file_is_at(int dir_fd, const char *name, const char *text, size_t len);

/* Opens the directory name. make: makes it if it does not exist. Returns a descriptor or a
 * negative errno. */
int blx__dir_open_at(int dir_fd, const char *name, bool make);

/* ---- */

/* Makes the directory and its missing parents. */
int blx__dir_make(const char *path, blx_error *error);

#endif
