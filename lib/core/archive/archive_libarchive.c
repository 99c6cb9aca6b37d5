/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the entries of an archive by libarchive.
 *
 * The locale must be "C". In any other, libarchive normalizes names that are marked as UTF-8. In
 * this one it warns that it cannot convert them, and returns the bytes of a tar archive's name, and
 * no name for a zip archive.
 */
#include "core/archive/archive_impl.h"

#include "core/base/c_locale.h"
#include "core/base/lazy_library.h"
#include "core/base/package.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define SONAME      "libarchive.so.13"
#define ZLIB_SONAME "libz.so.1"

/* Returns the name of a library that cannot be loaded; NULL: there is none. */
static const char *load(struct libraries *lib)
{
	void *library = blx__lazy_library_open(SONAME, BLX__ARCHIVE_DIR "/" SONAME);
	bool ok = library != NULL;

#define FIND(name) ok = ok && blx__lazy_library_find(library, "archive_" #name, (void *)&lib->name);
	LIBARCHIVE_FUNCTIONS(FIND)
	if (!ok || !blx__lazy_library_find(library, "archive_errno", (void *)&lib->error_number)) {
		return SONAME "; install libarchive";
	}
	library = blx__lazy_library_open(ZLIB_SONAME, BLX__ZLIB_DIR "/" ZLIB_SONAME);
	ok = library != NULL;
#define ZLIB_FIND(name) ok = ok && blx__lazy_library_find(library, #name, (void *)&lib->name);
	ZLIB_FUNCTIONS(ZLIB_FIND)
	return ok ? NULL : ZLIB_SONAME "; install zlib";
}

int blx__archive_create(struct blx__archive **ret_archive, blx_error *error)
{
	struct blx__archive *archive = calloc(1, sizeof *archive);
	const char *missing;

	if (archive == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read the archive: out of memory");
	}
	missing = load(&archive->lib);
	if (missing != NULL) {
		free(archive);
		return blx__error_set(error, BLX_ENOSYS, "this host cannot load %s", missing);
	}
	archive->error = (blx_error)BLX_ERROR_INIT;
	*ret_archive = archive;
	return 0;
}

static void close_reader(struct blx__archive *archive)
{
	if (archive->reader != NULL) {
		(void)archive->lib.read_free(archive->reader);
		archive->reader = NULL;
	}
}

void blx__archive_destroy(struct blx__archive *archive)
{
	if (archive != NULL) {
		close_reader(archive);
		blx__archive_stream_finish(archive);
		free(archive->zip.entries);
		free(archive);
	}
}

/* False: the reader has failed. */
static bool open_reader(struct blx__archive *archive)
{
	close_reader(archive);
	archive->reader = blx__archive_new_reader(archive);
	return blx__archive_ok(archive);
}

static void fail(struct blx__archive *archive)
{
	ARCHIVE_REFUSE(archive, "%s", blx__archive_cause(archive, archive->reader));
}

/* ---- an entry ---------------------------------------------------------------------- */

static enum blx__archive_type type_of(
	const struct libraries *lib, struct archive_entry *entry, const char *path)
{
	unsigned type = lib->entry_filetype(entry);
	bool has_slash = path[0] != '\0' && path[strlen(path) - 1] == '/';

	return lib->entry_hardlink(entry) != NULL ? BLX__ARCHIVE_HARDLINK
	       : type == AE_IFREG ? (has_slash ? BLX__ARCHIVE_DIRECTORY : BLX__ARCHIVE_FILE)
	       : type == AE_IFDIR ? BLX__ARCHIVE_DIRECTORY
	       : type == AE_IFLNK ? BLX__ARCHIVE_SYMLINK
				  : BLX__ARCHIVE_SPECIAL;
}

static la_ssize_t read_content(struct blx__archive *archive)
{
	return archive->lib.read_data(archive->reader, archive->content, sizeof archive->content);
}

static void visit_content(struct blx__archive *archive, const struct blx__archive_entry *entry)
{
	const struct blx__archive_visitor *visitor = archive->visitor;
	uint64_t done = 0;
	la_ssize_t len = 1;

	while (blx__archive_ok(archive) && len > 0) {
		len = read_content(archive);
		/* libarchive may report the end once before the last hole of a sparse file. */
		if (len == 0 && done < entry->size) {
			len = read_content(archive);
		}
		if (len < 0) {
			fail(archive);
		} else if (len > 0 && blx__archive_ok(archive)) {
			archive->error.code = visitor->content(
				visitor->data, archive->content, (size_t)len, &archive->error);
			done += (uint64_t)len;
		}
	}
	if (done != entry->size) {
		ARCHIVE_REFUSE(
			archive, "\"%.100s\" has another size than its header says", entry->path);
	}
}

static void visit_entry(struct blx__archive *archive, struct archive_entry *found, const char *path)
{
	const struct libraries *lib = &archive->lib;
	enum blx__archive_type type = type_of(lib, found, path);
	const char *target = type == BLX__ARCHIVE_HARDLINK ? lib->entry_hardlink(found)
							   : lib->entry_symlink(found);
	la_int64_t size = lib->entry_size(found);
	const struct blx__archive_entry entry = {.type = type,
		.mode = lib->entry_perm(found),
		.size = size > 0 ? (uint64_t)size : 0,
		.path = path,
		.target = target != NULL ? target : ""};

	if (blx__archive_ok(archive)) {
		archive->error.code =
			archive->visitor->entry(archive->visitor->data, &entry, &archive->error);
	}
	if (type == BLX__ARCHIVE_FILE) {
		visit_content(archive, &entry);
	}
}

