/* SPDX-License-Identifier: Apache-2.0 */
#include "one.h"
#include "store/kv/txn.h"
#include "store/machine/command.h"
#include "support/test.h"

/* Puts /b if /a is shorter than that. */
static int put_if_shorter(struct one *one, uint64_t len)
{
	struct blx__txn_line guard = {.kind = BLX__TXN_IF_SHORTER,
		.key = (const uint8_t *)"a",
		.key_len = 1,
		.revision = len};
	struct blx__txn_line put = {
		.kind = BLX__TXN_PUT, .key = (const uint8_t *)"b", .key_len = 1};
	struct blx__txn txn;
	int rv;

	blx__txn_init(&txn);
	cr_assert_eq(blx__txn_add(&txn, &guard), 0);
	cr_assert_eq(blx__txn_add(&txn, &put), 0);
	rv = one_own_txn(one, blx_node_client(one->node), &txn);
	blx__txn_finish(&txn);
	return rv;
}

Test(walk, a_member_applies_a_transaction_only_if_the_new_guard_holds)
{
	struct one one;

	one_init(&one, false);
	(void)one_put(&one, "/a", "four");

	cr_assert_eq(put_if_shorter(&one, 4), BLX_ECONFLICT);
	cr_assert_eq(put_if_shorter(&one, 5), 0);

	one_finish(&one);
}
