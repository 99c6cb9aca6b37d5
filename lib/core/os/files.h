/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file system as a table. Calls block. Make them before the loop runs or from a worker,
 * never on the loop thread. Paths are complete. Every call returns 0 or a negative code. If
 * it fails and error is not NULL, error names the path and has the system's message. Files
 * are made with mode 0600, directories with 0700. Files are opened with O_CLOEXEC and
 * O_NOFOLLOW. Offsets and lengths are in bytes. BLX_EBUSY: no file descriptor is free, and the
 * call has done nothing.
 */
#ifndef BLX_SYS_FILES_H
#define BLX_SYS_FILES_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__data_dir;
struct blx__files;

/* An open file. Used by one thread at a time. */
struct blx__file {
	const struct blx__files *files;
	char *path; /* owned */
};

struct blx__file_id {
	uint64_t device;
	uint64_t inode;
};

enum blx__open_flags {
	BLX__OPEN_READ = 0,      /* for reading only */
	BLX__OPEN_WRITE = 1,     /* for reading and writing */
	BLX__OPEN_CREATE = 2,    /* make the file if it does not exist */
	BLX__OPEN_EXCLUSIVE = 4, /* with CREATE: fail if the file exists (BLX_EEXIST) */
	BLX__OPEN_DIRECT = 8,    /* bypass the page cache where the system can; buffers, offsets
				  * and lengths must then be multiples of 4096 */
	BLX__OPEN_DSYNC = 16,    /* each write is durable when it returns */
	BLX__OPEN_SECRET = 32    /* fail if every user may read the file (BLX_EPERM) */
};

struct blx__files_ops {
	int (*open)(const struct blx__files *files, const char *path, unsigned flags,
		struct blx__file **ret_file, blx_error *error);
	void (*close)(struct blx__file *file);
	/* Writes all len bytes, or fails. */
	int (*write)(struct blx__file *file, const void *data, size_t len, uint64_t offset,
		blx_error *error);
	/* Reads at most len bytes. *ret_len is less only at the end of the file. */
	int (*read)(struct blx__file *file, void *data, size_t len, uint64_t offset,
		size_t *ret_len, blx_error *error);
	int (*sync)(struct blx__file *file, blx_error *error); /* fdatasync */
	/* Reserves blocks for [0, size) and makes the file that long. */
	int (*allocate)(struct blx__file *file, uint64_t size, blx_error *error);
	int (*truncate)(struct blx__file *file, uint64_t size, blx_error *error);
	int (*size)(struct blx__file *file, uint64_t *ret_size, blx_error *error);
	int (*rename)(
		const struct blx__files *files, const char *from, const char *to, blx_error *error);
	int (*remove)(const struct blx__files *files, const char *path, blx_error *error);
	/* BLX_OK if the directory exists already. */
	int (*make_dir)(const struct blx__files *files, const char *path, blx_error *error);
	/* Makes the creation, renaming and removal of names in the directory durable. */
	int (*sync_dir)(const struct blx__files *files, const char *path, blx_error *error);
	/* Calls cb with each name in the directory except . and .., in ascending byte order. */
	int (*list)(const struct blx__files *files, const char *path,
		void (*cb)(const char *name, void *data), void *data, blx_error *error);
	/* Free bytes of the file system that holds path, for an ordinary user. */
	int (*free_space)(const struct blx__files *files, const char *path, uint64_t *ret_bytes,
		blx_error *error);
	/* Takes a lock that lasts until the file is closed. It is exclusive, or shared if the file
	 * is open for reading only. BLX_EINUSE: another holder has it. */
	int (*lock)(struct blx__file *file, blx_error *error);
	/* Tells which file the path names. NULL: nobody else changes this file system. */
	int (*identify)(
		const struct blx__files *files, const char *path, struct blx__file_id *ret_id);
};

struct blx__files {
	const struct blx__files_ops *ops;
	void *impl;
	const struct blx__data_dir
		*data_dir; /* borrowed; for the host's file system; may be NULL */
};

/* The host's own file system. */
extern const struct blx__files blx__files_posix;

#endif
