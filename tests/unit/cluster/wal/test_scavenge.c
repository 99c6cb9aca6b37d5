/* SPDX-License-Identifier: Apache-2.0 */
/* Reading a damaged log for a recovery. */
#include "unit/cluster/wal/world.h"

#include "cluster/wal/record.h"
#include "cluster/wal/scavenge.h"

#include <stdlib.h>
#include <string.h>

#define MARK DIR "/wal.mark"

static struct world *world;
static struct blx__scavenged whole;
static struct blx__scavenged got;

static void scavenge(struct blx__scavenged *log)
{
	blx_error error = BLX_ERROR_INIT;
	uint64_t ops = world->fake.ops;

	blx__scavenged_finish(log);
	memset(log, 0, sizeof *log);
	cr_assert_eq(
		blx__wal_scavenge(world->fake.env.files, DIR, log, &error), 0, "%s", error.message);
	cr_assert_eq(world->fake.ops, ops, "nothing is written");
}

/* Each of two groups gets 60 entries, three in a batch, over several segments. */
static void begin(void)
{
	unsigned i;

	world = calloc(1, sizeof *world);
	cr_assert_not_null(world);
	world_init(world, 1);
	world_create(world);
	for (i = 0; i < 40; i++) {
		world_append(world, i % 2, 3, 40);
		fake_run(&world->fake);
	}
	world_close(world);
	scavenge(&whole);
}

static void end(void)
{
	blx__scavenged_finish(&whole);
	blx__scavenged_finish(&got);
	world_finish(world);
	free(world);
}

/* Checks that each entry is as it was written, and that a lost one shows. Returns how many are
 * lost. */
static size_t count_lost(void)
{
	size_t lost = 0;
	unsigned group;
	size_t i;

	for (group = 0; group < 2; group++) {
		const struct blx__scavenged_group *its = &got.groups[group];

		for (i = 0; i < its->count; i++) {
			const struct blx__wal_entry *was =
				&whole.groups[group].entries[its->entries[i].index - 1];

			cr_assert(was->len == its->entries[i].len &&
				  was->term == its->entries[i].term &&
				  memcmp(was->data, its->entries[i].data, was->len) == 0);
		}
		cr_assert(its->next == whole.groups[group].next ||
			  blx__scavenged_is_in_doubt(&got, group, 0));
		lost += whole.groups[group].count - its->count;
	}
	return lost;
}

Test(scavenge, an_intact_log_has_all_entries_and_no_doubt, .init = begin, .fini = end)
{
	cr_assert(whole.is_found && whole.has_mark);
	cr_assert_eq(whole.member_id, world->member);
	cr_assert_eq(whole.lost, 0);
	cr_assert_eq(whole.groups[0].count, 60);
	cr_assert_eq(whole.groups[1].count, 60);
	cr_assert_not(blx__scavenged_is_in_doubt(&whole, 0, 0));
}

Test(scavenge, a_flipped_bit_costs_at_most_its_batch_and_mostly_one_entry, .init = begin,
	.fini = end)
{
	size_t batch = 3 * (size_t)BLX__WAL_BLOCK;
	size_t end =
		batch + BLX__WAL_BATCH_HEAD + 3 * blx__wal_record_size(BLX__WAL_ENTRY_LEN + 40);
	size_t at;

	for (at = batch; at < end; at++) {
		bool is_head = at >= batch + 4 && at < batch + BLX__WAL_BATCH_HEAD;

		fake_flip(&world->fake, SECOND_SEG, at, 0x10);
		scavenge(&got);
		cr_assert_eq(count_lost(),
			at < batch + 4 ? 0
			: is_head      ? 3
				       : 1,
			"at %zu", at - batch);
		cr_assert_eq(got.lost, got.explained, "the holes show whose entries are lost");
		fake_flip(&world->fake, SECOND_SEG, at, 0x10);
	}
}

static int (*read_well)(struct blx__file *, void *, size_t, uint64_t, size_t *, blx_error *);

/* The fourth block of the second segment is a bad sector. */
static int read_badly(struct blx__file *file, void *data, size_t len, uint64_t offset,
	size_t *ret_len, blx_error *error)
{
	uint64_t bad = 3 * (uint64_t)BLX__WAL_BLOCK;
	uint8_t block[BLX__WAL_BLOCK] = {0};
	struct blx__wal_header header;
	uint32_t chain;

	if (offset <= bad && bad < offset + len &&
		read_well(file, block, sizeof block, 0, ret_len, error) == 0 &&
		blx__wal_header_get(block, &header, &chain) == 0 && header.seq == 2) {
		return blx__error_set(error, BLX_EIO, "a bad sector");
	}
	return read_well(file, data, len, offset, ret_len, error);
}

