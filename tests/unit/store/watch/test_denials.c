/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/denials.h"

#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define BASE UINT64_C(1000)

static struct blx__denials denials;

static void add(unsigned uid)
{
	struct blx__denial denial = {
		.subject = {.kind = BLX__SUBJECT_USER, .uid = uid}, .operation = "write"};

	(void)snprintf(denial.why, sizeof denial.why, "not for %u", uid);
	blx__denials_add(&denials, &denial);
}

static void begin(void)
{
	blx__denials_init(&denials, BASE);
}

Test(denials, a_new_reader_begins_at_the_oldest, .init = begin)
{
	const struct blx__denial *denial;

	cr_assert_eq(blx__denials_from(&denials, 0), BASE);
	cr_assert_eq(denials.next, BASE);
	add(7);
	add(8);
	denial = blx__denials_at(&denials, blx__denials_from(&denials, 0));
	cr_assert_eq(denial->subject.uid, 7);
	cr_assert_str_eq(denial->operation, "write");
	cr_assert_str_eq(denial->why, "not for 7");
	cr_assert_eq(blx__denials_from(&denials, BASE + 1), BASE + 1);
	cr_assert_eq(blx__denials_from(&denials, BASE + 2), BASE + 2, "the next one");
}

Test(denials, only_the_latest_are_kept, .init = begin)
{
	unsigned i;

	for (i = 0; i < BLX__DENIALS_MAX + 10; i++) {
		add(i);
	}
	cr_assert_eq(denials.next - denials.first, BLX__DENIALS_MAX);
	cr_assert_eq(blx__denials_from(&denials, BASE + 3), BASE + 10);
	for (i = 10; i < BLX__DENIALS_MAX + 10; i++) {
		cr_assert_eq(blx__denials_at(&denials, BASE + i)->subject.uid, i);
	}
}

/* Numbers of another run or member are too high or too low here. */
Test(denials, a_position_from_elsewhere_is_not_known, .init = begin)
{
	add(1);
	cr_assert_eq(blx__denials_from(&denials, BASE - 1), BASE);
	cr_assert_eq(blx__denials_from(&denials, BASE + 2), BASE);
	cr_assert_eq(blx__denials_from(&denials, UINT64_MAX), BASE);
}
