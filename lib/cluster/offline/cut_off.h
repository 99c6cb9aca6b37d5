/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects and clears the remains of an interrupted founding or join: a directory with a lock,
 * perhaps keys, a log and snapshots, but no identity, which is written last. Such a directory can
 * be used again. Its key is kept, because an operator may have made it before the founding.
 */
#ifndef BLX_OFFLINE_CUT_OFF_H
#define BLX_OFFLINE_CUT_OFF_H

#include "core/base/error.h"
#include "core/os/files.h"

/* The note of a bootstrap that has found a sign of an earlier member. It does not hinder a join. */
#define BLX__EARLIER_FILE "earlier-member"

/* Checks whether a member can be created in dir. It must not exist, be empty, or hold only
 * such remains. BLX_EINUSE: error names what else it holds. */
int blx__cut_off_check(const struct blx__files *files, const char *dir, blx_error *error);

/* Removes the files of an unfinished log and unfinished snapshots, and marks the directory as
 * unfinished. The caller must hold the lock. */
int blx__cut_off_clear(const struct blx__files *files, const char *dir, blx_error *error);

/* Removes that mark. Call it when the identity is written. */
void blx__cut_off_unmark(const struct blx__files *files, const char *dir);

#endif
