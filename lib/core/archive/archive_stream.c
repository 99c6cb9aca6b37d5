/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decompresses the package, up to its last byte. A reader of tar archives stops at the end marker,
 * which precedes the checksum of the compression, and it also takes the end of its input for that
 * marker. zlib reads gzip, because libarchive verifies neither its CRC nor its length.
 */
#include "core/archive/archive_impl.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define TAR_BLOCK 512
#define GZIP_ONLY 16 /* added to the window bits of zlib */

static size_t count_last_zeros(const uint8_t *bytes, size_t len)
{
	size_t count = 0;

	while (count < len && bytes[len - 1 - count] == 0) {
		count++;
	}
	return count;
}

/* ---- the package ------------------------------------------------------------------- */

size_t blx__archive_pread(
	struct blx__archive *archive, void *ret_bytes, size_t len, uint64_t offset)
{
	size_t done = 0;
	ssize_t count = 1;

	while (blx__archive_ok(archive) && done < len && count > 0 &&
		offset <= (uint64_t)INT64_MAX - len) {
		count = pread(
			archive->fd, (char *)ret_bytes + done, len - done, (off_t)(offset + done));
		if (count < 0) {
			ARCHIVE_FAIL(archive, BLX_EIO, "read the package: %s", strerror(errno));
			return 0;
		}
		done += (size_t)count;
	}
	return done;
}

void blx__archive_check_end(struct blx__archive *archive, uint64_t offset)
{
	uint8_t bytes[4096];

	for (size_t len; (len = blx__archive_pread(archive, bytes, sizeof bytes, offset)) > 0;
		offset += len) {
		if (count_last_zeros(bytes, len) < len) {
			ARCHIVE_REFUSE(archive, "other data follows its end");
		}
	}
}

/* ---- gzip -------------------------------------------------------------------------- */

static bool is_gzip_at(struct blx__archive *archive, uint64_t offset)
{
	uint8_t magic[3];

	return blx__archive_pread(archive, magic, sizeof magic, offset) == sizeof magic &&
	       memcmp(magic, "\x1f\x8b\x08", sizeof magic) == 0;
}

/* A file may have several members (RFC 1952, 2.2). */
static void end_member(struct blx__archive *archive)
{
	uint64_t offset = archive->stream.gzip_offset - archive->stream.gzip.avail_in;

	archive->stream.has_gzip_ended = !is_gzip_at(archive, offset);
	if (archive->stream.has_gzip_ended) {
		blx__archive_check_end(archive, offset);
	}
	(void)archive->lib.inflateReset(&archive->stream.gzip);
}

static size_t read_gzip(struct blx__archive *archive)
{
	z_stream *gzip = &archive->stream.gzip;

	gzip->next_out = archive->stream.out;
	gzip->avail_out = sizeof archive->stream.out;
	while (blx__archive_ok(archive) && gzip->avail_out > 0 && !archive->stream.has_gzip_ended) {
		int rv;

		if (gzip->avail_in == 0) {
			gzip->next_in = archive->stream.in;
			gzip->avail_in = (uInt)blx__archive_pread(archive, archive->stream.in,
				sizeof archive->stream.in, archive->stream.gzip_offset);
			archive->stream.gzip_offset += gzip->avail_in;
		}
		rv = archive->lib.inflate(gzip, Z_NO_FLUSH);
		if (rv == Z_STREAM_END) {
			end_member(archive);
		} else if (rv == Z_BUF_ERROR) {
			ARCHIVE_REFUSE(archive, "its gzip data is cut off");
		} else if (rv != Z_OK) {
			ARCHIVE_REFUSE(archive, "its gzip data is damaged: %s",
				gzip->msg != NULL ? gzip->msg : "zlib gives no cause");
		}
	}
	return sizeof archive->stream.out - gzip->avail_out;
}

/* ---- the other compressions, and none ---------------------------------------------- */

static void fail_raw(struct blx__archive *archive)
{
	ARCHIVE_REFUSE(archive, "its data is damaged or cut off: %s",
		blx__archive_cause(archive, archive->stream.raw));
}

static void open_raw(struct blx__archive *archive)
{
	const struct libraries *lib = &archive->lib;
	struct archive_entry *entry;

	archive->stream.raw = blx__archive_new_reader(archive);
	if (archive->stream.raw == NULL) {
		return;
	}
	(void)lib->read_support_filter_bzip2(archive->stream.raw);
	(void)lib->read_support_filter_xz(archive->stream.raw);
	(void)lib->read_support_filter_zstd(archive->stream.raw);
	(void)lib->read_support_format_raw(archive->stream.raw);
	if (lseek(archive->fd, 0, SEEK_SET) != 0 ||
		lib->read_open_fd(archive->stream.raw, archive->fd, BLX__ARCHIVE_CHUNK) !=
			ARCHIVE_OK ||
		lib->read_next_header(archive->stream.raw, &entry) != ARCHIVE_OK) {
		fail_raw(archive);
	}
}

static size_t read_raw(struct blx__archive *archive)
{
	la_ssize_t len = archive->lib.read_data(
		archive->stream.raw, archive->stream.out, sizeof archive->stream.out);

	if (len < 0) {
		fail_raw(archive);
		return 0;
	}
	if (len == 0) {
		blx__archive_check_end(
			archive, (uint64_t)archive->lib.filter_bytes(archive->stream.raw, -1));
	}
	return (size_t)len;
}

/* ---- the stream -------------------------------------------------------------------- */

void blx__archive_stream_open(struct blx__archive *archive)
{
	if (blx__archive_pread(archive, archive->stream.in, 1, 0) == 0) {
		ARCHIVE_REFUSE(archive, "it is empty");
	} else if (!is_gzip_at(archive, 0)) {
		open_raw(archive);
	} else if (archive->lib.inflateInit2_(&archive->stream.gzip, MAX_WBITS + GZIP_ONLY,
			   ZLIB_VERSION, (int)sizeof(z_stream)) == Z_OK) {
		archive->stream.has_gzip = true;
	} else {
		ARCHIVE_FAIL(archive, BLX_ENOMEM, "read the archive: zlib cannot start");
	}
}

void blx__archive_stream_finish(struct blx__archive *archive)
{
	if (archive->stream.raw != NULL) {
		(void)archive->lib.read_free(archive->stream.raw);
	}
	if (archive->stream.has_gzip) {
		(void)archive->lib.inflateEnd(&archive->stream.gzip);
	}
}

size_t blx__archive_stream_read(struct blx__archive *archive, const void **ret_bytes)
{
	size_t len = !blx__archive_ok(archive)     ? 0
		     : archive->stream.raw != NULL ? read_raw(archive)
						   : read_gzip(archive);
	size_t zeros_len = count_last_zeros(archive->stream.out, len);

	archive->stream.len += len;
	archive->stream.zeros_len = zeros_len + (zeros_len == len ? archive->stream.zeros_len : 0);
	*ret_bytes = archive->stream.out;
	return len;
}

void blx__archive_stream_check_end(struct blx__archive *archive, uint64_t offset)
{
	const void *bytes;

	while (blx__archive_stream_read(archive, &bytes) > 0) {
	}
	if (archive->stream.len < offset + TAR_BLOCK) {
		ARCHIVE_REFUSE(archive, "it is cut off, because the end marker of tar is missing");
	}
	if (archive->stream.len - archive->stream.zeros_len > offset) {
		ARCHIVE_REFUSE(archive, "other data follows the end marker of tar");
	}
}
