/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/rotate_step.h"

#include "support/test.h"

#define OLD  ((struct blx__pin){.bytes = {1}})
#define NEW  ((struct blx__pin){.bytes = {2}})
#define BOTH ((struct blx__pins){.count = 2, .list = {OLD, NEW}})

static struct blx__rotate_facts facts;

/* A member that uses its only key. */
static void begin(void)
{
	facts = (struct blx__rotate_facts){.has_key = true,
		.key = OLD,
		.accepted = {.count = 1, .list = {OLD}},
		.is_committed = true,
		.is_known = true};
}

#define ROTATE_TEST(name)     Test(rotate_step, name, .init = begin)
#define expect(step)          cr_assert_eq(blx__rotate_step_of(&facts), BLX__ROTATE_##step)
#define expect_why(step, why) cr_assert_eq(blx__rotate_step_of(&facts), BLX__ROTATE_##step, why)

static bool keeps(struct blx__pin pin)
{
	struct blx__pins pins = blx__rotate_pins(&facts);

	return blx__pins_have(&pins, &pin);
}

ROTATE_TEST(key_is_replaced_step_by_step)
{
	expect(NONE);
	facts.is_wanted = true;
	expect(MAKE);

	facts.has_next = true;
	facts.next = NEW;
	facts.is_known = false;
	expect(ADD);
	cr_assert(keeps(OLD) && keeps(NEW));

	facts.accepted = BOTH;
	expect_why(WAIT, "the others do not know it yet");
	facts.is_known = true;
	expect(INSTALL);

	facts.key = NEW;
	facts.has_old_links = true;
	expect(CLEAN);
	facts.has_next = false;
	facts.is_wanted = false;
	expect(RENEW);
	facts.is_known = false;
	expect_why(WAIT, "until that connection is made again");
	facts.has_old_links = false;
	expect(DROP);
	cr_assert(keeps(NEW) && !keeps(OLD));

	facts.accepted = (struct blx__pins){.count = 1, .list = {NEW}};
	facts.is_committed = false;
	expect(WAIT);
	facts.is_committed = true;
	expect(NONE);
}

ROTATE_TEST(first_key_is_added_alone)
{
	facts.has_key = false;
	facts.accepted.count = 0;
	facts.is_wanted = true;
	expect(MAKE);
	facts.has_next = true;
	facts.next = NEW;
	expect(ADD);
	cr_assert_eq(blx__rotate_pins(&facts).count, 1);

	facts.accepted = (struct blx__pins){.count = 1, .list = {NEW}};
	expect(INSTALL);
	facts.has_key = true;
	facts.key = NEW;
	expect(CLEAN);
	facts.has_next = false;
	facts.is_wanted = false;
	expect(NONE);
}

ROTATE_TEST(restarted_member_finishes_what_it_finds_without_being_asked)
{
	cr_assert_not(blx__rotate_has_begun(&facts));
	facts.has_next = true;
	facts.next = NEW;
	cr_assert(blx__rotate_has_begun(&facts));
	expect(ADD);
	facts.accepted = BOTH;
	expect(INSTALL);

	facts.has_next = false;
	facts.key = NEW;
	cr_assert(blx__rotate_has_begun(&facts));
	expect(DROP);
	facts.is_wanted = true;
	expect_why(DROP, "the previous rotation ends before the next one begins");
}

ROTATE_TEST(next_key_that_was_lost_is_dropped)
{
	facts.accepted = BOTH;
	expect(DROP);
	cr_assert(keeps(OLD) && !keeps(NEW));
}

ROTATE_TEST(key_that_nobody_accepts_does_not_touch_those_that_are_accepted)
{
	facts.key = (struct blx__pin){.bytes = {3}};
	facts.accepted = BOTH;
	expect(NONE);
}

/* Whatever happens to be true, the member can start with the key that it has on its disk: it is
 * accepted before and after the step. */
ROTATE_TEST(no_step_locks_the_member_out)
{
	unsigned bits;

	for (bits = 0; bits < 64; bits++) {
		enum blx__rotate_step step;

		facts.is_wanted = bits & 1;
		facts.has_next = bits & 2;
		facts.next = NEW;
		facts.accepted = bits & 4 ? BOTH : (struct blx__pins){.count = 1, .list = {OLD}};
		facts.is_committed = bits & 8;
		facts.is_known = bits & 16;
		facts.has_old_links = bits & 32;
		step = blx__rotate_step_of(&facts);
		if (step == BLX__ROTATE_ADD || step == BLX__ROTATE_DROP) {
			cr_assert(facts.is_committed && keeps(OLD), "%x", bits);
		}
		if (step == BLX__ROTATE_INSTALL) {
			cr_assert(facts.is_known && facts.accepted.count == 2, "%x", bits);
		}
	}
}
