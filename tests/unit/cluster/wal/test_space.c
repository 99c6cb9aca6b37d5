/* SPDX-License-Identifier: Apache-2.0 */
/* What the log takes on disk, and what it does when the disk is full. */
#include "unit/cluster/wal/empty_log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int admit(size_t len)
{
	return blx__wal_admit(world->wal, 1, len, BLX__WAL_TIER_ALL);
}

/* Another program takes all that the disk has. */
static void fill_disk(void)
{
	world->fake.disk.capacity = fake_used(&world->fake);
	blx__wal_set_free(world->wal, 0);
}

/* Appends what is admitted until nothing is; then that the disk is full was told. */
static void append_until_full(void)
{
	unsigned i;

	for (i = 0; i < 2000; i++) {
		int rv = admit(5000);

		if (rv == 0) {
			world_append(world, 0, 1, 5000);
		} else if (rv == BLX_ENOSPC) {
			break;
		}
		fake_step(&world->fake);
	}
	fake_run(&world->fake);
	cr_assert_eq(admit(5000), BLX_ENOSPC);
	cr_assert(world->full);
	cr_assert_eq(world->acked, world->count, "what was admitted is on disk");
	cr_assert_eq(world->fatals, 0);
}

/* ---- a disk that is full ---------------------------------------------------- */

Test(space, what_was_admitted_is_written_on_a_full_disk, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;

	fill_disk();
	append_until_full();
	cr_assert_eq(blx__wal_space(world->wal, &error), BLX_ENOSPC);
	cr_assert_not_null(strstr(error.message, "are free"), "%s", error.message);
	cr_assert_not_null(strstr(error.message, DIR), "%s", error.message);
	cr_assert_leq(fake_used(&world->fake), world->fake.disk.capacity);
	world_reopen(world);
	world_close(world);
}

/* Appends what is admitted before the disk does anything, as a follower that catches up. A vote
 * must not wait behind those entries. */
static void check_burst_is_written(size_t len)
{
	for (unsigned i = 0; i < 40 && admit(len) == 0; i++) {
		world_append(world, 0, 1, len);
	}
	world_hard_state(world, 0, 1, 1);
	fake_run(&world->fake);
	cr_assert_eq(world->acked, world->count);
	world_close(world);
}

Test(space, a_small_disk_may_have_filled_since_it_was_measured, .init = begin, .fini = end)
{
	fake_run(&world->fake);
	fill_disk();
	blx__wal_set_free(world->wal, UINT64_C(16) << 20);
	check_burst_is_written(2 * world->segment_size);
}

/* Leaves a segment to recycle, and the next one ready. */
static void compact_and_fill_disk(void)
{
	for (unsigned i = 0; i < 3; i++) {
		world_append(world, 0, 1, world->segment_size / 2);
		fake_run(&world->fake);
	}
	world_snapshot(world, 0, 3, 3);
	fake_run(&world->fake);
	fill_disk();
}

Test(space, a_segment_to_recycle_is_promised_once, .init = begin, .fini = end)
{
	compact_and_fill_disk();
	check_burst_is_written(world->segment_size / 4);
}

Test(space, recycling_brings_no_old_measurement_back, .init = begin, .fini = end)
{
	compact_and_fill_disk();
	world_append(world, 0, 1, world->segment_size / 2);
	fake_run(&world->fake);
	check_burst_is_written(2 * world->segment_size);
}

/* "free some space, it goes on by itself then" */
Test(space, it_goes_on_by_itself_when_there_is_room, .init = begin, .fini = end)
{
	fill_disk();
	append_until_full();
	fake_advance_ms(&world->fake, 10 * BLX__WAL_SPACE_MS);
	fake_run(&world->fake);
	cr_assert_eq(admit(5000), BLX_ENOSPC);

	world->fake.disk.capacity += 4 * world->segment_size;
	fake_advance_ms(&world->fake, BLX__WAL_SPACE_MS);
	fake_run(&world->fake);
	cr_assert_not(world->full);
	cr_assert_eq(world->fulls, 1);
	cr_assert_eq(admit(5000), 0);
	world_append(world, 0, 1, 5000);
	world_reopen(world);
	world_close(world);
}

