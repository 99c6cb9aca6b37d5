/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/group/membership/update.h"

#include <blixard/error.h>
#include <string.h>

static struct blx__members members;
static struct blx__member member;
static blx_error why;

static void begin(void)
{
	struct blx__member *n2;

	members.count = 0;
	blx__members_add(&members, 1, BLX__VOTER, "n1", "h:1");
	n2 = blx__members_add(&members, 2, BLX__LEARNER, "n2", "h:2");
	n2->pins.count = 1;
	n2->pins.list[0].bytes[0] = 7;
}

static int update(const char *name, const char *address, unsigned pins)
{
	struct blx__update update = {.pins = {.count = pins}};

	(void)strcpy(update.name, name);
	(void)strcpy(update.address, address);
	return blx__update_member(&members, &update, &member, &why);
}

Test(update, a_new_address_leaves_everything_else, .init = begin)
{
	cr_assert_eq(update("n2", "other:2", 0), 0);
	cr_assert_eq(member.id, 2);
	cr_assert_eq(member.role, BLX__LEARNER);
	cr_assert_str_eq(member.name, "n2");
	cr_assert_str_eq(member.address, "other:2");
	cr_assert(blx__pins_equal(&member.pins, &members.list[1].pins));
}

Test(update, new_keys_leave_the_address, .init = begin)
{
	cr_assert_eq(update("n2", "", 2), 0);
	cr_assert_str_eq(member.address, "h:2");
	cr_assert_eq(member.pins.count, 2);
	cr_assert_eq(member.pins.list[0].bytes[0], 0);
}

Test(update, the_same_again_is_allowed, .init = begin)
{
	cr_assert_eq(update("n2", "h:2", 0), 0);
}

Test(update, what_is_wrong_is_said, .init = begin)
{
	cr_assert_eq(update("n3", "h:3", 0), BLX_ENOTMEMBER);
	cr_assert_str_eq(why.message, "\"n3\": no member has that name");
	cr_assert_eq(update("n2", "h:1", 0), BLX_EEXIST);
	cr_assert_str_eq(why.message, "n2: n1 has the address h:1");
	cr_assert_eq(update("n2", "h", 0), BLX_EINVAL);
	cr_assert_eq(update("n2", "", 0), BLX_EINVAL);
}
