/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the archive on standard input by libarchive, in the child. */
#include "child.h"

#include "core/base/lazy_library.h"

#include <archive.h>
#include <archive_entry.h>
#include <locale.h>
#include <stdio.h>
#include <unistd.h>

#define SONAME "libarchive.so.13"

/* Far beyond the limit of a path, so that the helper sees that a longer one exceeds it. */
#define PATH_CUT 16384

#define FUNCTIONS(F)                                                                               \
	F(read_new)                                                                                \
	F(read_support_filter_gzip)                                                                \
	F(read_support_filter_bzip2)                                                               \
	F(read_support_filter_xz)                                                                  \
	F(read_support_filter_zstd)                                                                \
	F(read_support_format_tar)                                                                 \
	F(read_support_format_zip)                                                                 \
	F(read_open_fd)                                                                            \
	F(read_next_header)                                                                        \
	F(read_data)                                                                               \
	F(error_string)                                                                            \
	F(entry_pathname)                                                                          \
	F(entry_symlink)                                                                           \
	F(entry_hardlink)                                                                          \
	F(entry_filetype)                                                                          \
	F(entry_perm)                                                                              \
	F(entry_size)

static struct {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member */
#define DECLARE(name) __typeof__(archive_##name) *name;
	FUNCTIONS(DECLARE)
} lib;

static char body[PROGRAM_CHUNK];

static bool load(void)
{
	void *library = blx__lazy_library_open(SONAME, BLX__ARCHIVE_DIR "/" SONAME);
	bool ok = library != NULL;

#define FIND(name) ok = ok && blx__lazy_library_find(library, "archive_" #name, (void *)&lib.name);
	FUNCTIONS(FIND)
	return ok;
}

__attribute__((noreturn)) static void fail(struct archive *archive)
{
	const char *why = archive != NULL ? lib.error_string(archive) : "out of memory";

	child_fail(RECORD_FAILURE, "the package is no valid tar or zip archive: %s",
		why != NULL ? why : "it is damaged");
}

static enum record_type type_of(struct archive_entry *entry)
{
	unsigned type = lib.entry_filetype(entry);

	return lib.entry_hardlink(entry) != NULL ? RECORD_HARDLINK
	       : type == AE_IFREG                ? RECORD_FILE
	       : type == AE_IFDIR                ? RECORD_DIRECTORY
	       : type == AE_IFLNK                ? RECORD_SYMLINK
						 : RECORD_SPECIAL;
}

static void send_entry(struct archive *archive, struct archive_entry *entry)
{
	enum record_type type = type_of(entry);
	const char *path = lib.entry_pathname(entry);
	const char *target =
		type == RECORD_HARDLINK ? lib.entry_hardlink(entry) : lib.entry_symlink(entry);
	la_int64_t size = lib.entry_size(entry);
	la_ssize_t len;

	if (path == NULL) {
		fail(archive);
	}
	len = snprintf(body, sizeof body, "%.*s%c%.*s", PATH_CUT, path, '\0', PATH_CUT,
		target != NULL ? target : "");
	child_send((struct record_head){.type = (uint16_t)type,
			   .mode = (uint16_t)lib.entry_perm(entry),
			   .size = size > 0 ? (uint64_t)size : 0,
			   .len = (uint32_t)len},
		body);
	while (type == RECORD_FILE && (len = lib.read_data(archive, body, sizeof body)) != 0) {
		if (len < 0) {
			fail(archive);
		}
		child_send((struct record_head){.type = RECORD_DATA, .len = (uint32_t)len}, body);
	}
}

void child_read_archive(const char *unused)
{
	struct archive_entry *entry;
	struct archive *archive;
	int rv;

	if (!load()) {
		child_fail(RECORD_MISSING, "this host cannot load " SONAME "; install libarchive");
	}
	(void)setlocale(LC_CTYPE, "C.UTF-8"); /* libarchive converts names to this encoding */
	child_confine();
	archive = lib.read_new();
	if (archive == NULL) {
		fail(NULL);
	}
	(void)lib.read_support_filter_gzip(archive);
	(void)lib.read_support_filter_bzip2(archive);
	(void)lib.read_support_filter_xz(archive);
	(void)lib.read_support_filter_zstd(archive);
	(void)lib.read_support_format_tar(archive);
	(void)lib.read_support_format_zip(archive);
	rv = lib.read_open_fd(archive, STDIN_FILENO, PROGRAM_CHUNK);
	while (rv == ARCHIVE_OK || rv == ARCHIVE_WARN) {
		rv = lib.read_next_header(archive, &entry);
		if (rv == ARCHIVE_OK ||
			rv == ARCHIVE_WARN) { /* such as an attribute that it skips */
			send_entry(archive, entry);
		}
	}
	if (rv != ARCHIVE_EOF) {
		fail(archive);
	}
}