/* Uses up the last segment with terms, as many starts on a full disk do, and opens the log again.
 */
static void open_without_a_free_block(void)
{
	int rv = 0;

	fill_disk();
	append_until_full();
	world_reopen(world);
	for (size_t i = 0; rv == 0 && i <= world->segment_size / 4096; i++) {
		rv = blx__wal_write_hard_state_sync(world->wal, 0, 0, 0, NULL);
	}
	cr_assert_eq(rv, BLX_ENOSPC);
	blx__wal_close_sync(world->wal);
	cr_assert_eq(world_open(world, false, NULL), 0);
	world_check(world);
	cr_assert_eq(blx__wal_space(world->wal, NULL), BLX_ENOSPC);
}

/* A member that starts removes its unfinished snapshots after it has opened the log. */
Test(space, a_blocking_write_uses_space_that_was_freed_since_the_open, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;

	open_without_a_free_block();
	world->fake.disk.capacity += 4 * world->segment_size;
	cr_assert_eq(blx__wal_write_hard_state_sync(world->wal, 0, 0, 0, &error), 0, "%s",
		error.message);
	cr_assert_eq(blx__wal_space(world->wal, NULL), 0);
	world_reopen(world);
	world_close(world);
}

Test(space, a_refused_blocking_write_tells_what_is_free_now, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;

	open_without_a_free_block();
	world->fake.disk.capacity = fake_used(&world->fake) + 8192;
	cr_assert_eq(blx__wal_write_hard_state_sync(world->wal, 0, 0, 0, &error), BLX_ENOSPC);
	cr_assert_not_null(strstr(error.message, " 8192 are free"), "%s", error.message);
	world_close(world);
}

Test(space, terms_votes_and_a_snapshot_have_a_place_on_a_full_disk, .init = begin, .fini = end)
{
	uint64_t next;

	fill_disk();
	append_until_full();
	cr_assert_eq(blx__wal_admit(world->wal, 1, 100, BLX__WAL_TIER_FREES), 0);
	world_hard_state(world, 0, 1, 1);
	fake_run(&world->fake);
	cr_assert_eq(blx__wal_admit(world->wal, 1, 100, BLX__WAL_TIER_RAFT), 0);
	world_hard_state(world, 0, 2, 2);
	fake_run(&world->fake);
	next = world->state[0].next;
	world_snapshot(world, 0, next - 1, next - 1);
	fake_run(&world->fake);
	cr_assert_eq(world->acked, world->count);

	/* What the snapshot is for is free now, with no more space of the disk. */
	cr_assert_not(world->full);
	cr_assert_eq(admit(5000), 0);
	world_reopen(world);
	world_close(world);
}

/* Its own log is all there is on the disk: it goes on for ever, if only it is compacted.
 */
Test(space, a_log_that_is_compacted_lives_on_a_full_disk, .init = begin, .fini = end)
{
	unsigned round;

	fill_disk();
	for (round = 0; round < 100; round++) {
		uint64_t next;
		unsigned i;

		for (i = 0; i < 4; i++) {
			cr_assert_eq(admit(5000), 0, "round %u", round);
			world_append(world, 0, 1, 5000);
			fake_run(&world->fake);
		}
		next = world->state[0].next;
		world_snapshot(world, 0, next - 1, next - 1);
		fake_run(&world->fake);
	}
	cr_assert_eq(world->acked, world->count);
	cr_assert_leq(fake_used(&world->fake), world->fake.disk.capacity);
	world_reopen(world);
	world_close(world);
}

Test(space, a_log_on_a_full_disk_is_opened, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;
	unsigned i;

	fill_disk();
	append_until_full();
	for (i = 0; i < 3; i++) {
		world_close(world);
		cr_assert_eq(world_open(world, false, &error), 0, "%s", error.message);
		world_check(world);
		cr_assert_eq(blx__wal_space(world->wal, &error), BLX_ENOSPC);
		world_hard_state(world, 0, i + 1, 1);
		fake_run(&world->fake);
		cr_assert_eq(world->acked, 1);
	}
	world->fake.disk.capacity = 0;
	fake_advance_ms(&world->fake, BLX__WAL_SPACE_MS);
	fake_run(&world->fake);
	cr_assert_eq(admit(5000), 0);
	world_close(world);
}

