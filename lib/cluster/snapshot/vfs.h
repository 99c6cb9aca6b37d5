/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file system for SQLite on top of a blx__files. The image therefore goes through the same
 * functions as all other files (a simulated disk, a failing one), every error keeps its own
 * code and text, and each page checks for a cancel. One call of this layer owns one vfs, on one
 * thread, for one database file.
 *
 * The vfs has no locks, real journals, shared memory or temporary files, because our files have one
 * user while they are written and never change afterwards.
 */
#ifndef BLX_SNAPSHOT_VFS_H
#define BLX_SNAPSHOT_VFS_H

#include "cluster/snapshot/pages.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/error.h"
#include "core/os/files.h"

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

/* Linux's own limit. Longer paths are refused. */
#define BLX__VFS_PATH_MAX 4096

struct blx__vfs {
	sqlite3_vfs base;
	char name[32];
	const struct blx__snapshot_ctl *ctl; /* borrowed */
	blx_error error;                     /* the first disk error, or the cancel; code 0: none */
	uint64_t unsynced;                   /* bytes written since the last sync */
	bool is_read_only;                   /* whatever SQLite asks for */
	struct blx__pages *pages;            /* borrowed; records what is written; may be NULL */
};

/* Registers the vfs with SQLite under vfs->name. Fails with BLX_ENOMEM. */
int blx__vfs_init(struct blx__vfs *vfs, const struct blx__snapshot_ctl *ctl, blx_error *error);

/* Call this after the database is closed. */
void blx__vfs_finish(struct blx__vfs *vfs);

/* True if the caller has canceled. Stores the cancel in vfs->error. May pause (os/fiber.h). */
bool blx__vfs_cancelled(struct blx__vfs *vfs);

#endif
