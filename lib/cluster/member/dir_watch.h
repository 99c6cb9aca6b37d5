/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that a file is gone which the next start needs: the lock, the mark, a segment of the log
 * or a replica's snapshot. The member has its state in memory and its log open, so its writes would
 * succeed, and be gone at that start.
 *
 * The same may have happened on every member. So if the directory is still its own, the member
 * also sets its replicas aside there, where a recovery finds them (snapshot/set_aside.h).
 */
#ifndef BLX_MEMBER_DIR_WATCH_H
#define BLX_MEMBER_DIR_WATCH_H

#include "core/base/error.h"

struct blx__node;

/* Adds a module, unless nobody else changes the file system. Call before the member begins.
 * BLX_ENOMEM. */
int blx__dir_watch_open(struct blx__node *node, blx_error *error);

#endif