/* ---- tar --------------------------------------------------------------------------- */

static la_ssize_t on_tar_read(struct archive *reader, void *archive, const void **ret_bytes)
{
	return (la_ssize_t)blx__archive_stream_read(archive, ret_bytes);
}

/* The warning about a name has libarchive's errno for formats. That is EILSEQ, or EFTYPE if the
 * system on which libarchive was built has that. Its other warnings have -1, EINVAL or ENOMEM. */
static bool is_unconverted(struct blx__archive *archive, int rv)
{
	int number = archive->lib.error_number(archive->reader);

	return rv == ARCHIVE_WARN && number > 0 && number != EINVAL && number != ENOMEM;
}

/* False: the package does not begin like a tar archive, or the reader has failed. */
static bool visit_tar(struct blx__archive *archive)
{
	const struct libraries *lib = &archive->lib;
	struct archive_entry *entry;
	int rv;

	blx__archive_stream_open(archive);
	if (!open_reader(archive)) {
		return false;
	}
	(void)lib->read_support_format_tar(archive->reader);
	if (lib->read_open(archive->reader, archive, NULL, on_tar_read, NULL) != ARCHIVE_OK) {
		return false;
	}
	while (blx__archive_ok(archive) &&
		(rv = lib->read_next_header(archive->reader, &entry)) != ARCHIVE_EOF) {
		if ((rv != ARCHIVE_OK && !is_unconverted(archive, rv)) ||
			lib->entry_pathname(entry) == NULL) {
			fail(archive);
		} else {
			visit_entry(archive, entry, lib->entry_pathname(entry));
		}
	}
	blx__archive_stream_check_end(
		archive, (uint64_t)lib->read_header_position(archive->reader));
	return true;
}

/* ---- zip --------------------------------------------------------------------------- */

/* libarchive verifies the CRC only of a file. */
static void check_link(
	struct blx__archive *archive, struct archive_entry *entry, const struct zip_entry *listed)
{
	const char *target = archive->lib.entry_symlink(entry);

	if (target != NULL &&
		archive->lib.crc32(0, (const Bytef *)target, (uInt)strlen(target)) != listed->crc) {
		ARCHIVE_REFUSE(archive, "the link \"%.100s\" has a wrong CRC", listed->path);
	}
}

/* False: the package does not end like a zip archive, or the reader has failed. */
static bool visit_zip(struct blx__archive *archive)
{
	const struct libraries *lib = &archive->lib;
	struct archive_entry *entry;
	struct zip_entry listed;

	if (!blx__archive_zip_open(archive) || !open_reader(archive)) {
		return false;
	}
	(void)lib->read_support_format_zip_seekable(archive->reader);
	if (lseek(archive->fd, 0, SEEK_SET) != 0 ||
		lib->read_open_fd(archive->reader, archive->fd, BLX__ARCHIVE_CHUNK) != ARCHIVE_OK) {
		fail(archive);
	}
	while (blx__archive_zip_next(archive, &listed)) {
		int rv = lib->read_next_header(archive->reader, &entry);

		if (rv == ARCHIVE_OK ||
			(rv == ARCHIVE_WARN && lib->entry_pathname(entry) == NULL)) {
			check_link(archive, entry, &listed);
			visit_entry(archive, entry, listed.path);
		} else {
			fail(archive);
		}
	}
	if (blx__archive_ok(archive) &&
		lib->read_next_header(archive->reader, &entry) != ARCHIVE_EOF) {
		fail(archive);
	}
	return true;
}

/* ---- the whole package ------------------------------------------------------------- */

static const char *why_no_archive(struct blx__archive *archive)
{
	size_t len = blx__archive_pread(archive, archive->content, BLX__PACKAGE_HEAD_SIZE, 0);

	switch (blx__package_kind_of(archive->content, len)) {
	case BLX__PACKAGE_COMPRESSED:
		return "it is compressed, but has no tar archive; give a single program without "
		       "compression, or pack it by tar";
	case BLX__PACKAGE_FOREIGN:
		return "it has another format, such as 7z, rar, lz4 or deb; pack its files by tar";
	case BLX__PACKAGE_PAGE:
		return "it is a web page, such as that of a login or an error; download it again";
	case BLX__PACKAGE_LFS:
		return "it is a pointer of Git LFS; run \"git lfs pull\"";
	default:
		return "it has no tar header at its start, and no zip directory at its end";
	}
}

int blx__archive_read(struct blx__archive *archive, int fd,
	const struct blx__archive_visitor *visitor, blx_error *error)
{
	BLX__C_LOCALE;

	archive->fd = fd;
	archive->visitor = visitor;
	if (!visit_tar(archive) && !visit_zip(archive)) {
		const char *why = why_no_archive(archive);

		ARCHIVE_REFUSE(archive, "%s", why);
	}
	if (!blx__archive_ok(archive)) {
		blx__error_copy(error, &archive->error);
	}
	return archive->error.code;
}
