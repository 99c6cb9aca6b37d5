/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/data_dir.h"
#include "support/test.h"

#include <string.h>

static struct blx__data_claim claim;
static struct blx__data_dir dir;

static void stamp(void)
{
	struct blx__stamp_file file;
	struct blx__data_stamp next;

	blx__data_next_stamp(&claim, &dir, 41, &next, &file);
	claim.stamp = next;
	claim.is_accepted = false;
	dir.file = file;
}

/* A directory with files, before its first start. */
static void begin(enum blx__data_kind kind)
{
	claim = (struct blx__data_claim){.service = "db", .node = "n1", .path = "/d", .kind = kind};
	dir = (struct blx__data_dir){.exists = true, .inode = 5, .born_ns = 9};
}

static void begin_stamped(enum blx__data_kind kind)
{
	begin(kind);
	stamp();
	stamp();
}

static enum blx__data_refusal verdict(void)
{
	return blx__data_judge(&claim, &dir);
}

Test(data_dir, only_the_directory_as_its_last_owner_left_it_passes)
{
	for (int kind = BLX__DATA_LOCAL; kind <= BLX__DATA_REPLICATED; kind++) {
		bool is_replicated = kind == BLX__DATA_REPLICATED;

		begin_stamped(kind);
		cr_assert_eq(verdict(), BLX__DATA_PASSES);
		dir.born_ns = 0; /* another client of the server */
		cr_assert_eq(verdict(), BLX__DATA_PASSES);
		dir.born_ns = 10;
		cr_assert_eq(verdict(), is_replicated ? BLX__DATA_PASSES : BLX__DATA_NAMESAKE);
		dir.file.serial--;
		cr_assert_eq(verdict(), is_replicated ? BLX__DATA_PASSES : BLX__DATA_OLD);
		dir.file.id++;
		cr_assert_eq(verdict(), BLX__DATA_FOREIGN);
		dir.file.state = BLX__STAMP_ABSENT;
		cr_assert_eq(verdict(), is_replicated ? BLX__DATA_PASSES : BLX__DATA_UNSTAMPED);
		dir.is_empty = true;
		cr_assert_eq(verdict(), BLX__DATA_EMPTY);
		dir.exists = false;
		cr_assert_eq(verdict(), BLX__DATA_MISSING);
	}
}

Test(data_dir, a_first_start_does_not_take_shared_data_from_another_cluster)
{
	begin(BLX__DATA_SHARED);
	claim.cluster = "aa";
	stamp();
	claim.cluster = "bb";
	cr_assert_eq(verdict(), BLX__DATA_PASSES, "the same record, after a recovery");
	claim.stamp = (struct blx__data_stamp){0};
	cr_assert_eq(verdict(), BLX__DATA_FOREIGN);
	claim.is_accepted = true;
	cr_assert_eq(verdict(), BLX__DATA_PASSES);
	claim.is_accepted = false;
	claim.cluster = "aa";
	cr_assert_eq(verdict(), BLX__DATA_PASSES, "the service was defined again");
}

Test(data_dir, a_stamp_does_not_vouch_for_an_emptied_directory)
{
	begin_stamped(BLX__DATA_LOCAL);
	dir.is_empty = true;
	claim.has_run = true;
	cr_assert_eq(verdict(), BLX__DATA_EMPTY);
}

Test(data_dir, local_data_has_another_inode_on_the_host_that_received_it)
{
	begin_stamped(BLX__DATA_LOCAL);
	claim.node = "n2";
	dir.inode++;
	cr_assert_eq(verdict(), BLX__DATA_PASSES);
	claim.kind = BLX__DATA_DRBD;
	cr_assert_eq(verdict(), BLX__DATA_NAMESAKE);
}

