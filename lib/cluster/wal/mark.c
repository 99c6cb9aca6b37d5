/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/mark.h"

#include "cluster/wal/record.h"
#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/base/remedy.h"

#include <string.h>

#define SLOTS 2

enum slot_at {
	AT_MAGIC = 0,
	AT_FORMAT = 8,
	AT_CLUSTER = 16,
	AT_MEMBER = 32,
	AT_GENERATION = 40,
	AT_LSN = 48,
	AT_CRC = 56,
	AT_COMMITS = 64,
	COMMIT_LEN = 16, /* u64 index, term */
	AT_COMMITS_CRC = AT_COMMITS + BLX__GROUPS_MAX * COMMIT_LEN
};

_Static_assert(AT_COMMITS_CRC + 4 <= BLX__WAL_BLOCK, "a slot is one block");

static const char magic[8] = {'B', 'L', 'X', 'M', 'A', 'R', 'K', '\n'};

/* It continues the slot's checksum, so a torn block cannot join indices to another record. */
static uint32_t commits_crc(const uint8_t *block)
{
	return blx__crc32c(
		blx__load_u32(block + AT_CRC), block + AT_COMMITS, AT_COMMITS_CRC - AT_COMMITS);
}

static void commits_encode(const struct blx__wal_mark *mark, uint8_t *block)
{
	for (size_t i = 0; i < BLX__GROUPS_MAX; i++) {
		uint8_t *at = block + AT_COMMITS + i * COMMIT_LEN;

		blx__store_u64(at, mark->commits[i].index);
		blx__store_u64(at + 8, mark->commits[i].term);
	}
	blx__store_u32(block + AT_COMMITS_CRC, commits_crc(block));
}

static void commits_decode(struct blx__wal_mark *mark, const uint8_t *block)
{
	bool is_valid = blx__load_u32(block + AT_COMMITS_CRC) == commits_crc(block);

	for (size_t i = 0; i < BLX__GROUPS_MAX; i++) {
		const uint8_t *at = block + AT_COMMITS + i * COMMIT_LEN;

		mark->commits[i].index = is_valid ? blx__load_u64(at) : 0;
		mark->commits[i].term = is_valid ? blx__load_u64(at + 8) : 0;
	}
}

static void slot_put(const struct blx__wal_mark *mark, uint8_t *block)
{
	memset(block, 0, BLX__WAL_BLOCK);
	memcpy(block + AT_MAGIC, magic, sizeof magic);
	blx__store_u32(block + AT_FORMAT, BLX__WAL_FORMAT);
	memcpy(block + AT_CLUSTER, mark->cluster_id, sizeof mark->cluster_id);
	blx__store_u64(block + AT_MEMBER, mark->member_id);
	blx__store_u64(block + AT_GENERATION, mark->generation);
	blx__store_u64(block + AT_LSN, mark->lsn);
	blx__store_u32(block + AT_CRC, blx__crc32c(0, block, AT_CRC));
	commits_encode(mark, block);
}

static bool slot_valid(const uint8_t *block)
{
	return memcmp(block, magic, sizeof magic) == 0 &&
	       blx__load_u32(block + AT_CRC) == blx__crc32c(0, block, AT_CRC);
}

static int slot_take(
	struct blx__wal_mark *mark, const uint8_t *block, const char *path, blx_error *error)
{
	if (blx__load_u32(block + AT_FORMAT) != BLX__WAL_FORMAT) {
		return blx__error_set(error, BLX_EVERSION,
			"open %s: it has format %u, this version reads %d: upgrade this program",
			path, blx__load_u32(block + AT_FORMAT), BLX__WAL_FORMAT);
	}
	if (memcmp(block + AT_CLUSTER, mark->cluster_id, sizeof mark->cluster_id) != 0 ||
		blx__load_u64(block + AT_MEMBER) != mark->member_id) {
		return blx__error_set(error, BLX_ECLUSTER,
			"open %s: it belongs to another cluster or member (%llu); use "
			"the directory "
			"of this one",
			path, (unsigned long long)blx__load_u64(block + AT_MEMBER));
	}
	if (blx__load_u64(block + AT_GENERATION) > mark->generation) {
		mark->generation = blx__load_u64(block + AT_GENERATION);
		mark->lsn = blx__load_u64(block + AT_LSN);
		commits_decode(mark, block);
	}
	return 0;
}