/* What asks for none has nowhere to go: it waits, and closing does not wait for it. */
Test(space, what_has_no_place_waits_for_one_and_fails_at_close, .init = begin, .fini = end)
{
	size_t taken;

	fill_disk();
	append_until_full();
	taken = world->count;
	world_append(world, 0, 1, 60000);
	fake_advance_ms(&world->fake, 2 * BLX__WAL_SPACE_MS);
	fake_run(&world->fake);
	cr_assert_eq(world->ended, taken);
	world_close(world);
	cr_assert_eq(world->ended, taken + 1);
	cr_assert_eq(world->acked, taken);
}

/* One entry that is too large for the disk is refused; the others go on. */
Test(space, a_large_entry_that_has_no_place_stops_no_other, .init = begin, .fini = end)
{
	unsigned i;

	world_append(world, 0, 1, 100);
	fake_run(&world->fake);
	fill_disk();
	cr_assert_eq(admit(200000), BLX_EBUSY);
	fake_run(&world->fake);
	cr_assert_eq(admit(200000), BLX_ENOSPC);
	cr_assert_not(world->full);
	for (i = 0; i < 5; i++) {
		cr_assert_eq(admit(5000), 0);
		world_append(world, 0, 1, 5000);
		fake_run(&world->fake);
	}
	cr_assert_eq(world->acked, world->count);

	world->fake.disk.capacity += 400000;
	blx__wal_set_free(world->wal, 400000);
	fake_advance_ms(&world->fake, BLX__WAL_SPACE_MS);
	fake_run(&world->fake);
	cr_assert_neq(admit(200000), BLX_ENOSPC);
	fake_run(&world->fake);
	cr_assert_eq(admit(200000), 0);
	world_append(world, 0, 1, 200000);
	world_reopen(world);
	world_close(world);
}

/* ---- what it takes ---------------------------------------------------------- */

#define KIB(n) ((uint64_t)(n) << 10)

static void begin_with_large_segments(void)
{
	world = malloc(sizeof *world);
	world_init(world, 1);
	world->segment_size = KIB(1024);
	world_create(world);
}

Test(space, the_segments_of_a_new_log_double_up_to_their_size, .init = begin_with_large_segments,
	.fini = end)
{
	static const unsigned totals[] = {128 + 256, 896, 1920, 2944, 3968};

	for (size_t i = 0; i < sizeof totals / sizeof totals[0]; i++) {
		world_reopen(world);
		cr_assert_eq(world_stats(world).disk_bytes, KIB(totals[i]), "%zu", i);
		while (world_stats(world).segments == i + 1) {
			world_append(world, 0, 1, 30000);
			fake_run(&world->fake);
		}
	}
	world_close(world);
}

Test(space, a_new_log_takes_a_full_segment_when_the_disk_gets_small,
	.init = begin_with_large_segments, .fini = end)
{
	blx__wal_set_free(world->wal, KIB(100 * 1024));
	fake_run(&world->fake);
	cr_assert_eq(world_stats(world).disk_bytes, KIB(128 + 1024));
	cr_assert_eq(blx__wal_reserve(world->wal), KIB(256));
	world_close(world);
}

Test(space, a_new_log_keeps_space_for_deletes_on_a_disk_that_fills_at_once,
	.init = begin_with_large_segments, .fini = end)
{
	fill_disk();
	append_until_full();
	cr_assert_geq(world->count, 25);
	cr_assert_eq(blx__wal_admit(world->wal, 1, 100, BLX__WAL_TIER_FREES), 0);
	world_close(world);
}

