/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of a log that a member finds when it starts: u8 flags, u8 which call to the disk
 * fails (0: none), then the files. A file is varint number (0: the mark, else a segment), varint
 * blocks, and for each block its bytes up to the zeros at its end.
 *
 * Checksums cover each other through the whole log, so they are computed here, after the mutation
 * (seal_all), unless the flags say that they stay as they are. A log that can be opened can be
 * written, and is the same after that.
 */
#include "targets.h"

#include "cluster/wal/mark.h"
#include "cluster/wal/record.h"
#include "cluster/wal/scavenge.h"
#include "cluster/wal/wal.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "unit/cluster/wal/fake.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIR          FAKE_DIR
#define MARK         DIR "/" BLX__WAL_MARK_NAME
#define GROUPS       2
#define SEGMENT_SIZE 65536
#define BLOCKS_MAX   16 /* of a file */
#define FILES_MAX    4  /* segments; the mark comes in addition */

enum flags { AS_IS = 1, CREATES = 2, NO_MARK = 4 };

/* Offsets that wal/record.c and wal/mark.c define. */
enum {
	HEADER_SEQ = 40,
	HEADER_FIRST_LSN = 48,
	HEADER_PREV_CHAIN = 64,
	HEADER_CRC = BLX__WAL_BLOCK - 4,
	RECORD_LEN = 4,
	RECORD_LSN = 8,
	RECORD_TYPE = 18,
	BATCH_SIZE = BLX__WAL_RECORD_HEAD,
	BATCH_RECORDS = BLX__WAL_RECORD_HEAD + 24,
	BATCH_CRC = BLX__WAL_RECORD_HEAD + 28,
	MARK_CRC = 56
};

static void segment_path(uint64_t seq, char ret_path[64])
{
	char name[BLX__WAL_NAME_SIZE];

	blx__wal_segment_name(seq, name);
	(void)snprintf(ret_path, 64, DIR "/%s", name);
}

/* ---- checksums ---- */

/* The chain of checksums, and the number of the next record. */
struct chain {
	uint32_t crc;
	uint64_t lsn;
};

/* Returns the size of the record; 0: it does not fit. */
static size_t seal_record(uint8_t *at, size_t left, struct chain *chain)
{
	size_t size;

	if (left < BLX__WAL_RECORD_HEAD || blx__load_u32(at + RECORD_LEN) > left) {
		return 0;
	}
	size = blx__wal_record_size(blx__load_u32(at + RECORD_LEN));
	if (size > left) {
		return 0;
	}
	blx__store_u64(at + RECORD_LSN, chain->lsn);
	if (at[RECORD_TYPE] == BLX__WAL_BATCH && size == BLX__WAL_BATCH_HEAD) {
		blx__store_u32(
			at + BATCH_CRC, blx__crc32c(0, at + RECORD_LEN, BLX__WAL_BATCH_HEAD - 8));
	} else {
		chain->lsn++;
	}
	chain->crc = blx__crc32c(chain->crc, at + RECORD_LEN, size - 4);
	blx__store_u32(at, chain->crc);
	return size;
}

/* Returns the size of the batch; 0: there is none. */
static size_t seal_batch(uint8_t *batch, size_t left, struct chain *chain)
{
	size_t at = 0;
	size_t size;
	uint32_t records;

	if (left < BLX__WAL_BATCH_HEAD || batch[RECORD_TYPE] != BLX__WAL_BATCH) {
		return 0;
	}
	size = blx__load_u32(batch + BATCH_SIZE);
	records = blx__load_u32(batch + BATCH_RECORDS);
	if (size == 0 || size > left || size % BLX__WAL_BLOCK != 0) {
		return 0;
	}
	do {
		size_t len = seal_record(batch + at, size - at, chain);

		if (len == 0) {
			return 0;
		}
		at += len;
	} while (records-- > 0);
	return size;
}

