/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/group/membership/join_step.h"

static struct blx__token token;
static struct blx__member member;
static struct blx__join_facts facts;

static void begin(void)
{
	token = (struct blx__token){.expires_at = 100};
	member = (struct blx__member){.id = 300, .role = BLX__SPARE};
	facts = (struct blx__join_facts){.token = &token, .is_committed = true, .now_ns = 50};
}

Test(join_step, a_token_that_nobody_uses_expires, .init = begin)
{
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_WAIT);
	facts.now_ns = 101;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_FORGET);
}

Test(join_step, a_member_is_added_and_receives_entries, .init = begin)
{
	token.state = BLX_TOKEN_JOINING;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_ADD);
	facts.member = &member;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_LEARN);
	member.role = BLX__LEARNER;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_WAIT, "for its directory");
	facts.has_run = true;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_FINISH);
}

Test(join_step, one_that_never_completes_leaves_nothing, .init = begin)
{
	token.state = BLX_TOKEN_JOINING;
	facts.member = &member;
	facts.now_ns = 101;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_UNDO);
	facts.member = NULL;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_FORGET);
	facts.member = &member;
	facts.has_run = true;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_FINISH, "it has completed");
}

Test(join_step, a_voter_is_promoted_when_it_runs, .init = begin)
{
	token.state = BLX_TOKEN_JOINED;
	facts.member = &member;
	member.role = BLX__LEARNER;
	facts.now_ns = 101;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_WAIT, "it may start later");
	facts.is_connected = true;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_PROMOTE);
	member.role = BLX__VOTER;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_FORGET);
	facts.member = NULL;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_FORGET, "an operator removed it");
}

Test(join_step, nothing_is_decided_by_what_may_be_undone, .init = begin)
{
	token.state = BLX_TOKEN_JOINING;
	facts.is_committed = false;
	cr_assert_eq(blx__join_step_of(&facts), BLX__JOIN_WAIT);
}
