/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory with those secrets and files of a unit that are no credentials
 * (input/file_options.h): files/UNIT below the run directory.
 *
 * Only this process can write to the directory, so the owner of a file can neither replace it by a
 * link nor add another. New files are written to a draft that no other user can reach, and the two
 * directories are then exchanged. So a reader never finds a partial file, or one with another
 * owner. Nothing here is synced.
 */
#ifndef BLX_SYS_FILES_DIR_H
#define BLX_SYS_FILES_DIR_H

#include "store/record/input/delivery.h"

#include <limits.h>
#include <sys/types.h>

struct blx__files_dir {
	char path[PATH_MAX];
	char draft[PATH_MAX];
};

/* -1: that of this process. */
struct blx__file_owner {
	uid_t uid;
	gid_t gid;
};

/* manager is empty for the default one. */
void blx__files_dir_init(
	struct blx__files_dir *dir, const char *run_dir, const char *manager, const char *unit);

bool blx__files_dir_exists(const struct blx__files_dir *dir);

/* Returns whether the files in place were made from the same inputs. */
bool blx__files_dir_has(const struct blx__files_dir *dir, const struct blx__delivery *delivery);

/* Returns whether the last trial has ended with the previous files. */
bool blx__files_dir_was_restored(const struct blx__files_dir *dir);

/* Writes the draft. owners has an item for each input with options, in their order. After a failure
 * there is no draft. */
int blx__files_dir_draft(const struct blx__files_dir *dir, const struct blx__delivery *delivery,
	const struct blx__file_owner *owners, blx_error *error);

/* Puts the draft in place. The previous files become the draft. */
int blx__files_dir_swap(const struct blx__files_dir *dir, blx_error *error);

/* Likewise, but on trial. One of the next two functions ends the trial, also in another process. */
int blx__files_dir_try(const struct blx__files_dir *dir, blx_error *error);

/* Keeps the files that are in place, and removes the draft. */
void blx__files_dir_settle(const struct blx__files_dir *dir);

/* Puts the previous files back if others are on trial, and removes the draft. */
void blx__files_dir_restore(const struct blx__files_dir *dir);

void blx__files_dir_remove(const struct blx__files_dir *dir);

/* Returns the string with the directory in place of each ${BLIXARD_FILES}. Free it with
 * blx__free(). NULL: out of memory. */
char *blx__files_dir_expand(const struct blx__files_dir *dir, const char *text);

#endif
