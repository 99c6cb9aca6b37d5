/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/refusals.h"

#include "core/base/log.h"
#include "support/test.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <string.h>

#define SECOND UINT64_C(1000000000)

static struct blx__refusals refusals;
static unsigned lines;
static char last[1024];

static void on_log(int level, const char *area, const char *text, void *data)
{
	lines++;
	(void)snprintf(last, sizeof last, "%s", text);
}

static void begin(void)
{
	memset(&refusals, 0, sizeof refusals);
	lines = 0;
	blx__log_set(on_log, BLX_LOG_DEBUG, NULL);
}

static void refuse(uint64_t seconds, int code, unsigned number)
{
	char from[32];
	char text[64];

	(void)snprintf(from, sizeof from, "stranger-%u", number);
	(void)snprintf(text, sizeof text, "%s is not known", from);
	blx__refusals_log(&refusals, seconds * SECOND, "n1", from, code, text);
}

Test(refusals, names_that_differ_are_one_kind, .init = begin)
{
	unsigned i;

	for (i = 0; i < 10000; i++) {
		refuse(1 + i / 1000, BLX_ENOTMEMBER, i);
	}
	cr_assert_eq(lines, 1);
	cr_assert_str_eq(last, "n1: refused stranger-0: stranger-0 is not known");
}

Test(refusals, each_kind_is_told_once_a_minute_with_what_was_left_out, .init = begin)
{
	refuse(1, BLX_ENOTMEMBER, 1);
	refuse(2, BLX_EPERM, 2);
	refuse(3, BLX_ENOTMEMBER, 3);
	refuse(4, BLX_ENOTMEMBER, 4);
	cr_assert_eq(lines, 2);
	refuse(61, BLX_ENOTMEMBER, 5);
	cr_assert_eq(lines, 3);
	cr_assert_not_null(strstr(last, "2 more like it"));
	refuse(200, BLX_ENOTMEMBER, 6);
	cr_assert_null(strstr(last, "more like it"));
}

Test(refusals, any_code_is_a_kind, .init = begin)
{
	refuse(1, -2000000000, 1);
	refuse(1, 5, 1);
	refuse(1, 0, 2);
	cr_assert_eq(lines, 2);
}
