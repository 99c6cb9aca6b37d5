/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the package of a delivered program may hold (docs/design/programs.md). The packer of a
 * directory and the listing of an archive apply the same rules. Pure.
 */
#ifndef BLX_BASE_PACKAGE_H
#define BLX_BASE_PACKAGE_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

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

/* ---- forms ---- */

/* What the first bytes of a file look like. */
enum blx__package_kind {
	BLX__PACKAGE_OTHER,
	BLX__PACKAGE_TAR,
	BLX__PACKAGE_COMPRESSED, /* as a tar archive may be */
	BLX__PACKAGE_ZIP,
	BLX__PACKAGE_FOREIGN, /* an archive or a compression that no host reads */
	BLX__PACKAGE_PAGE,    /* HTML or XML */
	BLX__PACKAGE_LFS      /* what Git has in place of a large file */
};

#define BLX__PACKAGE_HEAD_SIZE 512

enum blx__package_kind blx__package_kind_of(const void *head, size_t len);

/* Returns whether a carriage return ends the name of a script's interpreter, which then is not
 * found. */
bool blx__package_has_dos_interpreter(const void *head, size_t len);

/* Writes the absolute path after the "#!" of a script. Empty: there is none in printable ASCII. */
#define BLX__INTERPRETER_SIZE 256
void blx__package_interpreter(const void *head, size_t len, char ret_path[BLX__INTERPRETER_SIZE]);

/* Returns whether a file with this name is its own package. The checksums of definitions depend on
 * this, so it never changes. */
bool blx__package_is_archive(const char *name);

/* Returns whether the URL's path, its query or its fragment ends like the name of an archive, in
 * any case, or whether the download gets no name. Such a zip archive is unpacked. */
bool blx__package_url_names_archive(const char *url);

/* Replaces each %XX in a name from the next function. False: that changes nothing, or gives no such
 * name. */
bool blx__package_name_decode(const char *name, char ret_name[BLX__PACKAGE_NAME_SIZE]);

/* Finds the name that the download of a URL gets: the last component of its path. Empty: it has
 * none in printable ASCII, or that of an archive. */
void blx__package_name_of_url(const char *url, char ret_name[BLX__PACKAGE_NAME_SIZE]);

/* ---- rules ---- */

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
