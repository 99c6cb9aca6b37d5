/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/pager.h"

#include "support/test.h"

#include <string.h>

static bool has_list(const char *json)
{
	blx_list_entry entry = {.size = sizeof entry, .value = json, .value_len = strlen(json)};

	return blx__entry_has_field(&entry, "\"a\":[");
}

Test(pager, a_field_is_one_of_the_outer_object)
{
	cr_assert(has_list("{\"a\":[]}"));
	cr_assert(has_list("{\"b\":[{\"c\":1}],\"d\":\"{\\\"\\\\\",\"a\":[]}"));
	cr_assert_not(has_list("{\"a\":1}"));
	cr_assert_not(has_list("{\"b\":{\"a\":[]}}"));
	cr_assert_not(has_list("{\"b\":\"}\",\"c\":{\"a\":[]}}"));
	cr_assert_not(has_list("{\"b\\\"a\":[]}"));
}
