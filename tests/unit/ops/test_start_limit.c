/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/start_limit.h"

#include "support/test.h"

#include <stdlib.h>
#include <unistd.h>

static char dir[] = "/tmp/blixard-starts-XXXXXX";

static void begin(void)
{
	cr_assert_not_null(mkdtemp(dir));
}

static void end(void)
{
	blx__start_limit_reset(dir);
	cr_assert_eq(rmdir(dir), 0);
}

Test(start_limit, only_a_member_that_keeps_failing_waits, .init = begin, .fini = end)
{
	int64_t now_ms = 5000;

	for (int i = 0; i < 3; i++, now_ms += 100) {
		cr_assert_eq(blx__start_limit_take(dir, now_ms), 0);
	}
	for (int i = 0; i < 100; i++) {
		now_ms += blx__start_limit_take(dir, now_ms);
		cr_assert_eq(now_ms, 7000 + 2000 * i);
		now_ms += 100;
	}
	cr_assert_eq(blx__start_limit_take(dir, now_ms + 2000), 0, "it has run for a while");
	blx__start_limit_reset(dir);
	cr_assert_eq(blx__start_limit_take(dir, now_ms + 2000), 0, "it was stopped");
}

Test(start_limit, nothing_waits_without_a_directory)
{
	for (int i = 0; i < 5; i++) {
		cr_assert_eq(blx__start_limit_take(NULL, 1000), 0);
		cr_assert_eq(blx__start_limit_take("/dev/null", 1000), 0);
	}
}
