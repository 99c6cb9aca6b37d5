/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/data_steps.h"
#include "support/test.h"

#include <string.h>

static struct blx__service service;

/* Replicated data that n1 owns and has stamped. n2 has a current copy, too. */
static void begin(void)
{
	service = (struct blx__service){.wanted = BLX_SERVICE_RUNNING,
		.seen = BLX_SERVICE_RUNNING,
		.epoch = 4,
		.lease_epoch = 2,
		.owner = "n1",
		.seen_node = "n1",
		.data = {.path = "/d", .replicated = 1},
		.data_stamp = {.id = 7, .serial = 3, .node = "n1"},
		.data_nodes_count = 2,
		.data_nodes = {"n1", "n2"}};
}

static const struct blx__data_wish *wish_of(const char *node)
{
	static struct blx__data_wish wish;

	blx__data_wish_of(&service, 1, (struct blx__host_id){node, 1}, &wish);
	return &wish;
}

static struct blx__data_written written_by_n1(int64_t id, bool is_for_start)
{
	return (struct blx__data_written){.under = *wish_of("n1"),
		.stamp = {.id = id, .serial = 4, .node = "n1"},
		.is_for_start = is_for_start};
}

Test(data_steps, only_a_unit_that_runs_on_its_own_stamp_needs_no_check, .init = begin)
{
	cr_assert_eq(blx__data_plan_start(wish_of("n1"), true, true), BLX__DATA_START_BIND);
	cr_assert_eq(blx__data_plan_start(wish_of("n1"), false, true), BLX__DATA_START_STAMP);
	cr_assert_eq(blx__data_plan_start(wish_of("n1"), false, false), BLX__DATA_START_VERIFY);
	cr_assert_eq(blx__data_plan_start(wish_of("n2"), true, true), BLX__DATA_START_STAMP);
	cr_assert_eq(blx__data_plan_start(wish_of("n2"), false, false), BLX__DATA_START_STAMP);
}

Test(data_steps, a_host_refuses_what_the_record_does_not_allow_even_as_the_owner, .init = begin)
{
	memcpy(service.owner, "n3", sizeof "n3");
	cr_assert_eq(blx__data_plan_start(wish_of("n3"), true, true), BLX__DATA_START_REFUSE);
}

Test(data_steps, no_stamp_follows_a_fence_or_the_report_of_the_stop, .init = begin)
{
	service.owner[0] = '\0';
	cr_assert(blx__data_may_close(wish_of("n1"), false, 2));
	cr_assert_not(blx__data_may_close(wish_of("n1"), true, 3));
	cr_assert_not(blx__data_may_close(wish_of("n2"), true, 2));
	service.seen = BLX_SERVICE_STOPPED;
	cr_assert_not(blx__data_may_close(wish_of("n1"), true, 2));
}

Test(data_steps, a_stamp_is_due_until_the_record_has_it, .init = begin)
{
	struct blx__data_written written = written_by_n1(7, true);

	cr_assert_eq(blx__data_fate_of(&written, wish_of("n1")), BLX__STAMP_IS_DUE);
	blx__data_record(&written, &service);
	cr_assert_eq(blx__data_fate_of(&written, wish_of("n1")), BLX__STAMP_IS_RECORDED);
	cr_assert_eq(service.data_nodes_count, 2);
}

Test(data_steps, a_check_is_void_after_any_change_of_what_it_rests_on)
{
	for (int change = 0; change < 6; change++) {
		struct blx__data_written written;

		begin();
		written = written_by_n1(7, true);
		service.epoch += change == 0;
		service.owner[1] = change == 1 ? '2' : '1';
		service.data.path[1] = change == 2 ? 'e' : 'd';
		service.data_stamp.serial += change == 3 ? 5 : 0;
		service.data_nodes[0][1] = change == 4 ? '3' : '1';
		memcpy(service.data_accepted, "n1", change == 5 ? sizeof "n1" : 0);
		cr_assert_eq(blx__data_fate_of(&written, wish_of("n1")), BLX__STAMP_IS_VOID, "%d",
			change);
	}
}

Test(data_steps, a_copy_that_is_outdated_after_the_commit_does_not_start, .init = begin)
{
	struct blx__data_written written = written_by_n1(7, true);

	blx__data_record(&written, &service);
	blx__data_remove_node(&service, "n1");
	cr_assert_eq(blx__data_fate_of(&written, wish_of("n1")), BLX__STAMP_IS_VOID);
}

Test(data_steps, an_accepted_copy_becomes_the_only_one_once, .init = begin)
{
	struct blx__data_written written;

	memcpy(service.data_accepted, "n1", sizeof "n1");
	written = written_by_n1(7, false);
	blx__data_record(&written, &service);
	cr_assert_str_eq(service.data_accepted, "n1");

	written = written_by_n1(8, true);
	blx__data_record(&written, &service);
	cr_assert_str_eq(service.data_accepted, "");
	cr_assert_eq(service.data_nodes_count, 1);
	cr_assert_str_eq(service.data_nodes[0], "n1");
	cr_assert_eq(blx__data_fate_of(&written, wish_of("n1")), BLX__STAMP_IS_RECORDED);
}

Test(data_steps, an_owner_tries_again_if_the_record_has_lost_its_refusal, .init = begin)
{
	struct blx__data_wish before;

	service.seen = BLX_SERVICE_FAILED;
	service.reason = BLX_REASON_NO_DATA;
	before = *wish_of("n1");
	cr_assert(!blx__data_wish_lifts_refusal(&before, wish_of("n1")));
	service.reason = BLX_REASON_NODE_SILENT;
	cr_assert(!blx__data_wish_lifts_refusal(&before, wish_of("n1")));
	service.reason = BLX_REASON_NONE;
	cr_assert(blx__data_wish_lifts_refusal(&before, wish_of("n1")));
	cr_assert(!blx__data_wish_lifts_refusal(&before, wish_of("n2")));
}

Test(data_steps, a_host_that_has_refused_answers_a_new_ownership, .init = begin)
{
	struct blx__data_wish before = *wish_of("n1");

	service.seen = BLX_SERVICE_UNKNOWN;
	service.epoch++;
	cr_assert(blx__data_wish_lifts_refusal(&before, wish_of("n1")));
	cr_assert(!blx__data_wish_lifts_refusal(&before, wish_of("n2")));
}
