/* SPDX-License-Identifier: Apache-2.0 */
/* Which entries go to a far follower. */
#include "support/test.h"

#include "cluster/group/flow.h"
#include "cluster/raft/shed.h"

static struct raft_append_entries message(raft_term term, raft_index prev, unsigned count)
{
	return (struct raft_append_entries){
		.term = term, .prev_log_index = prev, .n_entries = count};
}

static unsigned skipped(struct blx__flow *flow, struct raft_append_entries args)
{
	return blx__flow_begin(flow, &args);
}

static void answer(struct blx__flow *flow, raft_index rejected, raft_index last, uint64_t now_ns)
{
	struct raft_append_entries_result result = {.rejected = rejected, .last_log_index = last};

	blx__flow_answer(flow, &result, now_ns, 100);
}

Test(flow, entries_under_way_are_skipped)
{
	struct blx__flow flow = {.term = 2, .sent = 14};

	cr_assert_eq(skipped(&flow, message(2, 10, 9)), 4);
	cr_assert_eq(skipped(&flow, message(2, 10, 3)), 3);
	cr_assert_eq(skipped(&flow, message(2, 14, 3)), 0);
	cr_assert_eq(skipped(&flow, message(2, 20, 3)), 0);
}

Test(flow, all_is_sent_again_after_a_refusal_or_in_another_term)
{
	struct blx__flow refused = {.term = 2, .sent = 14};
	struct blx__flow older = refused;

	answer(&refused, 14, 10, 1);

	cr_assert_eq(skipped(&refused, message(2, 10, 9)), 0);
	cr_assert_eq(skipped(&older, message(3, 10, 9)), 0);
}

Test(flow, refusals_of_earlier_messages_are_ignored_for_a_while)
{
	struct blx__flow flow = {.term = 2, .sent = 14};
	struct blx__flow other;

	answer(&flow, 11, 10, 1);
	cr_assert_eq(skipped(&flow, message(2, 10, 9)), 0);
	flow.sent = 19;

	answer(&flow, 13, 10, 100);
	cr_assert_eq(flow.sent, 19);
	other = flow;
	answer(&other, 13, 10, 101);
	cr_assert_eq(other.sent, 0, "the patience has ended");
	other = flow;
	answer(&other, 10, 8, 2);
	cr_assert_eq(other.sent, 0, "the new start is refused");
	answer(&flow, 0, 12, 2);
	answer(&flow, 13, 12, 3);
	cr_assert_eq(flow.sent, 0, "the new start was accepted, so this is another gap");
}

Test(flow, a_full_queue_holds_only_groups_with_entries_under_way)
{
	struct blx__flow flow = {.term = 2, .sent = 14};

	cr_assert(blx__flow_admits(&flow, BLX__FLOW_QUEUE_MAX - 1, 10));
	cr_assert_not(blx__flow_admits(&flow, BLX__FLOW_QUEUE_MAX, 10));
	cr_assert(flow.is_held);
	cr_assert(blx__flow_admits(&flow, BLX__FLOW_QUEUE_MAX, 14));
}

Test(flow, a_piece_is_short_but_has_an_entry)
{
	struct raft_entry entries[] = {{.buf.len = 8}, {.buf.len = 8},
		{.buf.len = 2 * BLX__FLOW_PIECE_BYTES}, {.buf.len = 8}};
	struct raft_append_entries args = {.entries = entries, .n_entries = 4};

	cr_assert_eq(blx__flow_fit(&args, 0), 2);
	cr_assert_eq(blx__flow_fit(&args, 2), 1);
	cr_assert_eq(blx__flow_fit(&args, 3), 1);
}

Test(flow, a_piece_ends_before_entries_that_wait_for_the_disk)
{
	struct raft_entry entries[6];
	struct raft_append_entries args = message(2, 10, 6);
	struct blx__flow flow = {.term = 2};
	unsigned i;

	for (i = 0; i < 6; i++) {
		entries[i] = (struct raft_entry){.type = RAFT_COMMAND, .buf.len = 64};
	}
	entries[1] = (struct raft_entry){.type = RAFT_BARRIER, .buf.len = BLX__SHED_LEN};
	args.entries = entries;
	args.leader_commit = 15;
	cr_assert_not(blx__flow_has_shed(&args));
	entries[2].buf.len = BLX__SHED_LEN;
	entries[3].buf.len = BLX__SHED_LEN;

	cr_assert(blx__flow_has_shed(&args));
	cr_assert_eq(blx__flow_fit(&args, 0), 2);
	blx__flow_want(&flow, &args, 2);
	cr_assert_eq(flow.wanted, 13);
	cr_assert_eq(flow.wanted_last, 14);
	cr_assert_eq(flow.wanted_commit, 15);
	answer(&flow, 12, 10, 1);
	cr_assert_eq(flow.wanted, 0, "the follower lacks earlier entries");
}
