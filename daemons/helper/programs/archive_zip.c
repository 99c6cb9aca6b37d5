/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes the names of a zip archive from its central directory (PKWARE's APPNOTE.TXT, 4.3 to 4.6).
 * libarchive normalizes names, and never compares their two copies, although no checksum covers
 * them. It would also take an archive inside a cut one for the whole.
 */
#include "archive_reader.h"

#include "core/base/codec.h"
#include "core/base/mem.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

/* The sizes of the records without their variable parts. */
#define LOCAL_SIZE         30
#define CENTRAL_SIZE       46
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

/* The offsets of an entry's two headers. */
struct headers {
	uint64_t local;
	uint64_t central;
};

static struct {
	struct headers *entries; /* owned until the process ends; sorted by "local" */
	size_t count;
	size_t next;
	uint8_t record[CENTRAL_SIZE + 2 * UINT16_MAX]; /* with its name and its extra fields */
	size_t name_len;
	size_t extra_len;
	char path[UINT16_MAX + 1];
} zip;

__attribute__((noreturn)) static void fail_directory(void)
{
	PACKAGE_FAIL("its zip directory is damaged or cut off");
}

static void read_exactly(void *ret_bytes, size_t len, uint64_t offset)
{
	if (package_read(ret_bytes, len, offset) < len) {
		fail_directory();
	}
}

/* ---- a record of the directory ----------------------------------------------------- */

/* Returns the offset of the next one. */
static uint64_t record_read(uint64_t offset)
{
	read_exactly(zip.record, CENTRAL_SIZE, offset);
	if (memcmp(zip.record, "PK\1\2", 4) != 0) {
		fail_directory();
	}
	zip.name_len = blx__load_u16(zip.record + 28);
	zip.extra_len = blx__load_u16(zip.record + 30);
	offset += CENTRAL_SIZE;
	read_exactly(zip.record + CENTRAL_SIZE, zip.name_len + zip.extra_len, offset);
	return offset + zip.name_len + zip.extra_len + blx__load_u16(zip.record + 32);
}

/* NULL: the record has no such field of at least min_len bytes. */
static const uint8_t *record_find_extra(uint16_t id, size_t min_len, size_t *ret_len)
{
	const uint8_t *extra = zip.record + CENTRAL_SIZE + zip.name_len;

	for (size_t at = 0, len; at + 4 <= zip.extra_len; at += 4 + len) {
		len = blx__load_u16(extra + at + 2);
		if (blx__load_u16(extra + at) == id && len >= min_len &&
			at + 4 + len <= zip.extra_len) {
			*ret_len = len;
			return extra + at + 4;
		}
	}
	return NULL;
}

/* The field of Zip64 has those of the two sizes and the offset that do not fit. */
static uint64_t record_local_offset(void)
{
	size_t skip = (size_t)8 * ((blx__load_u32(zip.record + 20) == UINT32_MAX) +
					  (blx__load_u32(zip.record + 24) == UINT32_MAX));
	uint32_t offset = blx__load_u32(zip.record + 42);
	size_t len;
	const uint8_t *wide = record_find_extra(EXTRA_ZIP64, skip + 8, &len);

	return offset == UINT32_MAX && wide != NULL ? blx__load_u64(wide + skip) : offset;
}

static void record_check_local(uint64_t offset)
{
	uint8_t local[LOCAL_SIZE];

	read_exactly(local, sizeof local, offset);
	read_exactly(zip.path, zip.name_len, offset + sizeof local);
	if (blx__load_u16(local + 26) != zip.name_len ||
		memcmp(zip.path, zip.record + CENTRAL_SIZE, zip.name_len) != 0) {
		PACKAGE_FAIL("an entry has another name than in the zip directory");
	}
}

/* Archivers of Windows may add the name in UTF-8 to one in a code page, and may separate its
 * components by backslashes. */
static const char *record_path(void)
{
	const uint8_t *name = zip.record + CENTRAL_SIZE;
	size_t len = zip.name_len;
	size_t unicode_len;
	const uint8_t *unicode = record_find_extra(EXTRA_UNICODE_PATH, 6, &unicode_len);

	if (unicode != NULL && blx__load_u32(unicode + 1) == crc32(0, name, (uInt)len)) {
		name = unicode + 5;
		len = unicode_len - 5;
	}
	memcpy(zip.path, name, len);
	zip.path[len] = '\0';
	if (zip.record[5] != SYSTEM_UNIX && strchr(zip.path, '/') == NULL) {
		for (char *at = zip.path; (at = strchr(at, '\\')) != NULL;) {
			*at = '/';
		}
	}
	return zip.path;
}

/* ---- the directory ----------------------------------------------------------------- */

static void directory_take_zip64(struct directory *directory)
{
	uint8_t locator[LOCATOR_SIZE];
	uint8_t end[END64_SIZE];

	if (directory->end < sizeof locator) {
		return;
	}
	read_exactly(locator, sizeof locator, directory->end - sizeof locator);
	if (memcmp(locator, "PK\6\7", 4) == 0 && blx__load_u64(locator + 8) < directory->end) {
		directory->end = blx__load_u64(locator + 8);
		read_exactly(end, sizeof end, directory->end);
		directory->count = blx__load_u64(end + 32);
		directory->size = blx__load_u64(end + 40);
		directory->offset = blx__load_u64(end + 48);
	}
}

/* A comment follows the last record. */
static bool directory_find(struct directory *ret_directory)
{
	static uint8_t tail[END_SIZE + UINT16_MAX];
	off_t size = lseek(STDIN_FILENO, 0, SEEK_END);
	uint64_t start = size > (off_t)sizeof tail ? (uint64_t)size - sizeof tail : 0;

	for (size_t len = package_read(tail, sizeof tail, start); len >= END_SIZE; len--) {
		const uint8_t *end = tail + len - END_SIZE;
		uint64_t comment_end = start + len + blx__load_u16(end + 20);

		if (memcmp(end, "PK\5\6", 4) == 0 && comment_end <= (uint64_t)size) {
			*ret_directory = (struct directory){.offset = blx__load_u32(end + 16),
				.size = blx__load_u32(end + 12),
				.count = blx__load_u16(end + 10),
				.end = start + len - END_SIZE};
			directory_take_zip64(ret_directory);
			if (ret_directory->offset > ret_directory->end ||
				ret_directory->size != ret_directory->end - ret_directory->offset) {
				fail_directory();
			}
			package_check_end(comment_end);
			return true;
		}
	}
	return false;
}

static int compare_entries(const void *a, const void *b)
{
	uint64_t first = ((const struct headers *)a)->local;
	uint64_t second = ((const struct headers *)b)->local;

	return (first > second) - (first < second);
}

bool zip_open(void)
{
	struct directory directory;
	uint64_t offset;

	if (!directory_find(&directory)) {
		return false;
	}
	zip.entries = blx__calloc((size_t)(directory.size / CENTRAL_SIZE) + 1, sizeof *zip.entries);
	if (zip.entries == NULL) {
		child_fail(RECORD_FAILURE, "read the archive: out of memory");
	}
	for (offset = directory.offset; offset < directory.end; zip.count++) {
		zip.entries[zip.count].central = offset;
		offset = record_read(offset);
		zip.entries[zip.count].local = record_local_offset();
	}
	if (offset != directory.end || (uint16_t)zip.count != (uint16_t)directory.count) {
		fail_directory();
	}
	qsort(zip.entries, zip.count, sizeof *zip.entries, compare_entries);
	return true;
}

bool zip_next(struct zip_entry *ret_entry)
{
	if (zip.next == zip.count) {
		return false;
	}
	(void)record_read(zip.entries[zip.next].central);
	record_check_local(zip.entries[zip.next++].local);
	*ret_entry = (struct zip_entry){record_path(), blx__load_u32(zip.record + 16)};
	return true;
}
