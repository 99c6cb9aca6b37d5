/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decompresses the package, up to its last byte. A reader of tar archives stops at the end marker,
 * which precedes the checksum of the compression, and it also takes the end of its input for that
 * marker. zlib reads gzip, because libarchive verifies neither its CRC nor its length.
 */
#include "archive_reader.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#define TAR_BLOCK 512
#define GZIP_ONLY 16 /* added to the window bits of zlib */

static struct {
	const struct libarchive *lib;
	struct archive *raw; /* reads all but gzip; NULL: the package is gzip */
	z_stream gzip;
	uint64_t gzip_offset; /* in the package, of the byte that follows "in" */
	bool has_gzip_ended;
	uint64_t len;       /* of what was returned */
	uint64_t zeros_len; /* at the end of that */
	uint8_t in[PROGRAM_CHUNK];
	uint8_t out[PROGRAM_CHUNK];
} stream;

static size_t count_last_zeros(const uint8_t *bytes, size_t len)
{
	size_t count = 0;

	while (count < len && bytes[len - 1 - count] == 0) {
		count++;
	}
	return count;
}

/* ---- the package ------------------------------------------------------------------- */

size_t package_read(void *ret_bytes, size_t len, uint64_t offset)
{
	size_t done = 0;
	ssize_t count = 1;

	while (done < len && count > 0 && offset <= (uint64_t)INT64_MAX - len) {
		count = pread(
			STDIN_FILENO, (char *)ret_bytes + done, len - done, (off_t)(offset + done));
		if (count < 0) {
			child_fail(RECORD_FAILURE, "read the package: %s", strerror(errno));
		}
		done += (size_t)count;
	}
	return done;
}

void package_check_end(uint64_t offset)
{
	uint8_t bytes[4096];

	for (size_t len; (len = package_read(bytes, sizeof bytes, offset)) > 0; offset += len) {
		if (count_last_zeros(bytes, len) < len) {
			PACKAGE_FAIL("other data follows its end");
		}
	}
}

/* ---- gzip -------------------------------------------------------------------------- */

static bool is_gzip_at(uint64_t offset)
{
	uint8_t magic[3];

	return package_read(magic, sizeof magic, offset) == sizeof magic &&
	       memcmp(magic, "\x1f\x8b\x08", sizeof magic) == 0;
}

/* A file may have several members (RFC 1952, 2.2). */
static void end_member(void)
{
	uint64_t offset = stream.gzip_offset - stream.gzip.avail_in;

	stream.has_gzip_ended = !is_gzip_at(offset);
	if (stream.has_gzip_ended) {
		package_check_end(offset);
	}
	(void)inflateReset(&stream.gzip);
}

static size_t read_gzip(void)
{
	z_stream *gzip = &stream.gzip;

	gzip->next_out = stream.out;
	gzip->avail_out = sizeof stream.out;
	while (gzip->avail_out > 0 && !stream.has_gzip_ended) {
		int rv;

		if (gzip->avail_in == 0) {
			gzip->next_in = stream.in;
			gzip->avail_in =
				(uInt)package_read(stream.in, sizeof stream.in, stream.gzip_offset);
			stream.gzip_offset += gzip->avail_in;
		}
		rv = inflate(gzip, Z_NO_FLUSH);
		if (rv == Z_STREAM_END) {
			end_member();
		} else if (rv == Z_BUF_ERROR) {
			PACKAGE_FAIL("its gzip data is cut off");
		} else if (rv != Z_OK) {
			PACKAGE_FAIL("its gzip data is damaged: %s",
				gzip->msg != NULL ? gzip->msg : zError(rv));
		}
	}
	return sizeof stream.out - gzip->avail_out;
}

/* ---- the other compressions, and none ---------------------------------------------- */

__attribute__((noreturn)) static void fail_raw(void)
{
	PACKAGE_FAIL("its data is damaged or cut off: %s", reader_error(stream.lib, stream.raw));
}

static void open_raw(void)
{
	const struct libarchive *lib = stream.lib;
	struct archive_entry *entry;

	stream.raw = reader_create(lib);
	(void)lib->read_support_filter_bzip2(stream.raw);
	(void)lib->read_support_filter_xz(stream.raw);
	(void)lib->read_support_filter_zstd(stream.raw);
	(void)lib->read_support_format_raw(stream.raw);
	if (lib->read_open_fd(stream.raw, STDIN_FILENO, PROGRAM_CHUNK) != ARCHIVE_OK ||
		lib->read_next_header(stream.raw, &entry) != ARCHIVE_OK) {
		fail_raw();
	}
}

static size_t read_raw(void)
{
	la_ssize_t len = stream.lib->read_data(stream.raw, stream.out, sizeof stream.out);

	if (len < 0) {
		fail_raw();
	}
	if (len == 0) {
		package_check_end((uint64_t)stream.lib->filter_bytes(stream.raw, -1));
	}
	return (size_t)len;
}

/* ---- the stream -------------------------------------------------------------------- */

void stream_open(const struct libarchive *lib)
{
	stream.lib = lib;
	if (package_read(stream.in, 1, 0) == 0) {
		PACKAGE_FAIL("it is empty");
	}
	if (!is_gzip_at(0)) {
		open_raw();
	} else if (inflateInit2(&stream.gzip, MAX_WBITS + GZIP_ONLY) != Z_OK) {
		child_fail(RECORD_FAILURE, "read the archive: zlib cannot start");
	}
}

size_t stream_read(const void **ret_bytes)
{
	size_t len = stream.raw != NULL ? read_raw() : read_gzip();
	size_t zeros_len = count_last_zeros(stream.out, len);

	stream.len += len;
	stream.zeros_len = zeros_len + (zeros_len == len ? stream.zeros_len : 0);
	*ret_bytes = stream.out;
	return len;
}

void stream_check_end(uint64_t offset)
{
	const void *bytes;

	while (stream_read(&bytes) > 0) {
	}
	if (stream.len < offset + TAR_BLOCK) {
		PACKAGE_FAIL("it is cut off, because the end marker of tar is missing");
	}
	if (stream.len - stream.zeros_len > offset) {
		PACKAGE_FAIL("other data follows the end marker of tar");
	}
}
