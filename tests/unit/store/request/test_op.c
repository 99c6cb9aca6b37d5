/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "core/rpc/hello.h"
#include "store/request/op.h"
#include "store/request/tally.h"

#include <string.h>

Test(op, each_number_has_a_row_with_a_name_of_its_own)
{
	int op;
	int other;

	for (op = BLX__OP_WRITE; op <= BLX__OP_METRICS; op++) {
		const struct blx__op_row *row = blx__op_row((uint8_t)op);

		cr_assert_not_null(row, "%d", op);
		cr_assert_neq(row->askers, 0, "%s", row->name);
		for (other = BLX__OP_WRITE; other < op; other++) {
			cr_assert_str_neq(row->name, blx__op_row((uint8_t)other)->name);
		}
	}
	cr_assert_null(blx__op_row(0));
	cr_assert_str_eq(blx__op_row(BLX__OP_CHANNEL)->name, "channel");
	cr_assert_null(blx__op_row(255));
}

Test(op, only_the_leader_writes_but_for_calls_and_keys)
{
	int op;

	for (op = BLX__OP_WRITE; op <= BLX__OP_METRICS; op++) {
		const struct blx__op_row *row = blx__op_row((uint8_t)op);

		cr_assert(!row->is_write || row->performer == BLX__PERFORMER_LEADER ||
				  op == BLX__OP_CALL || op == BLX__OP_ROTATE,
			"%s", row->name);
		cr_assert(!row->is_read || row->performer == BLX__PERFORMER_ANY, "%s", row->name);
	}
}

Test(op, a_joiner_may_join_and_no_more)
{
	int op;

	for (op = 0; op < 256; op++) {
		cr_assert_eq(blx__op_may_be_asked((uint8_t)op, BLX__ROLE_JOINER, 0),
			op == BLX__OP_JOIN, "%d", op);
	}
}

Test(op, a_member_asks_for_itself_only_what_replicas_need)
{
	int op;

	for (op = 0; op < 256; op++) {
		cr_assert_eq(blx__op_may_be_asked((uint8_t)op, BLX__ROLE_MEMBER, 0),
			op == BLX__OP_IMAGE_PIECE, "%d", op);
	}
	cr_assert(blx__op_may_be_asked(BLX__OP_WRITE, BLX__ROLE_MEMBER, BLX__CALL_FORWARDED));
	cr_assert_not(blx__op_may_be_asked(BLX__OP_GET, BLX__ROLE_MEMBER, BLX__CALL_FORWARDED));
}

Test(op, clients_do_not_forward_and_unknown_flags_are_refused)
{
	cr_assert(blx__op_may_be_asked(BLX__OP_WRITE, BLX__ROLE_CLIENT, 0));
	cr_assert_not(blx__op_may_be_asked(BLX__OP_HOST_KEEP, BLX__ROLE_CLIENT, 0));
	cr_assert_not(blx__op_may_be_asked(BLX__OP_WRITE, BLX__ROLE_CLIENT, BLX__CALL_FORWARDED));
	cr_assert_not(blx__op_may_be_asked(BLX__OP_WRITE, BLX__ROLE_MEMBER, 0x80));
	cr_assert_not(blx__op_may_be_asked(BLX__OP_WRITE, 99, 0));
}

Test(op, only_members_delegate_and_only_writes)
{
	uint8_t flags = BLX__CALL_FORWARDED | BLX__CALL_DELEGATED;

	cr_assert(blx__op_may_be_asked(BLX__OP_WRITE, BLX__ROLE_MEMBER, flags));
	cr_assert_not(blx__op_may_be_asked(BLX__OP_WRITE, BLX__ROLE_CLIENT, flags));
	cr_assert_not(blx__op_may_be_asked(BLX__OP_HEALTH, BLX__ROLE_MEMBER, flags));
	cr_assert_not(blx__op_may_be_asked(BLX__OP_WRITE, BLX__ROLE_MEMBER, BLX__CALL_DELEGATED));
	cr_assert_not(blx__op_may_be_asked_of_group(BLX__OP_WRITE, BLX__ROLE_MEMBER, flags));
}

/* Otherwise the metrics would count it under the name of another. */
Test(op, each_has_a_counter_of_its_own)
{
	for (int op = BLX__TALLY_OPS - 1; op < 256; op++) {
		cr_assert_null(blx__op_row((uint8_t)op), "%d", op);
	}
}