static void seal_segment(uint8_t *data, size_t len, bool is_first, struct chain *chain)
{
	size_t at = BLX__WAL_BLOCK;
	size_t size;

	if (len < BLX__WAL_BLOCK) {
		return;
	}
	if (is_first) {
		chain->lsn = blx__load_u64(data + HEADER_FIRST_LSN);
	} else {
		blx__store_u32(data + HEADER_PREV_CHAIN, chain->crc);
	}
	chain->crc = blx__crc32c(0, data, HEADER_CRC);
	blx__store_u32(data + HEADER_CRC, chain->crc);
	do {
		size = seal_batch(data + at, len - at, chain);
		at += size;
	} while (size > 0 && at < len);
}

static void seal_all(struct fake *fake)
{
	struct chain chain = {0};
	bool is_first = true;
	size_t len = 0;
	uint8_t *data = fake_read(fake, MARK, &len);
	uint64_t seq;
	size_t at;

	for (at = 0; at + BLX__WAL_BLOCK <= len; at += BLX__WAL_BLOCK) {
		blx__store_u32(data + at + MARK_CRC, blx__crc32c(0, data + at, MARK_CRC));
	}
	fake_write(fake, MARK, data, len, 0);
	free(data);
	for (seq = 1; seq <= FILES_MAX; seq++) {
		char path[64];

		segment_path(seq, path);
		data = fake_read(fake, path, &len);
		if (data != NULL && len > 0 && data[0] != 0) {
			seal_segment(data, len, is_first, &chain);
			fake_write(fake, path, data, len, 0);
			is_first = false;
		}
		free(data);
	}
}

/* ---- files ---- */

static void write_file(struct fake *fake, const char *path, struct blx__reader *reader)
{
	static uint8_t zeros[BLX__WAL_BLOCK];
	uint64_t blocks = blx__get_varint(reader) % (BLOCKS_MAX + 1);
	struct blx__file *file;
	uint64_t i;

	if (fake->env.files->ops->open(fake->env.files, path, BLX__OPEN_CREATE, &file, NULL) != 0) {
		fuzz_fail(__FILE__, __LINE__, "a file in memory can be made");
	}
	for (i = 0; i < blocks; i++) {
		size_t len = 0;
		const uint8_t *bytes = blx__get_bytes(reader, BLX__WAL_BLOCK, &len);

		(void)fake->env.files->ops->write(
			file, zeros, BLX__WAL_BLOCK, i * BLX__WAL_BLOCK, NULL);
		if (bytes != NULL && len > 0) {
			(void)fake->env.files->ops->write(
				file, bytes, len, i * BLX__WAL_BLOCK, NULL);
		}
	}
	fake->env.files->ops->close(file);
}

static void write_files(struct fake *fake, struct blx__reader *reader, unsigned flags)
{
	unsigned count = 0;

	while (blx__reader_left(reader) > 0 && ++count <= FILES_MAX + 1) {
		uint64_t number = blx__get_varint(reader) % (FILES_MAX + 1);
		char path[64] = MARK;

		if (number > 0) {
			segment_path(number, path);
		}
		write_file(fake, path, reader);
	}
	if ((flags & NO_MARK) != 0) {
		(void)fake_remove(fake, MARK);
	}
}

/* ---- the run ---- */

static void on_fatal(void *data, const blx_error *error)
{
	(void)data;
	(void)error;
}

static int wal_open(struct fake *fake, bool creates, struct blx__wal **ret_wal, blx_error *error)
{
	struct blx__wal_opts opts = {.env = &fake->env,
		.dir = DIR,
		.cluster_id = {7},
		.member_id = 1,
		.segment_size = SEGMENT_SIZE,
		.groups_max = GROUPS,
		.create = creates,
		.on_fatal = on_fatal};

	return blx__wal_open(&opts, ret_wal, error);
}