static int read_slots(struct blx__wal_mark *mark, const char *path, blx_error *error)
{
	size_t len;
	unsigned valid = 0;
	unsigned i;
	int rv = mark->file->files->ops->read(
		mark->file, mark->mem.data, SLOTS * BLX__WAL_BLOCK, 0, &len, error);

	for (i = 0; rv == 0 && i < SLOTS && len >= (i + 1) * (size_t)BLX__WAL_BLOCK; i++) {
		const uint8_t *block = mark->mem.data + i * (size_t)BLX__WAL_BLOCK;

		if (slot_valid(block)) {
			valid++;
			rv = slot_take(mark, block, path, error);
		}
	}
	if (rv == 0 && valid == 0) {
		return blx__error_set(error, BLX_ECORRUPT,
			"open %s: damaged, so a lost end of the log would not "
			"show; " BLX__REMEDY_DAMAGE,
			path);
	}
	return rv;
}

static int make(struct blx__wal_mark *mark, const struct blx__files *files, const char *dir,
	blx_error *error)
{
	int rv = files->ops->allocate(mark->file, SLOTS * BLX__WAL_BLOCK, error);

	if (rv == 0) {
		rv = blx__wal_mark_write(mark, 0, error);
	}
	if (rv == 0) {
		rv = blx__wal_mark_write(mark, 0, error);
	}
	return rv == 0 ? files->ops->sync_dir(files, dir, error) : rv;
}

int blx__wal_mark_open(struct blx__wal_mark *mark, const struct blx__files *files, const char *dir,
	bool create, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", BLX__WAL_MARK_NAME);
	unsigned flags = BLX__OPEN_WRITE | BLX__OPEN_DIRECT | BLX__OPEN_DSYNC;
	int rv;

	PRE(mark->file == NULL);
	if (create) { /* the mark of an existing log must not go back */
		PRE(mark->lsn == 0);
	}

	if (path == NULL || blx__wal_mem_reserve(&mark->mem, SLOTS * BLX__WAL_BLOCK) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "open the mark of %s: out of memory", dir);
	}
	rv = files->ops->open(
		files, path, create ? flags | BLX__OPEN_CREATE : flags, &mark->file, error);
	if (rv != 0) {
		return rv;
	}
	return create ? make(mark, files, dir, error) : read_slots(mark, path, error);
}

int blx__wal_mark_read(struct blx__wal_mark *mark, const struct blx__files *files, const char *dir,
	blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", BLX__WAL_MARK_NAME);
	int rv;

	PRE(mark->file == NULL);

	if (path == NULL || blx__wal_mem_reserve(&mark->mem, SLOTS * BLX__WAL_BLOCK) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "open the mark of %s: out of memory", dir);
	}
	rv = files->ops->open(files, path, BLX__OPEN_READ, &mark->file, error);
	return rv != 0 ? rv : read_slots(mark, path, error);
}

int blx__wal_mark_write(struct blx__wal_mark *mark, uint64_t lsn, blx_error *error)
{
	PRE(lsn >= mark->lsn);

	mark->generation++;
	mark->lsn = lsn;
	slot_put(mark, mark->mem.data);
	return mark->file->files->ops->write(mark->file, mark->mem.data, BLX__WAL_BLOCK,
		mark->generation % SLOTS * BLX__WAL_BLOCK, error);
}

void blx__wal_mark_finish(struct blx__wal_mark *mark)
{
	if (mark->file != NULL) {
		mark->file->files->ops->close(mark->file);
	}
	mark->file = NULL;
	blx__wal_mem_finish(&mark->mem);
}
