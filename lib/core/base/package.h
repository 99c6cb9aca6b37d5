/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the package of a delivered program may hold (docs/design/programs.md). The client that packs
 * a directory and the host that unpacks an archive apply the same rules. Pure.
 */
#ifndef BLX_BASE_PACKAGE_H
#define BLX_BASE_PACKAGE_H

#include "core/base/archive_name.h"
#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>

#define BLX__PACKAGE_BYTES_MAX    (UINT64_C(4) << 30)
#define BLX__PACKAGE_UNPACKED_MAX (UINT64_C(8) << 30)
#define BLX__PACKAGE_ENTRIES_MAX  200000
#define BLX__PACKAGE_DEPTH_MAX    64   /* components of a path */
#define BLX__PACKAGE_PATH_SIZE    1024 /* also of the target of a link */
#define BLX__PACKAGE_NAME_SIZE    256

/* What the entries of a package add up to. Zeroed: no entry. */
struct blx__package_totals {
	uint64_t entries;
	uint64_t bytes;
};

/* Finds the name that the download of a URL gets: the last component of its path. Empty: it has
 * none in printable ASCII, or that of an archive. */
void blx__package_name_of_url(const char *url, char ret_name[BLX__PACKAGE_NAME_SIZE]);

/* The messages of these functions name the entry. BLX_EINVAL: it is not allowed. BLX_ETOOBIG: it
 * exceeds a limit. */

/* Drops the empty components of a path, and those that are ".". Empty: the top directory. */
int blx__package_clean_path(
	const char *path, char ret_path[BLX__PACKAGE_PATH_SIZE], blx_error *error);

/* Checks the target of a symbolic link at a clean path, whose parents are real directories. */
int blx__package_check_link(const char *path, const char *target, blx_error *error);

/* Checks the mode of a regular file. */
int blx__package_check_mode(const char *path, unsigned mode, blx_error *error);

/* Refuses an entry that is no regular file, directory or link. */
int blx__package_refuse_special(const char *path, blx_error *error);

/* Adds entries and bytes to the totals. */
int blx__package_count(
	struct blx__package_totals *totals, uint64_t entries, uint64_t bytes, blx_error *error);

/* Checks the size of a package itself. */
int blx__package_check_size(uint64_t size, blx_error *error);

#endif
