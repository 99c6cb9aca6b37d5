/* SPDX-License-Identifier: Apache-2.0 */
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/guard/note.h"
#include "systemd/units/guard/sweep.h"
#include "systemd/units/unit_impl.h"

static char dir[SCRATCH_SIZE];
static char list[PATH_MAX];

static void begin(void)
{
	scratch_make(dir);
	cr_assert(blx__fence_list_dir(dir, "", list, sizeof list));
}

static void end(void)
{
	scratch_remove(dir);
}

static uint64_t entry_ms(const char *of, const char *name)
{
	uint64_t ns;

	return blx__fence_list_get(of, name, &ns) ? ns / 1000000 : 0;
}

Test(limit, it_lists_no_unit_and_cuts_later_entries, .init = begin, .fini = end)
{
	cr_assert_eq(blx__limit_set(list, dir, "web.service", 100, NULL), 0);
	cr_assert_eq(entry_ms(list, "web.service"), 0, "the unit may stay");
	cr_assert_eq(blx__limit_cut(list, "web.service", 5000), 100);
	cr_assert_eq(blx__limit_cut(list, "web.service", 50), 50);
	blx__limit_clear(list, "web.service");
	cr_assert_eq(blx__limit_cut(list, "web.service", 5000), 5000);
}

static uint32_t limit_after_hold(uint32_t fence_ms, bool keeps_shorter)
{
	struct blx__unit_bus bus = {.run_dir = dir};
	struct blx__hold_unit held = {.manager = "",
		.unit = "web.service",
		.fence_ms = fence_ms,
		.keeps_shorter = keeps_shorter};

	cr_assert_eq(blx__unit_limit_set(&bus, &held, NULL), 0);
	return blx__limit_get(list, "web.service");
}

Test(limit, a_hold_may_keep_a_shorter_one, .init = begin, .fini = end)
{
	cr_assert_eq(limit_after_hold(100, true), 100);
	cr_assert_eq(limit_after_hold(40, true), 40);
	cr_assert_eq(limit_after_hold(100, true), 40);
	cr_assert_eq(limit_after_hold(100, false), 100);
}

Test(limit, it_covers_the_parts_and_the_reset_in_both_directions, .init = begin, .fini = end)
{
	static const struct blx__note text = {.parts = {"vg.service"}, .count = 1};
	static const uint32_t limits_ms[] = {100, 5000};
	struct blx__note_dir note;

	cr_assert_eq(blx__note_open(blx__note_dir(&note, dir, "db.service"), &text, NULL), 0);
	cr_assert_eq(blx__fence_list_set(note.path, BLX__NOTE_RESET, 5000, NULL), 0);
	cr_assert_eq(blx__fence_list_set(list, "db.service", 5000, NULL), 0);
	cr_assert_eq(blx__fence_list_set(list, "vg.service", 5000, NULL), 0);
	for (size_t i = 0; i < 2; i++) {
		cr_assert_eq(blx__limit_set(list, dir, "db.service", limits_ms[i], NULL), 0);
		cr_assert_eq(entry_ms(list, "db.service"), limits_ms[i]);
		cr_assert_eq(entry_ms(list, "vg.service"), limits_ms[i]);
		cr_assert_eq(entry_ms(note.path, BLX__NOTE_RESET), limits_ms[i]);
	}
}

Test(limit, an_address_may_outlast_it_only_while_a_guard_will_sweep, .init = begin, .fini = end)
{
	cr_assert_eq(blx__sweep_backstop_ms(dir, "web.service", 5000), 5000);
	cr_assert_eq(blx__limit_set(list, dir, "web.service", 100, NULL), 0);
	blx__reset_state_set(dir, BLX__RESET_UNABLE);
	cr_assert_eq(blx__sweep_backstop_ms(dir, "web.service", 5000), 100, "an old guard");
	blx__limit_floor_set(list, BLX__LIMIT_MIN_MS);
	cr_assert_eq(blx__sweep_backstop_ms(dir, "web.service", 5000), 2000);
	blx__reset_state_set(dir, BLX__RESET_ENDED);
	cr_assert_eq(blx__sweep_backstop_ms(dir, "web.service", 5000), 100);
}