/* Leaves the log's first, small segment as the next one, behind one of the full size. */
static void recycle_an_early_segment_on_a_full_disk(void)
{
	blx__wal_set_free(world->wal, KIB(100 * 1024));
	fake_run(&world->fake);
	fill_disk();
	world_append(world, 0, 1, KIB(200));
	fake_run(&world->fake);
	world_append(world, 0, 1, 100);
	world_snapshot(world, 0, 2, 2);
	fake_run(&world->fake);
	cr_assert_eq(world_stats(world).segments_recycled, 1);
	cr_assert_eq(world_stats(world).disk_bytes, KIB(1024 + 128));
}

/* BLX_EBUSY for ever would leave a follower behind, and nobody would say why. */
Test(space, an_early_segment_that_cannot_grow_does_not_hide_a_full_disk,
	.init = begin_with_large_segments, .fini = end)
{
	recycle_an_early_segment_on_a_full_disk();
	cr_assert(world->full);
	while (admit(KIB(200)) == 0) {
		world_append(world, 0, 1, KIB(200));
		fake_run(&world->fake);
	}
	for (unsigned i = 0; i < 3; i++) {
		cr_assert_eq(admit(KIB(200)), BLX_ENOSPC);
		fake_advance_ms(&world->fake, BLX__WAL_SPACE_MS);
		fake_run(&world->fake);
	}
	cr_assert_eq(world->fulls, 1);

	world->fake.disk.capacity += KIB(1024);
	fake_advance_ms(&world->fake, BLX__WAL_SPACE_MS);
	fake_run(&world->fake);
	cr_assert_not(world->full);
	cr_assert_eq(admit(KIB(200)), 0);
	world_close(world);
}

Test(space, it_takes_no_more_than_its_limit_while_it_is_compacted, .init = begin, .fini = end)
{
	uint64_t limit = 8 * world->segment_size;
	uint64_t most = 0;
	unsigned round;

	blx__wal_set_limit(world->wal, limit);
	for (round = 0; round < 300; round++) {
		struct blx__wal_stats stats;

		world_append(world, 0, 1, 3000);
		fake_run(&world->fake);
		stats = world_stats(world);
		cr_assert_eq(stats.disk_bytes + 8192, fake_used(&world->fake), "and the mark");
		most = stats.disk_bytes > most ? stats.disk_bytes : most;
		if (stats.live_bytes >= limit / 2) {
			uint64_t next = world->state[0].next;

			world_snapshot(world, 0, next - 1, next - 1);
			fake_run(&world->fake);
		}
	}
	cr_assert_leq(most, limit);
	cr_assert_gt(world_stats(world).segments_recycled, 5);
	blx__wal_set_limit(world->wal, 3 * world->segment_size);
	for (round = 0; round < 30; round++) {
		world_append(world, 0, 1, 3000);
		fake_run(&world->fake);
	}
	world_snapshot(world, 0, world->state[0].next - 1, world->state[0].next - 1);
	fake_run(&world->fake);
	cr_assert_leq(world_stats(world).disk_bytes, 3 * world->segment_size);
	world_reopen(world);
	cr_assert_eq(world_stats(world).disk_bytes + 8192, fake_used(&world->fake));
	world_close(world);
}

Test(space, it_keeps_segments_within_its_slack_and_no_longer, .init = begin, .fini = end)
{
	uint64_t limit = 3 * world->segment_size;

	blx__wal_set_limit(world->wal, limit);
	blx__wal_set_slack(world->wal, limit);
	while (world_stats(world).disk_bytes <= 2 * limit) {
		world_append(world, 0, 1, 3000);
		fake_run(&world->fake);
	}

	world_snapshot(world, 0, world->state[0].next - 1, world->state[0].next - 1);
	fake_run(&world->fake);
	cr_assert_eq(world_stats(world).disk_bytes, 2 * limit);

	blx__wal_set_slack(world->wal, 0);
	fake_run(&world->fake);
	cr_assert_eq(world_stats(world).disk_bytes, limit);
	world_reopen(world);
	world_close(world);
}

/* One writer that waits for each write takes a block for each. */
Test(space, small_batches_count_with_the_blocks_they_take, .init = begin, .fini = end)
{
	uint64_t before = world_stats(world).live_bytes;
	unsigned i;

	for (i = 0; i < 100; i++) {
		world_append(world, 0, 1, 10);
		fake_run(&world->fake);
	}
	cr_assert_geq(world_stats(world).live_bytes, before + UINT64_C(100) * 4096);
	world_close(world);
}

