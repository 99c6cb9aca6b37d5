/* SPDX-License-Identifier: Apache-2.0 */
/* Entries that are read from the disk again. */
#include "cluster/wal/read.h"
#include "unit/cluster/wal/world.h"

#include <stdlib.h>
#include <string.h>

static struct world *world;
static struct blx__wal_read reading;
static blx_error error = BLX_ERROR_INIT;

static void begin(void)
{
	world = malloc(sizeof *world);
	world_init(world, 1);
	world_create(world);
}

static void end(void)
{
	blx__wal_read_finish(&reading);
	world_close(world);
	world_finish(world);
	free(world);
}

static void append_many(unsigned count, size_t len)
{
	while (count-- > 0) {
		world_append(world, 0, 1, len);
		fake_run(&world->fake);
	}
}

Test(read, finds_every_entry_after_any_requests_and_restarts, .init = begin, .fini = end)
{
	struct blx__rng rng;
	unsigned i;

	blx__rng_init(&rng, world_seed());
	for (i = 1; i <= 900; i++) {
		world_random(world, &rng);
		if (i % 150 == 0) {
			world_reopen(world);
		}
		if (i % 150 == 0 || blx__rng_below(&rng, 8) == 0) {
			fake_run(&world->fake);
			world_check_reads(world);
		}
	}
}

Test(read, an_entry_is_missing_until_it_is_durable, .init = begin, .fini = end)
{
	world_append(world, 0, 1, 100);
	cr_assert_eq(blx__wal_read_plan(world->wal, 0, 1, 1, &reading), BLX_ENOENT);

	fake_run(&world->fake);
	cr_assert_eq(blx__wal_read_plan(world->wal, 0, 1, 1, &reading), 0);
}

Test(read, ends_at_the_last_entry_asked_for_and_at_its_limit, .init = begin, .fini = end)
{
	world_append(world, 0, 4, BLX__WAL_READ_MAX / 3);
	world_append(world, 0, 1, 2 * BLX__WAL_READ_MAX);
	fake_run(&world->fake);

	cr_assert_eq(blx__wal_read_plan(world->wal, 0, 1, 1, &reading), 0);
	cr_assert_eq(reading.count, 1);
	cr_assert_eq(blx__wal_read_plan(world->wal, 0, 1, 5, &reading), 0);
	cr_assert_eq(reading.count, 2);
	world_check_reads(world);
}

Test(read, notices_a_changed_bit, .init = begin, .fini = end)
{
	append_many(3, 1000);
	cr_assert_eq(blx__wal_read_plan(world->wal, 0, 1, 3, &reading), 0);
	fake_flip(&world->fake, FIRST_SEG, reading.entries[1].place.offset + 900, 1);

	cr_assert_eq(blx__wal_read_run(&reading, &error), BLX_ECORRUPT);
	cr_assert(strstr(error.message, "entry 2 is damaged") != NULL, "%s", error.message);
}

Test(read, fails_if_its_segment_was_recycled_after_the_plan, .init = begin, .fini = end)
{
	append_many(20, 10000);
	cr_assert_eq(blx__wal_read_plan(world->wal, 0, 1, 1, &reading), 0);
	world_snapshot(world, 0, 20, 20);
	append_many(20, 10000);

	cr_assert_neq(blx__wal_read_run(&reading, &error), 0);
	cr_assert_not(blx__wal_has(world->wal, 0, 1));
}

Test(read, recovery_leaves_the_later_entries_of_one_type_on_disk, .init = begin, .fini = end)
{
	struct blx__wal_state state;
	size_t lazy = 0;
	size_t i;

	append_many(30, 1000);
	world_close(world);
	world->loaded_max = 3500;
	cr_assert_eq(world_open(world, false, &error), 0);
	cr_assert_eq(blx__wal_state_take(world->wal, 0, &state), 0);

	cr_assert_eq(state.count, 30);
	for (i = 0; i < state.count; i++) {
		bool is_left = state.entries[i].type == LAZY_TYPE && ++lazy > 3;

		cr_assert_eq(state.entries[i].data == NULL, is_left, "entry %zu", i);
	}
	cr_assert_gt(lazy, 3);
	blx__wal_state_finish(&state);
	world_check_reads(world);
}

Test(read, recovery_finds_what_was_known_to_be_committed, .init = begin, .fini = end)
{
	struct blx__wal_entry entries[] = {{.index = 1, .term = 1, .data = ""},
		{.index = 2, .term = 1, .data = "", .commit = 1},
		{.index = 3, .term = 1, .data = "", .commit = 3}};
	struct blx__wal_state state;
	size_t i;

	cr_assert_eq(blx__wal_append_sync(world->wal, 0, entries, 3, &error), 0);
	blx__wal_close_sync(world->wal);
	cr_assert_eq(world_open(world, false, &error), 0);
	cr_assert_eq(blx__wal_state_take(world->wal, 0, &state), 0);

	for (i = 0; i < 3; i++) {
		cr_assert_eq(state.entries[i].commit, entries[i].commit);
	}
	blx__wal_state_finish(&state);
}
