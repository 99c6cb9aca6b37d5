/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/lost_entries.h"

#include "support/scratch.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static struct scratch scratch;
static struct blx__lost_entries lost;

static void begin(void)
{
	scratch_init(&scratch);
}

static void end(void)
{
	scratch_finish(&scratch);
}

static unsigned read_and_count(void)
{
	unsigned count = 0;

	cr_assert_eq(blx__lost_entries_read(&blx__files_posix, scratch.dir, &lost, NULL), 0);
	for (size_t i = 0; i < BLX__GROUPS_MAX; i++) {
		count += lost.of[i].entry.index != 0;
	}
	return count;
}

Test(lost_entries, the_greatest_numbers_of_all_groups_are_kept, .init = begin, .fini = end)
{
	for (size_t i = 0; i < BLX__GROUPS_MAX; i++) {
		lost.of[i] = (struct blx__lost_entry){
			.entry = {.term = UINT64_MAX, .index = UINT64_MAX - i},
			.voters = UINT32_MAX};
	}
	cr_assert_eq(blx__lost_entries_write(&blx__files_posix, scratch.dir, &lost, NULL), 0);
	cr_assert_eq(read_and_count(), BLX__GROUPS_MAX);
	for (size_t i = 0; i < BLX__GROUPS_MAX; i++) {
		cr_assert_eq(lost.of[i].entry.term, UINT64_MAX);
		cr_assert_eq(lost.of[i].entry.index, UINT64_MAX - i);
		cr_assert_eq(lost.of[i].voters, UINT32_MAX);
	}
}

Test(lost_entries, the_file_ends_with_its_last_entry, .init = begin, .fini = end)
{
	scratch_write(&scratch, "lost-entries", "0 2 57 9\n", 9);
	cr_assert_eq(read_and_count(), 1);
	lost.of[0].entry.index = 0;
	cr_assert_eq(blx__lost_entries_write(&blx__files_posix, scratch.dir, &lost, NULL), 0);
	cr_assert_eq(scratch_count(&scratch), 0);
	cr_assert_eq(read_and_count(), 0);
}

Test(lost_entries, a_damaged_line_hides_no_other, .init = begin, .fini = end)
{
	static const char text[] = "1 2 3\n4 5 6 7\r\n\n128 1 1 1\n2 -1 1 1\n3 1 1 4294967296\n"
				   "x\n5 8 9 0";

	scratch_write(&scratch, "lost-entries", text, strlen(text));
	cr_assert_eq(read_and_count(), 2);
	cr_assert(lost.of[4].entry.term == 5 && lost.of[4].entry.index == 6);
	cr_assert_eq(lost.of[4].voters, 7);
	cr_assert(lost.of[5].entry.index == 9 && lost.of[5].voters == 0);
}

Test(lost_entries, an_unreadable_file_is_not_taken_for_none, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;
	char path[sizeof scratch.dir + sizeof "/lost-entries"];

	(void)snprintf(path, sizeof path, "%s/lost-entries", scratch.dir);
	cr_assert_eq(mkdir(path, 0700), 0);
	cr_assert_neq(blx__lost_entries_read(&blx__files_posix, scratch.dir, &lost, &error), 0);
	cr_assert_not_null(strstr(error.message, "lost-entries"), "%s", error.message);
}
