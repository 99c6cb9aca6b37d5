/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/lost_key.h"

#include "support/test.h"

#define KNOWN ((struct blx__pin){.bytes = {1}})
#define OTHER ((struct blx__pin){.bytes = {2}})

static struct blx__members members;
static struct blx__net net;

/* Two members, which know each other by keys; this one has number 1 and the right key. */
static void begin(void)
{
	struct blx__member *own;

	members = (struct blx__members){.count = 0};
	own = blx__members_add(&members, 1, BLX__VOTER, "n1", "192.0.2.1:7000");
	own->pins = (struct blx__pins){.count = 1, .list = {KNOWN}};
	(void)blx__members_add(&members, 2, BLX__VOTER, "n2", "192.0.2.2:7000");
	net = (struct blx__net){.has_key = true, .key = KNOWN};
}

Test(lost_key, another_key_is_not_the_one_that_the_others_know, .init = begin)
{
	cr_assert_not(blx__lost_key(&members, 1, &net, false));
	net.key = OTHER;
	cr_assert(blx__lost_key(&members, 1, &net, false));
	cr_assert(blx__lost_key(&members, 1, &net, true));
}

Test(lost_key, both_keys_are_right_during_a_rotation, .init = begin)
{
	members.list[0].pins = (struct blx__pins){.count = 2, .list = {KNOWN, OTHER}};
	cr_assert_not(blx__lost_key(&members, 1, &net, false));
	net.key = OTHER;
	cr_assert_not(blx__lost_key(&members, 1, &net, false));
}

Test(lost_key, without_a_key_only_plain_connections_remain, .init = begin)
{
	net = (struct blx__net){.has_key = false};
	cr_assert(blx__lost_key(&members, 1, &net, false));
	cr_assert_not(blx__lost_key(&members, 1, &net, true));
}

/* Without such a key, or with a certificate, the others know it in another way. */
Test(lost_key, a_key_that_nobody_asks_for_is_not_lost, .init = begin)
{
	net.key = OTHER;
	net.has_ca = true;
	cr_assert_not(blx__lost_key(&members, 1, &net, false));
	net.has_ca = false;
	cr_assert_not(blx__lost_key(&members, 2, &net, false), "it has no pins");
	cr_assert_not(blx__lost_key(&members, 3, &net, false), "it was removed");
	members.count = 1;
	cr_assert_not(blx__lost_key(&members, 1, &net, false), "there are no others");
}
