/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/raft/conf.h"
#include "cluster/raft/heap.h"
#include "cluster/raft/members.h"
#include "core/base/mem.h"

#include <blixard/error.h>
#include <string.h>

static struct blx__members members;
static struct blx__members other;

/* a and b vote, c learns, d is a spare. */
static void begin(void)
{
	blx__raft_heap_set();
	memset(&members, 0, sizeof members);
	memset(&other, 0, sizeof other);
	blx__members_add(&members, 1, BLX__VOTER, "a", "h:1");
	blx__members_add(&members, 2, BLX__VOTER, "b", "h:2");
	blx__members_add(&members, 300, BLX__LEARNER, "c", "h:3");
	blx__members_add(&members, 301, BLX__SPARE, "d", "h:4");
}

/* Whether the member's bit is set in the mask that data points to: 1 for a, 2 for b, ... */
static bool is_in(const struct blx__member *member, void *data)
{
	const unsigned *mask = data;

	return (*mask & (1u << (member->name[0] - 'a'))) != 0;
}

static bool majority(unsigned mask)
{
	return blx__members_majority(&members, is_in, &mask);
}

Test(members, a_member_is_found_by_id_and_by_name, .init = begin)
{
	cr_assert_str_eq(blx__members_find(&members, 300)->name, "c");
	cr_assert_eq(blx__members_find_name(&members, "b")->id, 2);
	cr_assert_null(blx__members_find(&members, 3));
	cr_assert_null(blx__members_find_name(&members, "e"));
	cr_assert_null(blx__members_find_name(&members, ""));
}

Test(members, only_voters_count_for_a_majority, .init = begin)
{
	cr_assert_eq(blx__members_voters(&members), 2);
	cr_assert_not(majority(0));
	cr_assert_not(majority(1), "half of two");
	cr_assert_not(majority(1 | 4 | 8), "learner and spare have no vote");
	cr_assert(majority(1 | 2));
	blx__members_add(&members, 302, BLX__VOTER, "e", "h:5");
	cr_assert(majority(1 | 2));
	cr_assert_not(majority(1 | 4));
	cr_assert_not(blx__members_majority(&other, is_in, NULL), "without voters there is none");
}

Test(members, a_configuration_keeps_its_members_when_it_is_encoded_and_read, .init = begin)
{
	struct raft_configuration conf;
	void *data;
	size_t len;

	cr_assert_eq(blx__members_encode(&members, &data, &len), 0);
	cr_assert_eq(blx__conf_decode(data, len, &conf), 0);
	cr_assert_str_eq(conf.servers[0].address, "a@h:1");
	blx__members_of_conf(&conf, &other);
	cr_assert(blx__members_equal(&members, &other));
	raft_configuration_close(&conf);
	blx__free(data);
}

Test(members, any_difference_makes_them_unequal, .init = begin)
{
	other = members;
	cr_assert(blx__members_equal(&members, &other));
	other.list[1].role = BLX__LEARNER;
	cr_assert_not(blx__members_equal(&members, &other));
	other = members;
	other.list[1].id = 4;
	cr_assert_not(blx__members_equal(&members, &other));
	other = members;
	other.list[1].name[0] = 'x';
	cr_assert_not(blx__members_equal(&members, &other));
	other = members;
	other.list[1].address[0] = 'x';
	cr_assert_not(blx__members_equal(&members, &other));
	other = members;
	other.count--;
	cr_assert_not(blx__members_equal(&members, &other));
}

Test(members, a_server_without_a_valid_name_is_still_a_member, .init = begin)
{
	struct raft_configuration conf;

	raft_configuration_init(&conf);
	cr_assert_eq(raft_configuration_add(&conf, 7, "no name", RAFT_VOTER), 0);
	blx__members_of_conf(&conf, &members);
	cr_assert_eq(members.count, 1, "the content is replaced");
	cr_assert_eq(blx__members_voters(&members), 1);
	cr_assert_str_eq(blx__members_find(&members, 7)->name, "");
	cr_assert_str_eq(blx__members_find(&members, 7)->address, "");
	cr_assert_null(blx__members_find_name(&members, ""));
	raft_configuration_close(&conf);
}
