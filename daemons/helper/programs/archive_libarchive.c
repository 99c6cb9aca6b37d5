/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the entries of the archive on standard input by libarchive, in the child. The helper
 * discards them unless RECORD_END follows, so a damage may show after the last one.
 *
 * The locale must stay "C". In any other, libarchive normalizes names that are marked as UTF-8. In
 * this one it warns that it cannot convert them, and returns the bytes of a tar archive's name, and
 * no name for a zip archive.
 */
#include "archive_reader.h"

#include "core/base/lazy_library.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>
#include <zlib.h>

#define SONAME "libarchive.so.13"

/* Far beyond the limit of a path, so that the helper sees that a longer one exceeds it. */
#define PATH_CUT 16384

static struct libarchive lib;
static char body[PROGRAM_CHUNK];

static bool load(void)
{
	void *library = blx__lazy_library_open(SONAME, BLX__ARCHIVE_DIR "/" SONAME);
	bool ok = library != NULL;

#define FIND(name) ok = ok && blx__lazy_library_find(library, "archive_" #name, (void *)&lib.name);
	LIBARCHIVE_FUNCTIONS(FIND)
	return ok && blx__lazy_library_find(library, "archive_errno", (void *)&lib.error_number);
}

__attribute__((noreturn)) static void fail(struct archive *archive)
{
	PACKAGE_FAIL("%s", reader_error(&lib, archive));
}

/* ---- an entry ---------------------------------------------------------------------- */

static enum record_type type_of(struct archive_entry *entry, const char *path)
{
	unsigned type = lib.entry_filetype(entry);
	bool has_slash = path[0] != '\0' && path[strlen(path) - 1] == '/';

	return lib.entry_hardlink(entry) != NULL ? RECORD_HARDLINK
	       : type == AE_IFREG                ? (has_slash ? RECORD_DIRECTORY : RECORD_FILE)
	       : type == AE_IFDIR                ? RECORD_DIRECTORY
	       : type == AE_IFLNK                ? RECORD_SYMLINK
						 : RECORD_SPECIAL;
}

static void send_content(struct archive *archive, const char *path, la_int64_t size)
{
	la_int64_t sent = 0;
	la_ssize_t len;

	do {
		len = lib.read_data(archive, body, sizeof body);
		/* libarchive may report the end once before the last hole of a sparse file. */
		if (len == 0 && sent < size) {
			len = lib.read_data(archive, body, sizeof body);
		}
		if (len < 0) {
			fail(archive);
		}
		if (len > 0) {
			child_send((struct record_head){.type = RECORD_DATA, .len = (uint32_t)len},
				body);
		}
		sent += len;
	} while (len > 0);
	if (sent != size) {
		PACKAGE_FAIL("\"%.100s\" has another size than its header says", path);
	}
}

static void send_entry(struct archive *archive, struct archive_entry *entry, const char *path)
{
	enum record_type type = type_of(entry, path);
	const char *target =
		type == RECORD_HARDLINK ? lib.entry_hardlink(entry) : lib.entry_symlink(entry);
	la_int64_t size = lib.entry_size(entry);
	int len = snprintf(body, sizeof body, "%.*s%c%.*s", PATH_CUT, path, '\0', PATH_CUT,
		target != NULL ? target : "");

	child_send((struct record_head){.type = (uint16_t)type,
			   .mode = (uint16_t)lib.entry_perm(entry),
			   .size = size > 0 ? (uint64_t)size : 0,
			   .len = (uint32_t)len},
		body);
	if (type == RECORD_FILE) {
		send_content(archive, path, size);
	}
}

/* ---- tar --------------------------------------------------------------------------- */

static la_ssize_t on_tar_read(struct archive *archive, void *data, const void **ret_bytes)
{
	return (la_ssize_t)stream_read(ret_bytes);
}

/* False: the package does not begin like a tar archive. */
static bool send_tar(void)
{
	struct archive *archive = reader_create(&lib);
	struct archive_entry *entry;
	int rv;

	stream_open(&lib);
	(void)lib.read_support_format_tar(archive);
	if (lib.read_open(archive, NULL, NULL, on_tar_read, NULL) != ARCHIVE_OK) {
		return false;
	}
	while ((rv = lib.read_next_header(archive, &entry)) != ARCHIVE_EOF) {
		bool is_unconverted = rv == ARCHIVE_WARN && lib.error_number(archive) == EILSEQ;

		if ((rv != ARCHIVE_OK && !is_unconverted) || lib.entry_pathname(entry) == NULL) {
			fail(archive);
		}
		send_entry(archive, entry, lib.entry_pathname(entry));
	}
	stream_check_end((uint64_t)lib.read_header_position(archive));
	return true;
}

/* ---- zip --------------------------------------------------------------------------- */

/* libarchive verifies the CRC only of a file. */
static void check_link(struct archive_entry *entry, const struct zip_entry *listed)
{
	const char *target = lib.entry_symlink(entry);

	if (target != NULL &&
		crc32(0, (const Bytef *)target, (uInt)strlen(target)) != listed->crc) {
		PACKAGE_FAIL("the link \"%.100s\" has a wrong CRC", listed->path);
	}
}

/* False: the package does not end like a zip archive. */
static bool send_zip(void)
{
	struct archive *archive = reader_create(&lib);
	struct archive_entry *entry;
	struct zip_entry listed;

	if (!zip_open()) {
		return false;
	}
	(void)lib.read_support_format_zip_seekable(archive);
	if (lseek(STDIN_FILENO, 0, SEEK_SET) != 0 ||
		lib.read_open_fd(archive, STDIN_FILENO, PROGRAM_CHUNK) != ARCHIVE_OK) {
		fail(archive);
	}
	while (zip_next(&listed)) {
		int rv = lib.read_next_header(archive, &entry);
		bool is_unconverted = rv == ARCHIVE_WARN && lib.entry_pathname(entry) == NULL;

		if (rv != ARCHIVE_OK && !is_unconverted) {
			fail(archive);
		}
		check_link(entry, &listed);
		send_entry(archive, entry, listed.path);
	}
	if (lib.read_next_header(archive, &entry) != ARCHIVE_EOF) {
		fail(archive);
	}
	return true;
}

void child_read_archive(const char *unused)
{
	if (!load()) {
		child_fail(RECORD_MISSING, "this host cannot load " SONAME "; install libarchive");
	}
	child_confine();
	if (!send_tar() && !send_zip()) {
		PACKAGE_FAIL("it has no tar header at its start, and no zip directory at its end");
	}
}
