/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts that read the archive on standard input, in the child. Each function ends the process
 * with RECORD_FAILURE if the archive is damaged.
 */
#ifndef BLX_HELPER_ARCHIVE_READER_H
#define BLX_HELPER_ARCHIVE_READER_H

#include "child.h"

#include <archive.h>
#include <archive_entry.h>

#define LIBARCHIVE_FUNCTIONS(F)                                                                    \
	F(read_new)                                                                                \
	F(read_support_filter_bzip2)                                                               \
	F(read_support_filter_xz)                                                                  \
	F(read_support_filter_zstd)                                                                \
	F(read_support_format_raw)                                                                 \
	F(read_support_format_tar)                                                                 \
	F(read_support_format_zip_seekable)                                                        \
	F(read_open)                                                                               \
	F(read_open_fd)                                                                            \
	F(read_next_header)                                                                        \
	F(read_header_position)                                                                    \
	F(read_data)                                                                               \
	F(filter_bytes)                                                                            \
	F(error_string)                                                                            \
	F(entry_pathname)                                                                          \
	F(entry_symlink)                                                                           \
	F(entry_hardlink)                                                                          \
	F(entry_filetype)                                                                          \
	F(entry_perm)                                                                              \
	F(entry_size)

struct libarchive {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member */
#define LIBARCHIVE_DECLARE(name) __typeof__(archive_##name) *name;
	LIBARCHIVE_FUNCTIONS(LIBARCHIVE_DECLARE)
	__typeof__(archive_errno) *error_number;
};

#define PACKAGE_FAIL(...)                                                                          \
	child_fail(RECORD_FAILURE, "the package is no valid tar or zip archive: " __VA_ARGS__)

static inline struct archive *reader_create(const struct libarchive *lib)
{
	struct archive *reader = lib->read_new();

	if (reader == NULL) {
		child_fail(RECORD_FAILURE, "read the archive: out of memory");
	}
	return reader;
}

static inline const char *reader_error(const struct libarchive *lib, struct archive *reader)
{
	const char *why = lib->error_string(reader);

	return why != NULL ? why : "it is damaged";
}

/* ---- archive_stream.c: the package's bytes, and the tar archive in them ---- */

/* Returns fewer than len bytes only at the end of the package. */
size_t package_read(void *ret_bytes, size_t len, uint64_t offset);

/* The archive ends at this offset of the package. Only zeros may follow, as on a tape. */
void package_check_end(uint64_t offset);

void stream_open(const struct libarchive *lib);

/* Returns the next decompressed bytes, which stay valid until the next call. 0: there are no more,
 * and all checksums are right. */
size_t stream_read(const void **ret_bytes);

/* Reads the rest of the stream. The last entry of the tar archive has ended at this offset. */
void stream_check_end(uint64_t offset);

/* ---- archive_zip.c: the central directory of a zip archive ---- */

struct zip_entry {
	const char *path; /* valid until the next call */
	uint32_t crc;     /* of the content, or of the target of a link */
};

/* False: the package does not end like a zip archive. */
bool zip_open(void);

/* Returns the entries in the order of their data, as libarchive does. False: there are no more. */
bool zip_next(struct zip_entry *ret_entry);

#endif