/* Takes what the log has of the group. Returns false if out of memory. */
static bool take(struct blx__wal *wal, unsigned group, uint64_t *ret_next, uint32_t *ret_crc)
{
	struct blx__wal_state state;
	uint32_t crc;
	size_t i;

	if (blx__wal_state_take(wal, group, &state) != 0) {
		return false;
	}
	crc = blx__crc32c(0, &state.term, sizeof state.term);
	crc = blx__crc32c(crc, &state.vote, sizeof state.vote);
	crc = blx__crc32c(crc, state.snapshot_meta, state.snapshot_meta_len);
	for (i = 0; i < state.count; i++) {
		FUZZ_ALWAYS(state.entries[i].index == state.first_index + i);
		crc = blx__crc32c(crc, state.entries[i].data, state.entries[i].len);
	}
	*ret_next = state.first_index + state.count;
	*ret_crc = crc;
	blx__wal_state_finish(&state);
	return true;
}

/* Appends an entry to what was found, and finds both. */
static void write_and_open_again(struct fake *fake, struct blx__wal *wal)
{
	struct blx__wal_entry entry = {.term = 9, .type = 1, .data = "sixteen letters", .len = 16};
	blx_error error = BLX_ERROR_INIT;
	uint64_t next = 0;
	uint32_t crc = 0;
	uint32_t crc_again = 0;
	bool is_taken = take(wal, 0, &entry.index, &crc);
	int rv = is_taken ? blx__wal_append_sync(wal, 0, &entry, 1, &error) : BLX_ENOMEM;

	blx__wal_close_sync(wal);
	if (fake->fail_at != 0 || rv != 0) {
		FUZZ_HOLDS(fake->fail_at != 0);
		return;
	}
	rv = wal_open(fake, false, &wal, &error);
	FUZZ_HOLDS(rv == 0);
	if (rv == 0) {
		FUZZ_HOLDS(take(wal, 0, &next, &crc_again));
		FUZZ_HOLDS(next == entry.index + 1);
		FUZZ_HOLDS(crc_again == blx__crc32c(crc, entry.data, entry.len));
		blx__wal_close_sync(wal);
	}
}

/* A recovery of the cluster reads any files, and gets entries in ascending order. */
static void scavenge(struct fake *fake)
{
	static struct blx__scavenged log;
	size_t i;

	memset(&log, 0, sizeof log);
	(void)blx__wal_scavenge(fake->env.files, DIR, &log, NULL);
	for (i = 0; i < log.groups[0].count; i++) {
		FUZZ_ALWAYS(log.groups[0].entries[i].index < log.groups[0].next);
		FUZZ_ALWAYS(i == 0 ||
			    log.groups[0].entries[i - 1].index < log.groups[0].entries[i].index);
	}
	blx__scavenged_finish(&log);
}

static void run(const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	uint8_t flags = blx__get_u8(&reader);
	uint8_t fail_at = blx__get_u8(&reader);
	blx_error error = BLX_ERROR_INIT;
	struct blx__wal *wal;
	struct fake fake;

	fake_init(&fake, 1);
	write_files(&fake, &reader, flags);
	if ((flags & AS_IS) == 0) {
		seal_all(&fake);
	}
	scavenge(&fake);
	fake_fail_any(&fake, fail_at);
	if (wal_open(&fake, (flags & CREATES) != 0, &wal, &error) == 0) {
		write_and_open_again(&fake, wal);
	} else {
		FUZZ_ALWAYS(error.message[0] != '\0');
	}
	fake_finish(&fake);
}

/* ---- seeds ---- */

static void put_file(struct blx__buf *buf, struct fake *fake, uint64_t number)
{
	char path[64] = MARK;
	uint8_t *data;
	size_t blocks;
	size_t len;
	size_t i;

	if (number > 0) {
		segment_path(number, path);
	}
	data = fake_read(fake, path, &len);
	if (data == NULL) {
		return;
	}
	blocks = len / BLX__WAL_BLOCK;
	while (number > 0 && blocks > 1 &&
		blx__wal_is_zero(data + (blocks - 1) * BLX__WAL_BLOCK, BLX__WAL_BLOCK)) {
		blocks--; /* a shorter file is as good */
	}
	blx__put_varint(buf, number);
	blx__put_varint(buf, blocks);
	for (i = 0; i < blocks; i++) {
		uint8_t *block = data + i * BLX__WAL_BLOCK;
		size_t used = BLX__WAL_BLOCK;

		if (number > 0 && i == 0) {
			memset(block + HEADER_CRC, 0, 4); /* it is computed again */
		}
		while (used > 0 && block[used - 1] == 0) {
			used--;
		}
		blx__put_bytes(buf, block, used);
	}
	free(data);
}

