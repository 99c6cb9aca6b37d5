/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/slots.h"

#include "core/base/rng.h"
#include "support/test.h"

#include <string.h>

static struct blx__shard_rule rule = {.prefix = {256, 1, "s"}};
static uint8_t owners[BLX__SLOTS_MAX];

/* Returns how many slots move. */
static unsigned plan(void)
{
	uint8_t next[BLX__SLOTS_MAX];
	unsigned moved = 0;
	unsigned i;

	blx__plan_slots(&rule, owners, next);
	for (i = 0; i < rule.prefix.slots; i++) {
		cr_assert(rule.groups[next[i]]);
		cr_assert(rule.pinned[i] == 0 || next[i] == rule.pinned[i]);
		moved += next[i] != owners[i];
		owners[i] = next[i];
	}
	return moved;
}

static unsigned slots_of(unsigned group)
{
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < rule.prefix.slots; i++) {
		count += owners[i] == group;
	}
	return count;
}

Test(slots, one_more_of_n_groups_takes_its_share_and_no_other_slot_moves)
{
	static const uint16_t sizes[] = {256, 100, BLX__SLOTS_MAX};
	unsigned i;

	for (i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		unsigned n;

		rule = (struct blx__shard_rule){
			.prefix = {sizes[i], 1, "s"}, .groups = {[1] = true}};
		(void)plan();
		for (n = 2; n <= 64; n++) {
			unsigned moved;
			unsigned group;

			rule.groups[n] = true;
			moved = plan();

			cr_assert_leq(moved * n, sizes[i], "%u slots, %u groups", sizes[i], n);
			cr_assert_eq(moved, slots_of(n));
			for (group = 1; group <= n; group++) {
				cr_assert_leq(slots_of(group) - sizes[i] / n, 1);
			}
		}
	}
}

Test(slots, only_the_slots_of_a_removed_group_move)
{
	unsigned n;

	memset(&rule.groups[1], true, 64);
	(void)plan();

	for (n = 64; n > 1; n--) {
		unsigned had = slots_of(n);

		rule.groups[n] = false;
		cr_assert_eq(plan(), had);
	}
}

Test(slots, any_rule_has_a_plan_that_keeps_its_pins_and_is_final)
{
	struct blx__rng rng;
	unsigned i;

	blx__rng_init(&rng, 1);
	for (i = 0; i < 500; i++) {
		unsigned slots = 1 + (unsigned)blx__rng_below(&rng, 40);
		uint64_t count = 1 + blx__rng_below(&rng, 12);

		rule = (struct blx__shard_rule){.prefix = {(uint16_t)slots, 1, "s"}};
		while (count-- > 0) {
			uint8_t group = (uint8_t)(1 + blx__rng_below(&rng, 12));
			uint64_t pins = blx__rng_below(&rng, 3) == 0 ? blx__rng_below(&rng, 9) : 0;

			rule.groups[group] = true;
			while (pins-- > 0) {
				rule.pinned[blx__rng_below(&rng, slots)] = group;
			}
		}
		(void)plan();

		cr_assert_eq(plan(), 0, "rule %u", i);
	}
}
