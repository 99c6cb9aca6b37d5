/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the names in an archive by libarchive, which is loaded at its first use. */
#include "ops/apply/program_files.h"

#include "core/base/lazy_library.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/stat.h>

#define SONAME     "libarchive.so.13"
#define BLOCK_SIZE 65536

#define FUNCTIONS(F)                                                                               \
	F(read_new)                                                                                \
	F(read_free)                                                                               \
	F(read_support_filter_gzip)                                                                \
	F(read_support_filter_bzip2)                                                               \
	F(read_support_filter_xz)                                                                  \
	F(read_support_filter_zstd)                                                                \
	F(read_support_format_tar)                                                                 \
	F(read_support_format_zip_seekable)                                                        \
	F(read_open_filename)                                                                      \
	F(read_next_header)                                                                        \
	F(entry_pathname)                                                                          \
	F(entry_hardlink)                                                                          \
	F(entry_filetype)                                                                          \
	F(entry_perm)

struct lib {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member */
#define DECLARE(name) __typeof__(archive_##name) *name;
	FUNCTIONS(DECLARE)
};

static bool lib_load(struct lib *lib)
{
	void *library = blx__lazy_library_open(SONAME, BLX__ARCHIVE_DIR "/" SONAME);
	bool ok = library != NULL;

#define FIND(name) ok = ok && blx__lazy_library_find(library, "archive_" #name, (void *)&lib->name);
	FUNCTIONS(FIND)
	return ok;
}

static bool is_within(const char *path, const char *top)
{
	size_t len = strlen(top);

	return strncmp(path, top, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/* PROGRAM_FILE_ABSENT: the entry says nothing about the path. Links are not followed. */
static enum program_file entry_judge(
	const struct lib *lib, struct archive_entry *entry, const char *path)
{
	const char *given = lib->entry_pathname(entry);
	unsigned type = lib->entry_filetype(entry);
	char name[PROGRAM_PATH_SIZE];

	if (given == NULL || !blx__program_path_clean(given, name) ||
		((type == AE_IFLNK || lib->entry_hardlink(entry) != NULL) &&
			is_within(path, name))) {
		return PROGRAM_FILE_FINE;
	}
	if (!is_within(name, path)) {
		return PROGRAM_FILE_ABSENT;
	}
	return type == AE_IFDIR || strcmp(name, path) != 0 ? PROGRAM_FILE_DIRECTORY
	       : (lib->entry_perm(entry) & S_IXUSR) == 0   ? PROGRAM_FILE_PLAIN
							   : PROGRAM_FILE_FINE;
}

/* libarchive converts other names to the locale, and normalizes them. A host keeps their bytes. */
static bool is_ascii(const char *path)
{
	while (*path != '\0' && (unsigned char)*path < 0x80) {
		path++;
	}
	return *path == '\0';
}

enum program_file blx__archive_file_find(const char *archive, const char *path)
{
	enum program_file found = PROGRAM_FILE_ABSENT;
	struct archive_entry *entry;
	struct lib lib;
	struct archive *reader = is_ascii(path) && lib_load(&lib) ? lib.read_new() : NULL;
	int rv;

	if (reader == NULL) {
		return PROGRAM_FILE_FINE;
	}
	(void)lib.read_support_filter_gzip(reader);
	(void)lib.read_support_filter_bzip2(reader);
	(void)lib.read_support_filter_xz(reader);
	(void)lib.read_support_filter_zstd(reader);
	(void)lib.read_support_format_tar(reader);
	(void)lib.read_support_format_zip_seekable(reader);
	rv = lib.read_open_filename(reader, archive, BLOCK_SIZE);
	while (rv == ARCHIVE_OK && found == PROGRAM_FILE_ABSENT) {
		rv = lib.read_next_header(reader, &entry);
		found = rv == ARCHIVE_OK ? entry_judge(&lib, entry, path) : found;
	}
	(void)lib.read_free(reader);
	return rv == ARCHIVE_OK || rv == ARCHIVE_EOF ? found : PROGRAM_FILE_FINE;
}
