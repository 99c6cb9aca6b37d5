/* SPDX-License-Identifier: Apache-2.0 */
/* Attempts of one batch share their locks. See groups.h for the texts of transactions. */
#include "groups.h"
#include "support/test.h"

static struct attempt *first;
static struct attempt *second;

static struct attempt *after(const struct attempt *before, const char *txn)
{
	struct attempt *attempt = attempt_of(before->seq + 1, txn);

	attempt->attempt = blx__attempt_after(&before->attempt);
	return attempt;
}

static void begin(void)
{
	groups_init_sharded();
	cr_assert_eq(group_write(2, 0, "c=0"), 0);
	first = attempt_of(1, "b=1 c=1");
	second = after(first, "b=2 c=2");
}

static void prepare_both(void)
{
	cr_assert_eq(attempt_prepare(first, 2), 0);
	cr_assert_eq(attempt_prepare(second, 2), 0);
}

#define BATCH .init = begin, .fini = groups_finish

Test(machine_batch, parts_are_applied_in_order_whichever_is_finished_first, BATCH)
{
	prepare_both();
	cr_assert_eq(attempt_decide(first), BLX__VERDICT_THEN);

	cr_assert_eq(attempt_end(second), 0);
	attempt_finish(first, 2, first->votes[2].ticket, BLX__VERDICT_THEN);

	cr_assert_str_eq(group_get(1, "b"), "2/2");
	cr_assert_str_eq(group_get(2, "c"), "2/3");
	cr_assert_eq(group_count(2, BLX__LEDGER_LOCK), 0);
}

Test(machine_batch, an_attempt_that_overtakes_is_aborted, BATCH)
{
	prepare_both();

	cr_assert_eq(attempt_end(second), BLX__ELOCKED);

	cr_assert_str_eq(group_get(2, "c"), "0/1");
	cr_assert_eq(attempt_end(first), 0);
	cr_assert_str_eq(group_get(2, "c"), "1/2");
}

Test(machine_batch, an_abort_aborts_the_later_attempts, BATCH)
{
	prepare_both();
	cr_assert_eq(attempt_ask(first, 2, first->votes[2].ticket), BLX__VERDICT_ABORT);

	cr_assert_eq(attempt_end(second), BLX__ELOCKED);

	cr_assert_str_eq(group_get(2, "c"), "0/1");
}

Test(machine_batch, a_later_part_keeps_out_earlier_ones_and_all_others, BATCH)
{
	prepare_both();
	cr_assert_eq(attempt_end(first), 0);

	cr_assert_eq(attempt_prepare(first, 2), BLX__ELOCKED);
	cr_assert_eq(attempt_prepare(after(attempt_of(3, "b=3 c=3"), "b=4 c=4"), 2), BLX__ELOCKED);
	cr_assert_eq(group_write(2, 0, "c=5"), BLX__ELOCKED);
}

Test(machine_batch, a_late_copy_is_not_committed_with_a_later_part, BATCH)
{
	cr_assert_eq(group_write(2, 0, "i=0"), 0);
	second = after(first, "b=2 i=2");
	prepare_both();
	cr_assert_eq(attempt_end(first), 0);
	cr_assert_eq(attempt_prepare(first, 2), 0);

	cr_assert_eq(attempt_end(second), 0);

	cr_assert_str_eq(group_get(2, "c"), "1/2");
}

Test(machine_batch, only_overwrites_share_a_lock, BATCH)
{
	cr_assert_eq(attempt_prepare(first, 2), 0);

	cr_assert_eq(attempt_prepare(after(first, "b=2 c"), 2), BLX__ELOCKED);
	cr_assert_eq(attempt_prepare(after(first, "?b ?c=0 c=2"), 2), BLX__ELOCKED);
	cr_assert_eq(attempt_prepare(after(first, "b=2 -c"), 2), BLX__ELOCKED);
	cr_assert_eq(attempt_prepare(after(first, "b=2 c/new=2"), 2), BLX__ELOCKED);
}

Test(machine_batch, a_shard_key_with_a_condition_is_not_shared, BATCH)
{
	cr_assert_eq(group_write(2, 0, "c/x=1@c"), 0);
	cr_assert_eq(attempt_prepare(first, 2), 0);

	cr_assert_eq(attempt_prepare(second, 2), BLX__ELOCKED);
}