Test(data_dir, the_next_stamp_is_above_one_that_was_never_committed)
{
	begin_stamped(BLX__DATA_SHARED);
	dir.file.serial = 7;
	claim.node = "n3";
	stamp();
	cr_assert_eq(claim.stamp.serial, 8);
	cr_assert_eq(claim.stamp.id, 42);
	cr_assert_str_eq(dir.file.node, "n3");
}

Test(data_dir, an_empty_directory_stays_empty_until_its_program_fills_it)
{
	begin(BLX__DATA_DRBD);
	dir.is_empty = true;
	stamp();
	cr_assert(blx__data_stamp_is_blank(&claim.stamp));
	cr_assert_eq(dir.file.state, BLX__STAMP_ABSENT);
	cr_assert_eq(verdict(), BLX__DATA_PASSES);
	dir.inode++;
	cr_assert_eq(verdict(), BLX__DATA_NAMESAKE);
	dir.inode--;
	dir.is_empty = false;
	stamp();
	cr_assert_not(blx__data_stamp_is_blank(&claim.stamp));
	cr_assert_eq(dir.file.serial, 2);
}

Test(data_dir, a_first_start_takes_nothing_of_another_service_or_of_a_move)
{
	begin_stamped(BLX__DATA_LOCAL);
	claim.stamp.id = 0;
	cr_assert_eq(verdict(), BLX__DATA_PASSES);
	cr_assert_eq(blx__data_content(&dir), BLX__CONTENT_STAMPED);
	claim.service = "web";
	cr_assert_eq(verdict(), BLX__DATA_FOREIGN);
	dir.file.state = BLX__STAMP_SENT;
	cr_assert_eq(verdict(), BLX__DATA_SENT);
	dir.file.state = BLX__STAMP_PARTIAL;
	cr_assert_eq(verdict(), BLX__DATA_PARTIAL);
	cr_assert_eq(blx__data_content(&dir), BLX__CONTENT_SENT);
}

Test(data_dir, an_acceptance_takes_anything_that_is_mounted_under_a_new_id)
{
	begin_stamped(BLX__DATA_SHARED);
	claim.is_accepted = true;
	dir.file.state = BLX__STAMP_DAMAGED;
	dir.is_on_root = true;
	cr_assert_eq(verdict(), BLX__DATA_UNMOUNTED);
	claim.kind = BLX__DATA_LOCAL;
	dir.is_unmounted = true;
	cr_assert_eq(verdict(), BLX__DATA_UNMOUNTED);
	dir.is_unmounted = false;
	stamp(); /* with the same random number as the first */
	cr_assert_neq(claim.stamp.id, 42);
	cr_assert_eq(claim.stamp.serial, 3);
}

Test(data_dir, an_acceptance_takes_no_incomplete_copy)
{
	begin_stamped(BLX__DATA_LOCAL);
	claim.is_accepted = true;
	dir.file.state = BLX__STAMP_SENT;
	cr_assert_eq(verdict(), BLX__DATA_PASSES);
	dir.file.state = BLX__STAMP_PARTIAL;
	cr_assert_eq(verdict(), BLX__DATA_PARTIAL);
	dir.is_empty = true;
	cr_assert_eq(verdict(), BLX__DATA_PASSES);
}

Test(data_dir, the_remedy_is_whole_also_with_the_longest_names)
{
	char name[BLX_NAME_SIZE] = "";
	static char path[BLX__DETAIL_MAX] = "";
	char why[BLX__DETAIL_MAX];

	begin_stamped(BLX__DATA_LOCAL);
	claim.service = memset(name, 'n', sizeof name - 1);
	claim.node = name;
	claim.path = memset(path, '/', sizeof path - 1);
	for (int refusal = BLX__DATA_EMPTY; refusal <= BLX__DATA_PARTIAL; refusal++) {
		blx__data_explain(&claim, &dir, refusal, why);
		cr_assert_not_null(strstr(why, " --accept "), "%s", why);
		cr_assert_str_eq(strstr(why, " --accept ") + strlen(" --accept "), name);
	}
}
