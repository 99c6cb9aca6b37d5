/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory of the snapshot files: their names, which files exist, and which to remove.
 * Other files in the directory are left alone. All calls block. Call them before the loop
 * starts or in a worker only.
 *
 *	snapshot-<index, 20 digits>-<term, 20 digits>.db       complete
 *	snapshot-….db.tmp                                      being written
 *	incoming-<index>-<term>-<crc, 8 hex digits>.part       being fetched
 */
#ifndef BLX_SNAPSHOT_DIR_H
#define BLX_SNAPSHOT_DIR_H

#include "core/base/error.h"
#include "core/os/files.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Enough for every name above, with its NUL. */
#define BLX__SNAPSHOT_NAME_SIZE 72

/* Appended to a name while the file is written. */
#define BLX__SNAPSHOT_TMP_SUFFIX ".tmp"

struct blx__snapshot_entry {
	uint64_t index;
	uint64_t term;
	char name[BLX__SNAPSHOT_NAME_SIZE];
};

struct blx__snapshot_dir {
	struct blx__snapshot_entry *entries; /* owned; newest first: by index, then term */
	size_t count;
};

/* The directory below the data directory that has one for each group but the system group. */
#define BLX__SNAPSHOT_GROUPS_DIR "groups"

/* Returns the directory of a group's snapshots, or NULL if out of memory. The caller frees it. Does
 * not block. */
char *blx__snapshot_dir_path(const char *data_dir, unsigned group);

void blx__snapshot_name(uint64_t index, uint64_t term, char ret_name[BLX__SNAPSHOT_NAME_SIZE]);

/* True only for the exact name of a complete snapshot. The outputs may be NULL. */
bool blx__snapshot_name_parse(const char *name, uint64_t *ret_index, uint64_t *ret_term);

/* Returns the name that the file has while it is being fetched. */
void blx__snapshot_part_name(
	uint64_t index, uint64_t term, uint32_t crc, char ret_name[BLX__SNAPSHOT_NAME_SIZE]);

/* Lists the complete snapshots. BLX_ENOENT: the directory does not exist. */
int blx__snapshot_dir_list(const struct blx__files *files, const char *dir,
	struct blx__snapshot_dir *ret_dir, blx_error *error);
void blx__snapshot_dir_finish(struct blx__snapshot_dir *dir);

/*
 * Removes what an interrupted run left: our *.tmp files, and the *.part files of snapshots that
 * are not newer than the newest complete one. Newer *.part files stay, because their transfer
 * can resume. Call this only at start, while nothing writes to the directory.
 */
int blx__snapshot_dir_clean(const struct blx__files *files, const char *dir, blx_error *error);

/* Removes the *.part files, except the one named kept, which may be NULL. Failures are ignored. */
void blx__snapshot_dir_remove_parts(
	const struct blx__files *files, const char *dir, const char *kept);

#endif