Test(scavenge, a_block_that_cannot_be_read_costs_only_its_batch, .init = begin, .fini = end)
{
	read_well = world->fake.faulty.ops.read;
	world->fake.faulty.ops.read = read_badly;
	scavenge(&got);
	cr_assert_eq(count_lost(), 3);
}

Test(scavenge, a_segment_of_another_member_or_cluster_is_refused, .init = begin, .fini = end)
{
	struct blx__wal_header headers[2];
	uint32_t chain;
	size_t len;
	uint8_t *bytes = fake_read(&world->fake, SECOND_SEG, &len);

	cr_assert_eq(blx__wal_header_get(bytes, &headers[0], &chain), 0);
	headers[1] = headers[0];
	headers[0].member_id++;
	headers[1].cluster_id[0]++;
	for (size_t i = 0; i < 2; i++) {
		struct blx__scavenged log = {0};

		blx__wal_header_put(&headers[i], bytes, &chain);
		fake_write(&world->fake, SECOND_SEG, bytes, BLX__WAL_BLOCK, 0);
		cr_assert_eq(
			blx__wal_scavenge(world->fake.env.files, DIR, &log, NULL), BLX_ECLUSTER);
		blx__scavenged_finish(&log);
	}
	free(bytes);
}

Test(scavenge, a_damaged_header_costs_nothing, .init = begin, .fini = end)
{
	static const uint8_t zeros[BLX__WAL_BLOCK];

	fake_write(&world->fake, SECOND_SEG, zeros, sizeof zeros, 0);
	scavenge(&got);
	cr_assert_eq(count_lost(), 0);
	cr_assert_eq(got.lost, 0);
}

Test(scavenge, the_segments_after_a_missing_one_are_read, .init = begin, .fini = end)
{
	cr_assert(fake_remove(&world->fake, SECOND_SEG));
	scavenge(&got);
	cr_assert_gt(count_lost(), 0);
	cr_assert_eq(got.groups[1].entries[got.groups[1].count - 1].index, 60);
}

Test(scavenge, a_lost_end_puts_all_groups_in_doubt, .init = begin, .fini = end)
{
	cr_assert(fake_remove(&world->fake, DIR "/wal-00000000000000000003.seg"));
	scavenge(&got);
	cr_assert_gt(count_lost(), 0);
	cr_assert(blx__scavenged_is_in_doubt(&got, 0, 0) && blx__scavenged_is_in_doubt(&got, 1, 0));
}

Test(scavenge, a_missing_mark_costs_nothing, .init = begin, .fini = end)
{
	cr_assert(fake_remove(&world->fake, MARK));
	scavenge(&got);
	cr_assert_not(got.has_mark);
	cr_assert_eq(count_lost(), 0);
}

Test(scavenge, entries_before_a_snapshot_stay_unless_it_was_installed, .init = begin, .fini = end)
{
	cr_assert_eq(world_open(world, false, NULL), 0);
	world_check(world);
	world_snapshot(world, 0, 10, 5);
	world_snapshot(world, 1, 70, 71);
	world_close(world);
	scavenge(&got);
	cr_assert_eq(got.groups[0].known.snapshot_index, 10);
	cr_assert_eq(got.groups[0].count, 60);
	cr_assert_eq(got.groups[1].count, 0);
	cr_assert_eq(got.groups[1].next, 71);
}

Test(scavenge, a_crash_is_no_damage, .init = begin, .fini = end)
{
	struct blx__rng rng;
	unsigned round;
	unsigned group;

	blx__rng_init(&rng, world_seed());
	cr_assert_eq(world_open(world, false, NULL), 0);
	world_check(world);
	for (round = 0; round < 100; round++) {
		world->fake.crash_at = world->fake.ops + 1 + blx__rng_below(&rng, 12);
		while (!world->fake.crashed) {
			world_random(world, &rng);
			fake_run(&world->fake);
		}
		world_close(world);
		fake_crash(&world->fake, &rng);
		scavenge(&got);
		cr_assert_eq(got.lost, 0, "round %u", round);
		cr_assert_eq(world_open(world, false, NULL), 0);
		world_check(world);
		for (group = 0; group < GROUPS; group++) {
			uint64_t next = got.groups[group].next;

			cr_assert_eq(
				next != 0 ? next : 1, world->state[group].next, "round %u", round);
		}
	}
	world_close(world);
}
