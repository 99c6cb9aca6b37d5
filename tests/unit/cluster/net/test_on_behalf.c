/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/on_behalf.h"
#include "store/request/protocol.h"
#include "support/test.h"

static const struct blx__member voter = {.id = 1, .role = BLX__VOTER, .name = "n1"};
static const struct blx__member learner = {.id = 700, .role = BLX__LEARNER, .name = "n7"};

static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true, .pid = 4321};

/* What the receiver makes of a call for that subject. NULL: the call does not say. */
static struct blx__subject heard(const struct blx__member *from, const struct blx__subject *subject)
{
	struct blx__subject ret;
	struct blx__buf items;

	blx__buf_init(&items);
	if (subject != NULL) {
		blx__call_subject_put(&items, subject);
	}
	cr_assert(blx__on_behalf(
		from, &(struct blx__ext){.data = items.data, .len = items.len}, &ret));
	blx__buf_finish(&items);
	return ret;
}

Test(on_behalf, voter_vouches_for_administrators_of_its_host)
{
	struct blx__subject subject = heard(&voter, &root);

	cr_assert(subject.is_admin);
	cr_assert_eq(subject.uid, 0);
	cr_assert_eq(subject.pid, 4321);
	cr_assert_str_eq(subject.member, "n1");
}

Test(on_behalf, root_on_the_host_of_a_learner_is_a_user_like_others)
{
	struct blx__subject subject = heard(&learner, &root);

	cr_assert_not(subject.is_admin);
	cr_assert_eq(subject.kind, BLX__SUBJECT_USER);
	cr_assert_str_eq(subject.member, "n7");
}

Test(on_behalf, only_a_voter_names_another_member_as_the_origin)
{
	struct blx__subject user = {.kind = BLX__SUBJECT_USER, .uid = 1000, .member = "n9"};

	cr_assert_str_eq(heard(&voter, &user).member, "n9");
	cr_assert_str_eq(heard(&learner, &user).member, "n7");
	cr_assert_str_eq(heard(NULL, &user).member, "");
}

Test(on_behalf, member_is_itself_whatever_it_says)
{
	struct blx__subject other = blx__subject_of_member("n1");
	struct blx__subject system = {.kind = BLX__SUBJECT_SYSTEM, .is_admin = true};

	cr_assert_str_eq(heard(&learner, &other).name, "n7");
	cr_assert_eq(heard(&voter, &system).kind, BLX__SUBJECT_MEMBER);
	cr_assert_str_eq(heard(&voter, &system).name, "n1");
	cr_assert_not(heard(&voter, &system).is_admin);
}

Test(on_behalf, client_is_never_an_administrator)
{
	struct blx__subject client = {
		.kind = BLX__SUBJECT_CLIENT, .is_admin = true, .name = "alice"};

	cr_assert_str_eq(heard(&voter, &client).name, "alice");
	cr_assert_not(heard(&voter, &client).is_admin);
}

Test(on_behalf, subject_is_unknown_without_a_word_or_from_a_stranger)
{
	cr_assert_eq(heard(&voter, NULL).kind, BLX__SUBJECT_UNKNOWN);
	cr_assert_eq(heard(NULL, &root).kind, BLX__SUBJECT_UNKNOWN);
	cr_assert_not(heard(NULL, &root).is_admin);
}

Test(on_behalf, malformed_subject_is_refused)
{
	static const uint8_t items[] = {2 * BLX__CALL_SUBJECT + 1, 2, 3, 0};
	struct blx__subject subject;

	cr_assert_not(blx__on_behalf(
		&voter, &(struct blx__ext){.data = items, .len = sizeof items}, &subject));
}
