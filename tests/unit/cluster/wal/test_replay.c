/* SPDX-License-Identifier: Apache-2.0 */
/* Records whose checksums are right, but which a faulty or a later version has written. */
#include "cluster/wal/record.h"
#include "cluster/wal/scavenge.h"
#include "core/base/codec.h"
#include "unit/cluster/wal/empty_log.h"

#include <string.h>

#define UNKNOWN_TYPE 200

/* A batch with one record of group 0. The payload is the first len bytes of the words. */
struct batch {
	int type;
	size_t len;
	uint64_t words[7];
	uint32_t skipped; /* batch numbers before it */
};

/* Returns false if the log has not begun this segment. */
static bool append_batch(const char *path, const struct batch *batch)
{
	uint8_t block[BLX__WAL_BLOCK] = {0};
	uint8_t payload[sizeof batch->words];
	struct blx__wal_encoder encoder = {.data = block, .cap = sizeof block};
	struct blx__wal_decoder at = {.at = BLX__WAL_BLOCK};
	struct blx__wal_batch_head head = {0};
	struct blx__wal_header header;
	struct blx__wal_decoder last;
	size_t size;
	uint8_t *bytes = fake_read(&world->fake, path, &size);

	if (bytes == NULL || blx__wal_header_get(bytes, &header, &at.chain) != 0) {
		free(bytes);
		return false;
	}
	at.data = bytes;
	at.len = size;
	at.lsn = header.first_lsn;
	while (blx__wal_check_batch(&at, &header, &head, &last)) {
		at = (struct blx__wal_decoder){bytes, size, last.len, last.chain, last.lsn};
	}
	free(bytes);

	for (size_t i = 0; i < sizeof payload / 8; i++) {
		blx__store_u64(payload + 8 * i, batch->words[i]);
	}
	encoder.chain = at.chain;
	encoder.lsn = head.lsn = at.lsn;
	head.size = sizeof block;
	head.number += 1 + batch->skipped;
	head.records = 1;
	blx__wal_put_batch(&encoder, &head);
	blx__wal_put_record(&encoder, (enum blx__wal_type)batch->type, 0,
		(struct blx__wal_part){payload, batch->len}, (struct blx__wal_part){payload, 0});
	fake_write(&world->fake, path, block, sizeof block, at.at);
	return true;
}

static int open_and_close(void)
{
	int rv = world_open(world, false, NULL);

	if (rv == 0) {
		blx__wal_close_sync(world->wal);
	}
	return rv;
}

static void write_three_entries_and(const struct batch *batch)
{
	begin();
	world_append(world, 0, 3, 10);
	world_close(world);
	cr_assert(append_batch(FIRST_SEG, batch));
}

/* Returns the result of opening a log that has the entries 1 to 3, and then the batch. */
static int open_with(struct batch batch)
{
	int rv;

	write_three_entries_and(&batch);
	rv = open_and_close();
	end();
	return rv;
}

static int open_with_record(int type, size_t len, uint64_t first_word)
{
	return open_with((struct batch){.type = type, .len = len, .words = {first_word, 9}});
}

Test(replay, an_entry_must_have_the_next_index)
{
	cr_assert_eq(open_with_record(BLX__WAL_ENTRY, BLX__WAL_ENTRY_LEN, 4), 0);
	cr_assert_eq(open_with_record(BLX__WAL_ENTRY, BLX__WAL_ENTRY_LEN, 3), BLX_ECORRUPT);
	cr_assert_eq(open_with_record(BLX__WAL_ENTRY, BLX__WAL_ENTRY_LEN, 5), BLX_ECORRUPT);
}

Test(replay, a_truncation_must_lie_within_the_log)
{
	cr_assert_eq(open_with_record(BLX__WAL_TRUNCATE, BLX__WAL_TRUNCATE_LEN, 2), 0);
	cr_assert_eq(open_with_record(BLX__WAL_TRUNCATE, BLX__WAL_TRUNCATE_LEN, 0), BLX_ECORRUPT);
	cr_assert_eq(open_with_record(BLX__WAL_TRUNCATE, BLX__WAL_TRUNCATE_LEN, 5), BLX_ECORRUPT);
}

Test(replay, a_snapshot_cannot_keep_entries_that_the_log_lacks)
{
	struct batch batch = {BLX__WAL_SNAPSHOT, BLX__WAL_SNAPSHOT_LEN, {3, 9, 2}};

	cr_assert_eq(open_with(batch), 0);
	batch.words[0] = 9;
	batch.words[2] = 6;
	cr_assert_eq(open_with(batch), BLX_ECORRUPT);
}

Test(replay, a_record_that_is_too_short_is_damage)
{
	cr_assert_eq(open_with_record(BLX__WAL_HARD_STATE, BLX__WAL_HARD_STATE_LEN, 2), 0);
	cr_assert_eq(open_with_record(BLX__WAL_HARD_STATE, 8, 2), BLX_ECORRUPT, "no vote");
	cr_assert_eq(open_with_record(BLX__WAL_ENTRY, 16, 4), BLX_ECORRUPT);
	cr_assert_eq(open_with_record(BLX__WAL_SNAPSHOT, 16, 3), BLX_ECORRUPT);
	cr_assert_eq(open_with_record(BLX__WAL_TRUNCATE, 4, 2), BLX_ECORRUPT);
}

Test(replay, a_batch_must_have_the_next_number)
{
	struct batch batch = {BLX__WAL_HARD_STATE, BLX__WAL_HARD_STATE_LEN, {2, 1}, .skipped = 1};

	cr_assert_eq(open_with(batch), BLX_ECORRUPT);
}

/* It may hold what was acknowledged, so neither a start nor a recovery may skip it. */
Test(replay, a_record_of_an_unknown_type_asks_for_an_upgrade, .fini = end)
{
	struct blx__scavenged log = {0};

	write_three_entries_and(&(struct batch){.type = UNKNOWN_TYPE, .len = 8});
	cr_assert_eq(open_and_close(), BLX_EVERSION);
	cr_assert_eq(blx__wal_scavenge(world->fake.env.files, DIR, &log, NULL), BLX_EVERSION);
	blx__scavenged_finish(&log);
}

/* The member has voted for 2 in term 5. A checkpoint in the second segment names this vote. */
static int open_with_checkpoint(uint64_t vote)
{
	struct batch batch = {BLX__WAL_CHECKPOINT, BLX__WAL_CHECKPOINT_LEN, {5, vote, 1}};
	int rv;

	begin();
	world_hard_state(world, 0, 5, 2);
	do {
		world_append(world, 0, 1, 10);
		fake_run(&world->fake);
		batch.words[3] = world->state[0].next;
	} while (!append_batch(SECOND_SEG, &batch));
	world_close(world);
	rv = open_and_close();
	end();
	return rv;
}

Test(replay, a_checkpoint_must_agree_with_the_records_before_it)
{
	cr_assert_eq(open_with_checkpoint(2), 0);
	cr_assert_eq(open_with_checkpoint(3), BLX_ECORRUPT);
}
