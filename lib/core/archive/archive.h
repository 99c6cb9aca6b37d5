/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a tar or zip archive to its last byte. A host and a dry run both use this reader and
 * listing.h, so they accept the same archives (docs/design/programs.md). Blocks. Any thread.
 */
#ifndef BLX_ARCHIVE_ARCHIVE_H
#define BLX_ARCHIVE_ARCHIVE_H

#include "core/base/error.h"

#include <stddef.h>
#include <stdint.h>

/* The most bytes of content that a visitor gets at a time. */
#define BLX__ARCHIVE_CHUNK 65536

enum blx__archive_type {
	BLX__ARCHIVE_FILE,
	BLX__ARCHIVE_DIRECTORY,
	BLX__ARCHIVE_SYMLINK,
	BLX__ARCHIVE_HARDLINK,
	BLX__ARCHIVE_SPECIAL
};

/* As the archive has it, without any check. */
struct blx__archive_entry {
	enum blx__archive_type type;
	unsigned mode;
	uint64_t size;
	const char *path;
	const char *target; /* of a link; otherwise empty */
};

/* A code other than 0 ends the reading. The content of a file follows its entry. */
struct blx__archive_visitor {
	int (*entry)(void *data, const struct blx__archive_entry *entry, blx_error *error);
	int (*content)(void *data, const void *bytes, size_t len, blx_error *error);
	void *data;
};

struct blx__archive;

/* Loads the libraries, so that the reading opens no file. BLX_ENOSYS: this build or this machine
 * lacks one. BLX_ENOMEM. */
int blx__archive_create(struct blx__archive **ret_archive, blx_error *error);
void blx__archive_destroy(struct blx__archive *archive); /* NULL is allowed */

/* Call it once. A damage may show after the last entry. BLX_EINVAL: the file is no valid archive.
 * BLX_EIO, BLX_ENOMEM, or the code of the visitor. */
int blx__archive_read(struct blx__archive *archive, int fd,
	const struct blx__archive_visitor *visitor, blx_error *error);

#endif
