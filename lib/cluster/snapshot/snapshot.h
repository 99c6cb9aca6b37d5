/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes the image of the store to a file, and loads it again. The file is a plain SQLite
 * database that opens in the sqlite3 shell:
 *
 *	kv(path, value, create_revision, revision, version, keep)
 *	session(id, state)        what the state machine remembers about its callers
 *	due(map, key, state)      conditions that are not checked yet; usually none
 *	member(id, name, address, role)
 *	meta(key, value)          format, cluster_id, revision, index, term, time_ms, ...
 *
 * A value that is UTF-8 without NUL is stored as TEXT, so that json_extract() works on it. Any
 * other value is stored as BLOB. Both load as the same bytes. The column keep has the value's
 * conditions (kv/keep.h), and is NULL for most values. Unsigned 64-bit numbers (ids) are
 * stored as SQLite's signed integers with the same bits. A file is written under another name,
 * synced and renamed into place, so a file with the final name is always complete.
 *
 * All calls block, for seconds if the store is large. Call them before the loop starts or in a
 * worker, never on the loop thread. They keep no state between calls. An image is read-only, so
 * writing it disturbs nothing.
 */
#ifndef BLX_SNAPSHOT_SNAPSHOT_H
#define BLX_SNAPSHOT_SNAPSHOT_H

#include "core/base/error.h"
#include "core/os/files.h"
#include "store/machine/image.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/* Increased when an older reader can no longer understand the file. The format of each release
 * keeps its reader: tests/releases/. */
#define BLX__SNAPSHOT_FORMAT 5

/* The format of the first release, whose entries have format 1. It is only read. It lacks the table
 * due and the extension of meta, calls the column revision mod_revision, and has other sessions
 * (machine/session/caller_v1.h). */
#define BLX__SNAPSHOT_FORMAT_V1 2

/* application_id in the header of the database, "BLXD". */
#define BLX__SNAPSHOT_APPLICATION_ID 0x424c5844

/* The limit for the texts of the member table and for the product name. A longer text is
 * damaged. */
#define BLX__SNAPSHOT_TEXT_MAX 255

/* More members than any cluster has. Limits the memory that a damaged file can make us use. */
#define BLX__SNAPSHOT_MEMBERS_MAX 1024

/* How a long call reaches the disk, reports its progress, and is canceled. */
struct blx__snapshot_ctl {
	const struct blx__files *files; /* the only field that must be set */
	/* Any thread may set it. The call then ends with BLX_ECANCELED within some tens of
	 * milliseconds, plus the time to free what it has loaded so far. */
	const atomic_bool *cancel;
	/* Reports the rows or bytes done, on the thread of the call. total is 0 if unknown. */
	void (*progress)(uint64_t done, uint64_t total, void *data);
	void *data;
	/* The CRC-32C that the file had when it was written; NULL if unknown. A load of a file that
	 * still has it leaves out SQLite's check of trees and pages, and checks all else. */
	const uint32_t *written_crc;
	/* Lets two threads load a large file that has that CRC (os/env.h). */
	void (*run_two)(void *(*run)(void *), void *first, void *second);
};

/* A member as listed in the file, for people and for recovery. Nothing here depends on it. */
struct blx__snapshot_member {
	uint64_t id;
	const char *name;
	const char *address;
	const char *role; /* "voter", "standby", "spare" */
};

/* How current a backup was when it was saved. These numbers are stored in the file. */
enum blx__snapshot_consistency {
	BLX__SNAPSHOT_UNKNOWN = 0,    /* a member's own snapshot, or a backup of release 0.1 */
	BLX__SNAPSHOT_CONFIRMED = 1,  /* it has every write that was acknowledged before */
	BLX__SNAPSHOT_STALE = 2,      /* no majority has confirmed it */
	BLX__SNAPSHOT_NOT_PRIMARY = 3 /* confirmed, but by a follower or a demoted cluster */
};

struct blx__snapshot_write_opts {
	struct blx__snapshot_ctl ctl;
	const char *path;               /* the final path; an existing file is replaced */
	const struct blx__image *image; /* borrowed until return */
	const struct blx__snapshot_member *members; /* borrowed until return */
	size_t members_count;
	const char *product; /* name and version of the program; may be NULL */
	enum blx__snapshot_consistency consistency;
};

/* The properties of a file. */
struct blx__snapshot_info {
	struct blx__image_meta meta;
	uint64_t hash; /* blx__image_hash() of the content */
	uint64_t items;
	uint64_t sessions;
	uint64_t size; /* of the file in bytes */
	uint32_t crc;  /* CRC-32C of the whole file; 0 from inspect, which does not compute it */
	uint32_t format;
	enum blx__snapshot_consistency consistency;
	bool has_ledger_v6; /* only for writing: older releases cannot read the ledger */
	char product[BLX__SNAPSHOT_TEXT_MAX + 1];
	/* blx__snapshot_write() does not fill these in. */
	struct blx__snapshot_member *members; /* owned, with its texts */
	size_t members_count;
};

/* Frees what the struct owns. A zeroed struct is allowed. */
void blx__snapshot_info_finish(struct blx__snapshot_info *info);

/*
 * Writes the image to opts->path, either completely and durably or not at all. ret_info may be
 * NULL. Fails with BLX_ECANCELED, BLX_ENOMEM, or BLX_ENOSPC and BLX_EIO from the disk.
 */
int blx__snapshot_write(const struct blx__snapshot_write_opts *opts,
	struct blx__snapshot_info *ret_info, blx_error *error);

/*
 * Loads a file. Returns an image only after all checks have passed: that the file is a sound
 * database of ours, and every path, every revision, the counts and the hash of the content.
 * ret_info may be NULL; else the caller finishes it. The caller owns the reference *ret_image.
 * BLX_ENOENT: no such file. BLX_ECORRUPT: the message says what is wrong and what to do.
 * BLX_EVERSION: the format is newer. BLX_ECANCELED.
 */
int blx__snapshot_load(const char *path, const struct blx__snapshot_ctl *ctl,
	struct blx__image **ret_image, struct blx__snapshot_info *ret_info, blx_error *error);

/* Does all checks of blx__snapshot_load(), but returns no image. */
int blx__snapshot_verify(const char *path, const struct blx__snapshot_ctl *ctl,
	struct blx__snapshot_info *ret_info, blx_error *error);

/*
 * Reads only the description of the file and its members. This is cheap, and does not show that
 * the rest is sound. Fails like blx__snapshot_load().
 */
int blx__snapshot_inspect(const struct blx__files *files, const char *path,
	struct blx__snapshot_info *ret_info, blx_error *error);

#endif
