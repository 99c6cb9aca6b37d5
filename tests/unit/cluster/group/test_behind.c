/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/behind.h"

#include "support/test.h"

static void hear(struct blx__behind *behind, uint64_t commit, uint64_t at_ns, uint64_t heard_ns)
{
	blx__behind_hear(behind, &(struct blx__behind_mark){commit, at_ns}, heard_ns);
}

Test(behind, messages_of_the_leader_do_not_make_a_lagging_replica_current)
{
	struct blx__behind behind = {0};

	cr_assert_eq(blx__behind_current_ns(&behind, 100), 100);
	hear(&behind, 10, 200, 100);
	hear(&behind, 20, 300, 200);
	blx__behind_apply(&behind, 9);
	cr_assert_eq(blx__behind_current_ns(&behind, 300), 100);

	blx__behind_apply(&behind, 19);
	cr_assert_eq(blx__behind_current_ns(&behind, 300), 200);

	hear(&behind, 15, 400, 300); /* from a new leader */
	blx__behind_apply(&behind, 19);
	cr_assert_eq(blx__behind_current_ns(&behind, 400), 200);

	blx__behind_apply(&behind, 20);
	cr_assert_eq(blx__behind_current_ns(&behind, 400), 400);
}

Test(behind, a_replica_has_no_age_until_it_has_caught_up_once)
{
	struct blx__behind behind = {0};

	hear(&behind, 10, 200, 0);
	cr_assert_eq(blx__behind_current_ns(&behind, 200), 0);
	blx__behind_apply(&behind, 10);
	cr_assert_eq(blx__behind_current_ns(&behind, 200), 200);
}

Test(behind, a_snapshot_makes_no_replica_current_until_the_leader_says_what_is_committed)
{
	struct blx__behind behind = {0};

	blx__behind_offer(&behind, 100);
	blx__behind_apply(&behind, 50);
	cr_assert_eq(blx__behind_current_ns(&behind, 200), 100);
	hear(&behind, 60, 300, 200);
	blx__behind_offer(&behind, 300);
	blx__behind_apply(&behind, 60);
	cr_assert_eq(blx__behind_current_ns(&behind, 400), 300);
	cr_assert(blx__behind_awaits_mark(&behind));
	hear(&behind, 60, 500, 400);
	blx__behind_apply(&behind, 60);
	cr_assert_eq(blx__behind_current_ns(&behind, 500), 500);
	cr_assert_not(blx__behind_awaits_mark(&behind));
}
