/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/group/notices.h"
#include "core/base/time.h"

#define WAIT_NS ((uint64_t)BLX__NOTICE_WAIT_MS * BLX__NS_PER_MS)

struct leader {
	struct blx__notices notices;
	uint64_t now_ns;
};

/* Each commit is followed by an entry after the pause. Returns how many notices have waited. */
static unsigned commit(struct leader *leader, unsigned count, uint64_t pause_ns)
{
	unsigned waited = 0;

	for (unsigned i = 0; i < count; i++) {
		waited += blx__notices_due(&leader->notices, leader->now_ns) != 0;
		leader->now_ns += pause_ns;
		blx__notices_on_entries(&leader->notices, leader->now_ns);
		blx__notices_on_entries(&leader->notices, leader->now_ns); /* a second follower */
		leader->now_ns += 5 * WAIT_NS;
	}
	return waited;
}

Test(notices, they_wait_only_while_entries_follow_at_once)
{
	struct leader leader = {0};

	cr_assert_eq(commit(&leader, 100, WAIT_NS), 0);
	cr_assert_eq(commit(&leader, 100, WAIT_NS / 2), 100 - BLX__NOTICE_STREAK);
	cr_assert_eq(commit(&leader, 100, WAIT_NS), 1);
}

Test(notices, further_commits_do_not_prolong_the_wait)
{
	struct leader leader = {0};
	uint64_t end_ns;

	(void)commit(&leader, 100, 1);
	end_ns = leader.now_ns + WAIT_NS;
	cr_assert_eq(blx__notices_due(&leader.notices, leader.now_ns), end_ns);
	cr_assert_eq(blx__notices_due(&leader.notices, end_ns - 1), end_ns);
	cr_assert_eq(blx__notices_due(&leader.notices, end_ns), 0);
}

Test(notices, none_waits_after_a_forwarded_request)
{
	struct leader leader = {0};

	(void)commit(&leader, 100, 1);
	cr_assert(blx__notices_hurry(&leader.notices));
	cr_assert_not(blx__notices_hurry(&leader.notices));
	cr_assert_eq(commit(&leader, BLX__NOTICE_STREAK, 1), 0);
}

Test(notices, only_a_recent_answer_is_not_repeated)
{
	struct blx__notices notices = {0};

	cr_assert(blx__notices_ack(&notices, 2, 7, 100, 50));
	cr_assert_not(blx__notices_ack(&notices, 2, 7, 149, 50));
	cr_assert(blx__notices_ack(&notices, 2, 7, 150, 50));
	cr_assert(blx__notices_ack(&notices, 2, 8, 150, 50));
	cr_assert(blx__notices_ack(&notices, 3, 8, 150, 50));
	cr_assert(blx__notices_ack(&notices, 3, 8, 150, 0));
}