static void seed_files(const char *name, struct fake *fake, uint8_t flags, uint8_t fail_at)
{
	struct blx__buf buf;
	uint64_t number;

	blx__buf_init(&buf);
	blx__put_u8(&buf, flags);
	blx__put_u8(&buf, fail_at);
	for (number = 0; number <= FILES_MAX; number++) {
		put_file(&buf, fake, number);
	}
	fuzz_seed_buf(name, &buf);
	blx__buf_finish(&buf);
}

static void on_done(struct blx__wal_req *req, int status)
{
	*(int *)req->data = status;
}

/* Removes the entries from index on. There is no form of this that blocks. */
static int truncate_sync(struct fake *fake, struct blx__wal *wal, uint64_t index)
{
	int status = 1;
	struct blx__wal_req req = {.cb = on_done, .data = &status};

	blx__wal_truncate(wal, &req, 0, index);
	fake_run(fake);
	return status;
}

/* Writes records of all kinds to a real log. count: of large entries, which fill segments. The
 * snapshot is at index, and the log keeps the entries from keep_from. */
static void write_log(struct fake *fake, unsigned count, uint64_t index, uint64_t keep_from)
{
	static uint8_t bytes[16384];
	struct blx__wal_entry entry = {
		.index = 1, .term = 1, .type = 1, .data = "letters", .len = 8};
	struct blx__wal_snapshot snapshot = {
		.index = index, .term = 1, .keep_from = keep_from, .meta = "meta", .meta_len = 4};
	struct blx__wal *wal;
	int rv = wal_open(fake, true, &wal, NULL);
	unsigned i;

	for (i = 0; i < 3 && rv == 0; i++, entry.index++) {
		rv = blx__wal_append_sync(wal, 0, &entry, 1, NULL);
	}
	if (rv == 0) {
		rv = truncate_sync(fake, wal, --entry.index);
	}
	entry.data = bytes;
	entry.len = sizeof bytes;
	for (i = 0; i < count && rv == 0; i++, entry.index++) {
		rv = blx__wal_append_sync(wal, 0, &entry, 1, NULL);
	}
	if (rv == 0) {
		rv = blx__wal_write_hard_state_sync(wal, 1, 3, 2, NULL);
	}
	if (rv == 0) {
		rv = blx__wal_snapshot_sync(wal, 0, &snapshot, NULL);
	}
	if (rv != 0) {
		fuzz_fail(__FILE__, __LINE__, "a log in memory can be written");
	}
	blx__wal_close_sync(wal);
}

static void seed(void)
{
	struct fake fake;

	fake_init(&fake, 1);
	write_log(&fake, 0, 2, 2);
	seed_files("short", &fake, 0, 0);
	seed_files("short-failing", &fake, 0, 3);
	seed_files("short-taken", &fake, CREATES, 0);
	seed_files("short-unmarked", &fake, NO_MARK, 0);
	fake_finish(&fake);
	fake_init(&fake, 1);
	write_log(&fake, 4, 2, 2);
	seed_files("segments", &fake, 0, 0);
	fake_finish(&fake);
	fake_init(&fake, 1);
	write_log(&fake, 5, 7, 7);
	seed_files("segments-trimmed", &fake, 0, 0);
	fake_finish(&fake);
	fake_init(&fake, 1);
	write_log(&fake, 0, 9, 10);
	seed_files("restarted", &fake, 0, 0);
	fake_finish(&fake);
	fake_init(&fake, 1);
	seed_files("none", &fake, 0, 0);
	seed_files("none-made", &fake, CREATES, 0);
	fake_finish(&fake);
}

const struct fuzz_target fuzz_wal = {.name = "wal", .run = run, .seed = seed, .len_max = 4096};
