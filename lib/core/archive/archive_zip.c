/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes the names of a zip archive from its central directory (PKWARE's APPNOTE.TXT, 4.3 to 4.6).
 * libarchive normalizes names, and never compares their two copies, although no checksum covers
 * them. It would also take an archive inside a cut one for the whole.
 */
#include "core/archive/archive_impl.h"

#include "core/base/codec.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The sizes of the records without their variable parts. */
#define LOCAL_SIZE         30
#define END_SIZE           22
#define END64_SIZE         56
#define LOCATOR_SIZE       20

#define EXTRA_ZIP64        0x0001
#define EXTRA_UNICODE_PATH 0x7075
#define SYSTEM_UNIX        3

struct directory {
	uint64_t offset;
	uint64_t size;
	uint64_t count; /* some writers let it wrap at 16 bits */
	uint64_t end;   /* where the record is that has said so */
};

static void fail_directory(struct blx__archive *archive)
{
	ARCHIVE_REFUSE(archive, "its zip directory is damaged or cut off");
}

/* A failure gives zeros. */
static void read_exactly(struct blx__archive *archive, void *ret_bytes, size_t len, uint64_t offset)
{
	if (blx__archive_pread(archive, ret_bytes, len, offset) < len) {
		memset(ret_bytes, 0, len);
		fail_directory(archive);
	}
}

/* ---- a record of the directory ----------------------------------------------------- */

/* Returns the offset of the next one. */
static uint64_t record_read(struct blx__archive *archive, uint64_t offset)
{
	read_exactly(archive, archive->zip.record, ZIP_CENTRAL_SIZE, offset);
	if (memcmp(archive->zip.record, "PK\1\2", 4) != 0) {
		fail_directory(archive);
	}
	archive->zip.name_len = blx__load_u16(archive->zip.record + 28);
	archive->zip.extra_len = blx__load_u16(archive->zip.record + 30);
	offset += ZIP_CENTRAL_SIZE;
	read_exactly(archive, archive->zip.record + ZIP_CENTRAL_SIZE,
		archive->zip.name_len + archive->zip.extra_len, offset);
	return offset + archive->zip.name_len + archive->zip.extra_len +
	       blx__load_u16(archive->zip.record + 32);
}

/* NULL: the record has no such field of at least min_len bytes. */
static const uint8_t *record_find_extra(
	struct blx__archive *archive, uint16_t id, size_t min_len, size_t *ret_len)
{
	const uint8_t *extra = archive->zip.record + ZIP_CENTRAL_SIZE + archive->zip.name_len;

	for (size_t at = 0, len; at + 4 <= archive->zip.extra_len; at += 4 + len) {
		len = blx__load_u16(extra + at + 2);
		if (blx__load_u16(extra + at) == id && len >= min_len &&
			at + 4 + len <= archive->zip.extra_len) {
			*ret_len = len;
			return extra + at + 4;
		}
	}
	return NULL;
}

/* The field of Zip64 has those of the two sizes and the offset that do not fit. */
static uint64_t record_local_offset(struct blx__archive *archive)
{
	size_t skip = (size_t)8 * ((blx__load_u32(archive->zip.record + 20) == UINT32_MAX) +
					  (blx__load_u32(archive->zip.record + 24) == UINT32_MAX));
	uint32_t offset = blx__load_u32(archive->zip.record + 42);
	size_t len;
	const uint8_t *wide = record_find_extra(archive, EXTRA_ZIP64, skip + 8, &len);

	return offset == UINT32_MAX && wide != NULL ? blx__load_u64(wide + skip) : offset;
}

static void record_check_local(struct blx__archive *archive, uint64_t offset)
{
	uint8_t local[LOCAL_SIZE];

	read_exactly(archive, local, sizeof local, offset);
	read_exactly(archive, archive->zip.path, archive->zip.name_len, offset + sizeof local);
	if (blx__load_u16(local + 26) != archive->zip.name_len ||
		memcmp(archive->zip.path, archive->zip.record + ZIP_CENTRAL_SIZE,
			archive->zip.name_len) != 0) {
		ARCHIVE_REFUSE(archive, "an entry has another name than in the zip directory");
	}
}

/* Archivers of Windows may add the name in UTF-8 to one in a code page, and may separate its
 * components by backslashes. */
static const char *record_path(struct blx__archive *archive)
{
	const uint8_t *name = archive->zip.record + ZIP_CENTRAL_SIZE;
	size_t len = archive->zip.name_len;
	size_t unicode_len;
	const uint8_t *unicode = record_find_extra(archive, EXTRA_UNICODE_PATH, 6, &unicode_len);

	if (unicode != NULL &&
		blx__load_u32(unicode + 1) == archive->lib.crc32(0, name, (uInt)len)) {
		name = unicode + 5;
		len = unicode_len - 5;
	}
	memcpy(archive->zip.path, name, len);
	archive->zip.path[len] = '\0';
	if (archive->zip.record[5] != SYSTEM_UNIX && strchr(archive->zip.path, '/') == NULL) {
		for (char *at = archive->zip.path; (at = strchr(at, '\\')) != NULL;) {
			*at = '/';
		}
	}
	return archive->zip.path;
}

/* ---- the directory ----------------------------------------------------------------- */

static void directory_take_zip64(struct blx__archive *archive, struct directory *directory)
{
	uint8_t locator[LOCATOR_SIZE];
	uint8_t end[END64_SIZE];

	if (directory->end < sizeof locator) {
		return;
	}
	read_exactly(archive, locator, sizeof locator, directory->end - sizeof locator);
	if (memcmp(locator, "PK\6\7", 4) == 0 && blx__load_u64(locator + 8) < directory->end) {
		directory->end = blx__load_u64(locator + 8);
		read_exactly(archive, end, sizeof end, directory->end);
		directory->count = blx__load_u64(end + 32);
		directory->size = blx__load_u64(end + 40);
		directory->offset = blx__load_u64(end + 48);
	}
}

/* A comment follows the last record. */
static bool directory_find(struct blx__archive *archive, struct directory *ret_directory)
{
	const size_t tail_size = END_SIZE + UINT16_MAX;
	uint8_t *tail = archive->zip.record; /* no record is in it yet */
	off_t size = lseek(archive->fd, 0, SEEK_END);
	uint64_t start = size > (off_t)tail_size ? (uint64_t)size - tail_size : 0;

	for (size_t len = blx__archive_pread(archive, tail, tail_size, start); len >= END_SIZE;
		len--) {
		const uint8_t *end = tail + len - END_SIZE;
		uint64_t comment_end = start + len + blx__load_u16(end + 20);

		if (memcmp(end, "PK\5\6", 4) == 0 && comment_end <= (uint64_t)size) {
			*ret_directory = (struct directory){.offset = blx__load_u32(end + 16),
				.size = blx__load_u32(end + 12),
				.count = blx__load_u16(end + 10),
				.end = start + len - END_SIZE};
			directory_take_zip64(archive, ret_directory);
			if (ret_directory->offset > ret_directory->end ||
				ret_directory->size != ret_directory->end - ret_directory->offset) {
				fail_directory(archive);
			}
			blx__archive_check_end(archive, comment_end);
			return blx__archive_ok(archive);
		}
	}
	return false;
}

static int compare_entries(const void *a, const void *b)
{
	uint64_t first = ((const struct zip_headers *)a)->local;
	uint64_t second = ((const struct zip_headers *)b)->local;

	return (first > second) - (first < second);
}

bool blx__archive_zip_open(struct blx__archive *archive)
{
	struct directory directory;
	uint64_t offset;

	if (!directory_find(archive, &directory)) {
		return false;
	}
	archive->zip.entries = calloc(
		(size_t)(directory.size / ZIP_CENTRAL_SIZE) + 1, sizeof *archive->zip.entries);
	if (archive->zip.entries == NULL) {
		ARCHIVE_FAIL(archive, BLX_ENOMEM, "read the archive: out of memory");
		return false;
	}
	for (offset = directory.offset; blx__archive_ok(archive) && offset < directory.end;
		archive->zip.count++) {
		archive->zip.entries[archive->zip.count].central = offset;
		offset = record_read(archive, offset);
		archive->zip.entries[archive->zip.count].local = record_local_offset(archive);
	}
	if (offset != directory.end || (uint16_t)archive->zip.count != (uint16_t)directory.count) {
		fail_directory(archive);
	}
	qsort(archive->zip.entries, archive->zip.count, sizeof *archive->zip.entries,
		compare_entries);
	return blx__archive_ok(archive);
}

bool blx__archive_zip_next(struct blx__archive *archive, struct zip_entry *ret_entry)
{
	if (!blx__archive_ok(archive) || archive->zip.next == archive->zip.count) {
		return false;
	}
	(void)record_read(archive, archive->zip.entries[archive->zip.next].central);
	record_check_local(archive, archive->zip.entries[archive->zip.next++].local);
	*ret_entry =
		(struct zip_entry){record_path(archive), blx__load_u32(archive->zip.record + 16)};
	return blx__archive_ok(archive);
}
