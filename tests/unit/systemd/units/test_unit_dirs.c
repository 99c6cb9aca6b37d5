/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"
#include "systemd/units/unit_impl.h"

Test(unit_dirs, a_user_without_a_home_has_no_drop_ins)
{
	char path[64];

	cr_assert(blx__unit_user_dir("/c", "/h", 7, path, sizeof path));
	cr_assert_str_eq(path, "/c/systemd/user");
	cr_assert(blx__unit_user_dir(NULL, "/h", 7, path, sizeof path));
	cr_assert_str_eq(path, "/h/.config/systemd/user");
	cr_assert(blx__unit_user_dir("", NULL, 0, path, sizeof path));
	cr_assert_str_eq(path, "/root/.config/systemd/user");
	cr_assert_not(blx__unit_user_dir(NULL, NULL, 7, path, sizeof path));
	cr_assert_not(blx__unit_user_dir("", "", 7, path, sizeof path));
}
