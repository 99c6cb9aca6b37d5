/* SPDX-License-Identifier: Apache-2.0 */
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/hold.h"
#include "systemd/units/start_permit.h"

#include <unistd.h>

static const struct blx__hold_unit units[] = {{"", "web.service", 3, false},
	{"user:1000", "web.service", 4, false}, {"", "db@a\\x2db.service", 5, false}};
static char dir[SCRATCH_SIZE];

static void begin(void)
{
	scratch_make(dir);
}

static void end(void)
{
	scratch_remove(dir);
}

/* Returns a bit for each of the units that has its permit. */
static unsigned permitted(void)
{
	char path[BLX__START_PERMIT_PATH_SIZE];
	unsigned bits = 0;

	for (unsigned i = 0; i < 3; i++) {
		blx__start_permit_path(dir, units[i].manager, units[i].unit, path);
		cr_assert(blx__start_permit_is_path(path, units[i].unit));
		bits |= (unsigned)(access(path, F_OK) == 0) << i;
	}
	return bits;
}

static unsigned hold(size_t first, size_t count)
{
	struct blx__hold next = {.units = units + first, .count = count};

	cr_assert_eq(blx__start_permits_revoke(dir, &next, NULL), 0);
	cr_assert_eq(blx__start_permits_grant(dir, &next, NULL), 0);
	return permitted();
}

Test(start_permit, only_the_units_of_the_last_hold_have_one, .init = begin, .fini = end)
{
	cr_assert_eq(hold(0, 0), 0);
	cr_assert_eq(hold(0, 3), 7);
	cr_assert_eq(hold(1, 2), 6);
	cr_assert_eq(hold(0, 1), 1);
	cr_assert_eq(hold(0, 0), 0);
}

Test(start_permit, the_units_of_an_earlier_process_get_theirs, .init = begin, .fini = end)
{
	struct blx__hold former = {.until_ns = 1, .units = units + 1, .count = 2};

	cr_assert_eq(blx__start_permits_restore(dir, NULL), 0);
	cr_assert_eq(permitted(), 0);
	cr_assert_eq(blx__hold_write(dir, &former, NULL), 0);
	cr_assert_eq(blx__start_permits_restore(dir, NULL), 0);
	cr_assert_eq(permitted(), 6);
}
