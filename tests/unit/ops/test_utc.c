/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/utc.h"

#include "support/test.h"

Test(utc, a_time_is_as_in_records)
{
	char text[UTC_SIZE];

	cr_assert_str_eq(blx__utc_text(0, text), "1970-01-01T00:00:00.000Z");
	cr_assert_str_eq(blx__utc_text(1732547045078, text), "2024-11-25T15:04:05.078Z");
}

Test(utc, a_time_of_any_member_fits)
{
	char text[UTC_SIZE];

	cr_assert_str_eq(blx__utc_text(INT64_C(4102444800000), text), "2100-01-01T00:00:00.000Z");
}