/* ---- and all of it with crashes ---------------------------------------------- */

static void work(struct blx__rng *rng, unsigned requests)
{
	unsigned i;

	for (i = 0; i < requests && !world->fake.crashed; i++) {
		uint64_t steps = blx__rng_below(rng, 4);

		world_random(world, rng);
		while (steps-- > 0 && fake_step(&world->fake)) {
		}
		if (blx__rng_below(rng, 10) == 0) {
			fake_advance_ms(&world->fake, BLX__WAL_SPACE_MS);
		}
		if (blx__rng_below(rng, 20) == 0) {
			uint64_t room = blx__rng_below(rng, 8) * world->segment_size / 2;

			world->fake.disk.capacity = fake_used(&world->fake) + room;
		}
	}
}

Test(space, a_crash_at_any_call_on_a_disk_that_fills_and_empties_loses_nothing)
{
	uint64_t first = world_seed() != 0 ? world_seed() : 1;
	uint64_t seed;
	unsigned fulls = 0;

	printf("seeds %llu to %llu\n", (unsigned long long)first, (unsigned long long)first + 299);
	for (seed = first; seed < first + 300; seed++) {
		struct blx__rng rng;
		unsigned i;

		begin();
		blx__rng_init(&rng, seed);
		world->asks = true;
		for (i = 0; i < 6; i++) {
			world->fake.crash_at = world->fake.ops + 20 + blx__rng_below(&rng, 120);
			work(&rng, 80);
			cr_assert(world->fatals == 0 || world->fake.crashed, "seed %llu: %s",
				(unsigned long long)seed, world->fatal);
			world->fake.crashed = true;
			world_close(world);
			world_recover(world, &rng, seed);
			world->fatals = 0;
		}
		fulls += world->fulls;
		world->fake.crash_at = 0;
		world->fake.disk.capacity = 0;
		fake_advance_ms(&world->fake, BLX__WAL_SPACE_MS);
		fake_run(&world->fake);
		cr_assert_eq(admit(5000), 0, "seed %llu", (unsigned long long)seed);
		world_append(world, 0, 1, 5000);
		world_reopen(world);
		world_close(world);
		end();
	}
	cr_assert_gt(fulls, 100);
}

/* Returns the answer after some attempts: the reserved part grows with the segment that is made. */
static int admit_in_the_end(size_t len)
{
	int rv = admit(len);

	for (unsigned i = 0; i < 8 && rv == BLX_EBUSY; i++) {
		fake_advance_ms(&world->fake, BLX__WAL_SPACE_MS);
		fake_run(&world->fake);
		rv = admit(len);
	}
	return rv;
}

Test(space, a_growing_log_on_a_small_disk_admits_or_refuses_each_entry)
{
	unsigned refusals = 0;

	for (unsigned seed = 1; seed <= 40; seed++) {
		struct blx__rng rng;

		begin_with_large_segments();
		blx__rng_init(&rng, seed);
		blx__wal_set_free(world->wal, KIB(1024) << blx__rng_below(&rng, 10));
		for (unsigned i = 0; i < 20; i++) {
			size_t len = KIB(1 + blx__rng_below(&rng, 400));
			uint64_t room = KIB(blx__rng_below(&rng, 1200));
			uint64_t last = world->state[0].next;
			int rv;

			fake_run(&world->fake);
			world->fake.disk.capacity = fake_used(&world->fake) + room;
			blx__wal_set_free(world->wal, room);
			rv = admit_in_the_end(len);
			cr_assert_neq(rv, BLX_EBUSY, "seed %u, entry %u", seed, i);
			refusals += rv == BLX_ENOSPC;
			if (rv == 0) {
				world_append(world, 0, 1, len);
				world_snapshot(world, 0, last, last);
				fake_run(&world->fake);
				cr_assert_eq(world->acked, world->count, "seed %u", seed);
			}
		}
		world_close(world);
		end();
	}
	cr_assert_gt(refusals, 20);
}
