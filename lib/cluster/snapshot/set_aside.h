/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The snapshots in which a rebuild sets replicas aside. A stopped member cannot know whether its
 * replica is the last one of its group. So the rebuild writes such a file before it empties the
 * replica, the member deletes the file once the group does without it (member/refill.h), and until
 * then a recovery reads it (offline/sources.h). A running member that loses a file writes them too
 * (member/dir_watch.h). All calls block.
 *
 *	before-rebuild-<group, 3 digits>-<name of a snapshot>     in the data directory
 */
#ifndef BLX_SNAPSHOT_SET_ASIDE_H
#define BLX_SNAPSHOT_SET_ASIDE_H

#include "core/base/error.h"
#include "core/os/files.h"

struct blx__image;

/* Writes the file durably. The files of earlier rebuilds stay. */
int blx__set_aside_write(const struct blx__files *files, const char *dir, unsigned group,
	const struct blx__image *image, blx_error *error);

/* Calls cb with the name of each complete file. */
int blx__set_aside_list(const struct blx__files *files, const char *dir,
	void (*cb)(const char *name, unsigned group, void *data), void *data, blx_error *error);

/* Removes all files, also incomplete ones. */
int blx__set_aside_remove(const struct blx__files *files, const char *dir, blx_error *error);

#endif
