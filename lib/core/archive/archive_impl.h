/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the files behind archive.h share. The reader remembers its first failure, and every later
 * read returns no bytes. So a loop needs no check of its own to end.
 */
#ifndef BLX_ARCHIVE_ARCHIVE_IMPL_H
#define BLX_ARCHIVE_ARCHIVE_IMPL_H

#include "core/archive/archive.h"

#include <archive.h>
#include <archive_entry.h>
#include <stdbool.h>
#include <zlib.h>

#define LIBARCHIVE_FUNCTIONS(F)                                                                    \
	F(read_free)                                                                               \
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

#define ZLIB_FUNCTIONS(F) F(crc32) F(inflate) F(inflateEnd) F(inflateInit2_) F(inflateReset)

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is the name of a member */
struct libraries {
#define LIBARCHIVE_DECLARE(name) __typeof__(archive_##name) *name;
#define ZLIB_DECLARE(name)       __typeof__(name) *name;
	LIBARCHIVE_FUNCTIONS(LIBARCHIVE_DECLARE)
	ZLIB_FUNCTIONS(ZLIB_DECLARE)
	__typeof__(archive_errno) *error_number;
};
/* NOLINTEND(bugprone-macro-parentheses) */

/* The decompressed bytes of the package. */
struct stream {
	struct archive *raw; /* owned; reads all but gzip. NULL: none */
	z_stream gzip;
	bool has_gzip;        /* it needs inflateEnd() */
	uint64_t gzip_offset; /* in the package, of the byte that follows "in" */
	bool has_gzip_ended;
	uint64_t len;       /* of what was returned */
	uint64_t zeros_len; /* at the end of that */
	uint8_t in[BLX__ARCHIVE_CHUNK];
	uint8_t out[BLX__ARCHIVE_CHUNK];
};

#define ZIP_CENTRAL_SIZE 46

/* The offsets of an entry's two headers. */
struct zip_headers {
	uint64_t local;
	uint64_t central;
};

struct zip {
	struct zip_headers *entries; /* owned; sorted by "local" */
	size_t count;
	size_t next;
	uint8_t record[ZIP_CENTRAL_SIZE + 2 * UINT16_MAX]; /* with its name and its extra fields */
	size_t name_len;
	size_t extra_len;
	char path[UINT16_MAX + 1];
};

struct blx__archive {
	struct libraries lib;
	int fd; /* borrowed, like the next */
	const struct blx__archive_visitor *visitor;
	blx_error error;        /* the first failure */
	struct archive *reader; /* owned; of the entries. NULL: none */
	struct stream stream;
	struct zip zip;
	char content[BLX__ARCHIVE_CHUNK];
};

static inline bool blx__archive_ok(const struct blx__archive *archive)
{
	return archive->error.code == 0;
}

#define ARCHIVE_FAIL(archive, code, ...)                                                           \
	((void)(blx__archive_ok(archive) && blx__error_set(&(archive)->error, code, __VA_ARGS__)))
#define ARCHIVE_REFUSE(archive, ...)                                                               \
	ARCHIVE_FAIL(                                                                              \
		archive, BLX_EINVAL, "the package is no valid tar or zip archive: " __VA_ARGS__)

/* NULL: out of memory. */
static inline struct archive *blx__archive_new_reader(struct blx__archive *archive)
{
	struct archive *reader = archive->lib.read_new();

	if (reader == NULL) {
		ARCHIVE_FAIL(archive, BLX_ENOMEM, "read the archive: out of memory");
	}
	return reader;
}

static inline const char *blx__archive_cause(
	const struct blx__archive *archive, struct archive *reader)
{
	const char *why = archive->lib.error_string(reader);

	return why != NULL ? why : "it is damaged";
}

/* ---- archive_stream.c: the package's bytes, and the tar archive in them ---- */

/* Returns fewer than len bytes only at the end of the package, or after a failure. */
size_t blx__archive_pread(
	struct blx__archive *archive, void *ret_bytes, size_t len, uint64_t offset);

/* The archive ends at this offset of the package. Only zeros may follow, as on a tape. */
void blx__archive_check_end(struct blx__archive *archive, uint64_t offset);

void blx__archive_stream_open(struct blx__archive *archive);
void blx__archive_stream_finish(struct blx__archive *archive);

/* Returns the next decompressed bytes, which stay valid until the next call. 0: there are no more,
 * and all checksums are right unless the reader has failed. */
size_t blx__archive_stream_read(struct blx__archive *archive, const void **ret_bytes);

/* Reads the rest of the stream. The last entry of the tar archive has ended at this offset. */
void blx__archive_stream_check_end(struct blx__archive *archive, uint64_t offset);

/* ---- archive_zip.c: the central directory of a zip archive ---- */

struct zip_entry {
	const char *path; /* valid until the next call */
	uint32_t crc;     /* of the content, or of the target of a link */
};

/* False: the package does not end like a zip archive, or the reader has failed. */
bool blx__archive_zip_open(struct blx__archive *archive);

/* Returns the entries in the order of their data, as libarchive does. False: there are no more, or
 * the reader has failed. */
bool blx__archive_zip_next(struct blx__archive *archive, struct zip_entry *ret_entry);

#endif
