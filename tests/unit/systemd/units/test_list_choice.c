/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"
#include "systemd/units/list_choice.h"

Test(list_choice, only_a_good_file_ends_the_kept_list)
{
	cr_assert_eq(blx__list_choose(BLX__LIST_GOOD, true), BLX__LIST_FILE);
	cr_assert_eq(blx__list_choose(BLX__LIST_FRESH, true), BLX__LIST_BOTH);
	cr_assert_eq(blx__list_choose(BLX__LIST_TRUNCATED, true), BLX__LIST_KEPT);
	cr_assert_eq(blx__list_choose(BLX__LIST_BROKEN, true), BLX__LIST_KEPT);
}

Test(list_choice, without_a_kept_list_a_valid_file_is_in_force_at_once)
{
	cr_assert_eq(blx__list_choose(BLX__LIST_GOOD, false), BLX__LIST_FILE);
	cr_assert_eq(blx__list_choose(BLX__LIST_FRESH, false), BLX__LIST_FILE);
	cr_assert_eq(blx__list_choose(BLX__LIST_TRUNCATED, false), BLX__LIST_FILE);
	cr_assert_eq(blx__list_choose(BLX__LIST_BROKEN, false), BLX__LIST_NONE);
}
