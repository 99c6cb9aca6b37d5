/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "store/watch/dropped.h"

#include <stdio.h>
#include <string.h>

static bool may_match(const struct blx__dropped *dropped, const char *text, uint64_t revision)
{
	struct blx__pattern pattern;

	cr_assert_eq(blx__pattern_parse(text, strlen(text), &pattern, NULL), 0);
	return blx__dropped_may_match(dropped, &pattern, revision);
}

static void drop(struct blx__dropped *dropped, const char *name, uint64_t revision)
{
	blx__dropped_add(dropped, revision, (const uint8_t *)name, strlen(name));
}

/* Some of these names share the bucket of "users". */
Test(dropped, no_single_other_directory_ends_a_watch)
{
	for (unsigned i = 0; i < 8 * BLX__DROPPED_BUCKETS; i++) {
		struct blx__dropped dropped = {0};
		char name[16];

		(void)snprintf(name, sizeof name, "d%u", i);
		drop(&dropped, "users", 5);
		drop(&dropped, name, 10);
		drop(&dropped, name, 11);
		cr_assert_not(may_match(&dropped, "/users/**", 6), "%s", name);
		cr_assert(may_match(&dropped, "/users/**", 5), "%s", name);
		blx__dropped_finish(&dropped);
	}
}

Test(dropped, no_later_change_hides_one_that_matches)
{
	struct blx__dropped dropped = {0};
	char name[16];

	drop(&dropped, "users", 5);
	for (unsigned i = 0; i < 8 * BLX__DROPPED_BUCKETS; i++) {
		(void)snprintf(name, sizeof name, "d%u", i);
		drop(&dropped, name, 10 + i);
		cr_assert(may_match(&dropped, "/users/**", 5), "%s", name);
	}
	blx__dropped_finish(&dropped);
}
