/* SPDX-License-Identifier: Apache-2.0 */
/* Groups that answer a read at different steps of a move. */
#include "groups.h"
#include "store/machine/shard/claims.h"
#include "support/test.h"

#define KEY_B   (const uint8_t *)"s\0b", 3
#define KEY_C   (const uint8_t *)"s\0c", 3
#define KEY_DIR (const uint8_t *)"s", 1

static struct blx__claim claims[GROUPS];
static struct blx__ledger_command move;

static void answer(unsigned group)
{
	struct blx__reader reader;
	struct blx__buf buf = {0};

	claims[group] = (struct blx__claim){.group = group};
	blx__claim_put(&buf, group_inside(group).ledger);
	reader = blx__reader_of(buf.data, buf.len);
	blx__claim_get(&reader, &claims[group]);
	cr_assert(blx__reader_done(&reader));
	blx__buf_finish(&buf);
}

/* The slot of b is on its way from group 1 to group 2, and all have answered so far. */
static void begin(void)
{
	groups_init_sharded();
	move = move_of(1, 2, SLOT_B);
	cr_assert_eq(move_step(&move, BLX__VERB_BEGIN), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_IMPORT), 0);
	answer(0);
	answer(1);
	answer(2);
}

static void step(uint8_t verb)
{
	cr_assert_eq(move_step(&move, verb), 0);
}

Test(claims, a_frozen_slot_counts_until_it_has_arrived, .init = begin, .fini = groups_finish)
{
	step(BLX__VERB_FREEZE);
	answer(1);

	blx__claims_settle(claims, GROUPS);

	cr_assert(blx__claims_cover(claims, GROUPS, KEY_DIR));
	cr_assert_not(blx__claims_have_yielded(claims, GROUPS, KEY_DIR));
}

Test(claims, a_frozen_slot_yields_to_its_target, .init = begin, .fini = groups_finish)
{
	step(BLX__VERB_FREEZE);
	step(BLX__VERB_ARRIVE);
	answer(1);
	answer(2);

	blx__claims_settle(claims, GROUPS);

	cr_assert(blx__claims_cover(claims, GROUPS, KEY_DIR));
	cr_assert(blx__claim_has_yielded(&claims[1], KEY_B));
	cr_assert_not(blx__claim_has_yielded(&claims[2], KEY_B));
	cr_assert(blx__claims_have_yielded(claims, GROUPS, KEY_DIR));
	cr_assert_not(blx__claims_have_yielded(claims, GROUPS, KEY_C));
}

Test(claims, a_frozen_slot_does_not_count_if_its_target_is_not_asked, .init = begin,
	.fini = groups_finish)
{
	step(BLX__VERB_FREEZE);
	answer(1);

	blx__claims_settle(claims, 2);

	cr_assert_not(blx__claims_cover(claims, 2, KEY_B));
}

Test(claims, a_slot_that_two_groups_have_held_counts_once, .init = begin, .fini = groups_finish)
{
	step(BLX__VERB_FREEZE);
	step(BLX__VERB_ARRIVE);
	answer(2);

	blx__claims_settle(claims, GROUPS);

	cr_assert(blx__claims_cover(claims, GROUPS, KEY_DIR));
	cr_assert_neq(blx__claim_has_yielded(&claims[1], KEY_B),
		blx__claim_has_yielded(&claims[2], KEY_B));
}

Test(claims, a_slot_that_moves_between_the_answers_is_not_covered, .init = begin,
	.fini = groups_finish)
{
	step(BLX__VERB_FREEZE);
	step(BLX__VERB_ARRIVE);
	step(BLX__VERB_RELEASE);
	answer(1);

	blx__claims_settle(claims, GROUPS);

	cr_assert_not(blx__claims_cover(claims, GROUPS, KEY_DIR));
	cr_assert_not(blx__claims_cover(claims, GROUPS, NULL, 0));
	cr_assert_not(blx__claims_cover(claims, GROUPS, KEY_B));
	cr_assert(blx__claims_cover(claims, GROUPS, KEY_C));
}

Test(claims, a_frozen_slot_does_not_count_if_its_target_has_passed_it_on, .init = begin,
	.fini = groups_finish)
{
	step(BLX__VERB_FREEZE);
	answer(1);
	step(BLX__VERB_ARRIVE);
	step(BLX__VERB_RELEASE);
	move_all(2, 0, SLOT_B);
	answer(2);

	blx__claims_settle(claims, GROUPS);

	cr_assert_not(blx__claims_cover(claims, GROUPS, KEY_B));
}
