/* SPDX-License-Identifier: Apache-2.0 */
/* Moves of slots, step by step. See groups.h for the texts of transactions. */
#include "groups.h"
#include "store/machine/shard/cargo.h"
#include "support/test.h"

#define SHARDED .init = groups_init_sharded, .fini = groups_finish

static uint64_t keys_of(unsigned group)
{
	return blx__tree_count(group_inside(group).tree);
}

static void step(struct blx__ledger_command *move, uint8_t verb)
{
	cr_assert_eq(move_step(move, verb), 0, "verb %u", verb);
}

Test(machine_move, maps_follow_each_other_in_the_system_group, .init = groups_init,
	.fini = groups_finish)
{
	cr_assert_eq(group_write(0, 0, "b=1"), 0);
	cr_assert_eq(blx__tree_count(group_inside(0).ledger), 0);

	cr_assert_eq(group_map(1, 1), BLX_EPROTO);
	cr_assert_eq(group_map(0, 2), BLX_ECONFLICT);
	cr_assert_eq(group_map(0, 1), 0);
	cr_assert_eq(group_map(0, 1), BLX_ECONFLICT);
	cr_assert_str_eq(group_get(0, "b"), "1/1");
	move_all(0, 1, SLOT_B);
	cr_assert_eq(group_map(0, 2), 0);

	cr_assert_str_eq(group_get(0, "b"), "moved");
	cr_assert_str_eq(group_get(1, "b"), "1/1");
}

Test(machine_move, at_most_one_group_takes_writes_in_each_phase, SHARDED)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_E);

	cr_assert_eq(group_write(1, 0, "b=1 e=1"), 0);
	step(&move, BLX__VERB_BEGIN);
	step(&move, BLX__VERB_IMPORT);
	cr_assert_eq(group_write(1, 0, "e=2"), 0);
	cr_assert_eq(group_write(2, 0, "e=no"), BLX__EMOVED);
	cr_assert_str_eq(group_get(2, "e"), "moved");

	step(&move, BLX__VERB_FREEZE);
	cr_assert_eq(group_write(1, 0, "e"), BLX__EMOVED);
	cr_assert_eq(group_write(2, 0, "e"), BLX__EMOVED);
	cr_assert_eq(group_write(1, 0, "b=2"), 0);
	cr_assert_str_eq(group_get(1, "e"), "2/2");

	step(&move, BLX__VERB_ARRIVE);
	cr_assert_eq(group_write(1, 0, "e=no"), BLX__EMOVED);
	cr_assert_eq(group_write(2, 0, "e=3"), 0);

	step(&move, BLX__VERB_RELEASE);
	cr_assert_str_eq(group_get(1, "e"), "moved");
	cr_assert_eq(keys_of(1), 2);
	step(&move, BLX__VERB_PURGE);
	cr_assert_eq(keys_of(1), 1);
	cr_assert_str_eq(group_get(2, "e"), "3/3");
}

Test(machine_move, the_revisions_of_a_key_never_go_back, SHARDED)
{
	uint64_t last;
	unsigned i;

	for (i = 0; i < 20; i++) {
		cr_assert_eq(group_write(1, 0, "e=1"), 0);
	}
	last = groups[1].revision;

	move_all(1, 2, SLOT_E);

	cr_assert_eq(blx__tree_get(group_inside(2).tree, (const uint8_t *)"s\0e", 3)->mod_revision,
		last);
	cr_assert_eq(group_write(2, 0, "e=2"), 0);
	cr_assert_gt(groups[2].revision, last);
}

Test(machine_move, a_read_of_a_frozen_key_is_older_than_its_next_change, SHARDED)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_E);
	struct blx__item *item;
	uint64_t revision;
	unsigned i;

	cr_assert_eq(group_write(1, 0, "e=1"), 0);
	step(&move, BLX__VERB_BEGIN);
	step(&move, BLX__VERB_FREEZE);
	step(&move, BLX__VERB_ARRIVE);
	for (i = 0; i < 20; i++) {
		cr_assert_eq(group_write(1, 0, "b=1"), 0);
	}
	cr_assert_eq(group_write(2, 0, "e=2"), 0);

	cr_assert_eq(blx__machine_get(groups[1].restarted.machine, (const uint8_t *)"s\0e", 3,
			     &item, &revision),
		0);

	cr_assert_geq(revision, item->mod_revision);
	cr_assert_lt(revision, groups[2].revision);
	blx__item_unref(item);
}

Test(machine_move, a_read_of_a_frozen_key_is_as_new_as_the_part_that_changed_it, SHARDED)
{
	struct blx__ledger_command move = move_of(2, 1, SLOT_C);
	struct attempt *attempt = attempt_of(1, "b=1 c=1");
	struct blx__item *item;
	uint64_t revision;

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	step(&move, BLX__VERB_FREEZE);
	cr_assert_eq(attempt_end(attempt), 0);
	cr_assert_eq(group_command(2, &(struct blx__ledger_command){.verb = BLX__VERB_NOTHING}), 0);

	cr_assert_eq(blx__machine_get(groups[2].restarted.machine, (const uint8_t *)"s\0c", 3,
			     &item, &revision),
		0);

	cr_assert_eq(revision, item->mod_revision);
	blx__item_unref(item);
}

Test(machine_move, late_copies_of_all_steps_change_nothing, SHARDED)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_E);
	uint64_t hashes[2];
	uint8_t verb;

	cr_assert_eq(group_write(1, 0, "e=1"), 0);
	move_all(1, 2, SLOT_E);
	cr_assert_eq(group_write(2, 0, "e=2"), 0);
	move_all(2, 1, SLOT_E);
	hashes[0] = entries_hash(&groups[1].steady);
	hashes[1] = entries_hash(&groups[2].steady);

	for (verb = BLX__VERB_BEGIN; verb <= BLX__VERB_PURGE; verb++) {
		step(&move, verb);
	}

	cr_assert_neq(move.revision, 0, "the answer says that the slots have arrived");
	cr_assert_eq(entries_hash(&groups[1].steady), hashes[0]);
	cr_assert_eq(entries_hash(&groups[2].steady), hashes[1]);
	cr_assert_str_eq(group_get(1, "e"), "2/2");
}

Test(machine_move, parts_are_taken_once_and_in_order, SHARDED)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_E);

	cr_assert_eq(move_step(&move, BLX__VERB_IMPORT), BLX_ECONFLICT);
	step(&move, BLX__VERB_BEGIN);
	step(&move, BLX__VERB_IMPORT);
	step(&move, BLX__VERB_BEGIN);
	cr_assert_eq(group_write(1, 0, "e=1"), 0);

	move.part = 0;
	step(&move, BLX__VERB_IMPORT);
	cr_assert_eq(keys_of(2), 0);
	move.part = 2;
	cr_assert_eq(move_step(&move, BLX__VERB_ARRIVE), BLX_ECONFLICT);
	move.part = 1;
	step(&move, BLX__VERB_IMPORT);
	cr_assert_eq(keys_of(2), 1);
}

Test(machine_move, a_new_run_keeps_nothing_of_the_previous_one, SHARDED)
{
	struct blx__ledger_command old = move_of(1, 2, SLOT_E);
	struct blx__ledger_command new = old;

	cr_assert_eq(group_write(1, 0, "e/gone=1 e/stays=1"), 0);
	cr_assert_eq(group_write(2, 0, "c=1"), 0);
	step(&old, BLX__VERB_BEGIN);
	step(&old, BLX__VERB_IMPORT);
	cr_assert_eq(group_write(1, 0, "-e/gone"), 0);

	new.run++;
	step(&new, BLX__VERB_BEGIN);
	cr_assert_eq(move_step(&old, BLX__VERB_BEGIN), BLX_ECONFLICT);
	cr_assert_eq(move_step(&old, BLX__VERB_ARRIVE), BLX_ECONFLICT);
	cr_assert_eq(move_step(&new, BLX__VERB_ARRIVE), BLX__ELOCKED);
	cr_assert_eq(group_command(2, &(struct blx__ledger_command){.verb = BLX__VERB_PURGE}), 0);
	step(&new, BLX__VERB_ARRIVE);

	cr_assert_str_eq(group_get(2, "e/gone"), "absent");
	cr_assert_str_eq(group_get(2, "e/stays"), "1/1");
	cr_assert_str_eq(group_get(2, "c"), "1/1");
}

Test(machine_move, a_part_with_a_key_of_another_slot_has_no_effect, SHARDED)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_E);
	struct blx__buf cargo = {0};

	cr_assert_eq(group_write(1, 0, "e=1"), 0);
	cr_assert_eq(group_write(2, 0, "c=1"), 0);
	step(&move, BLX__VERB_BEGIN);
	step(&move, BLX__VERB_IMPORT);
	blx__cargo_put_gone(&cargo, (const uint8_t *)"s\0e", 3);
	blx__cargo_put_gone(&cargo, (const uint8_t *)"s\0c", 3);
	move.verb = BLX__VERB_IMPORT;

	move.bytes = (struct blx__span){cargo.data, cargo.len};
	cr_assert_eq(group_command(2, &move), BLX_EPROTO);
	cr_assert_eq(keys_of(2), 2);
	move.bytes.len = cargo.len / 2;
	cr_assert_eq(group_command(2, &move), 0);
	cr_assert_eq(keys_of(2), 1);
	blx__buf_finish(&cargo);
}

Test(machine_move, a_group_gives_only_what_it_holds_and_takes_only_what_it_lacks, SHARDED)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_C | SLOT_E);
	struct blx__ledger_command other = move_of(1, 2, SLOT_E);

	cr_assert_eq(move_step(&move, BLX__VERB_BEGIN), BLX_ECONFLICT);
	cr_assert_eq(move_step(&move, BLX__VERB_FREEZE), BLX_ECONFLICT);
	cr_assert_eq(move_step(&other, BLX__VERB_RELEASE), BLX_ECONFLICT);
	other.verb = BLX__VERB_FREEZE;
	cr_assert_eq(group_command(2, &other), BLX_EPROTO);
}

/* Freezes SLOT_E in group 1 with this run. Returns the code of a BEGIN there with the move's id. */
static int begin_at_source(uint64_t freeze_run)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_E);
	struct blx__ledger_command forged = move_of(2, 1, SLOT_C);

	move.run = freeze_run;
	step(&move, BLX__VERB_FREEZE);
	forged.move.id = move.move.id;
	forged.run = UINT64_MAX;
	return move_step(&forged, BLX__VERB_BEGIN);
}

Test(machine_move, a_forged_begin_does_not_thaw_sealed_slots, SHARDED)
{
	cr_assert_eq(begin_at_source(BLX__RUN_SEALED), BLX_ECONFLICT);
	cr_assert_eq(group_write(1, 0, "e=no"), BLX__EMOVED);
}

Test(machine_move, a_freeze_of_version_3_is_applied_as_members_of_that_version_do, SHARDED)
{
	cr_assert_eq(begin_at_source(1), 0);
	cr_assert_eq(group_write(1, 0, "e=1"), 0);
}

Test(machine_move, a_gate_keeps_slots_where_they_are, SHARDED)
{
	struct blx__ledger_command move = move_of(0, 2, SLOT_A);

	cr_assert_eq(group_gate(0, BLX__VERB_CLOSE, 5), 0);
	cr_assert_eq(group_gate(2, BLX__VERB_CLOSE, 5), 0);

	step(&move, BLX__VERB_BEGIN);
	step(&move, BLX__VERB_IMPORT);
	cr_assert_eq(group_map(0, 2), BLX__ELOCKED);
	cr_assert_eq(move_step(&move, BLX__VERB_FREEZE), BLX__ELOCKED);
	cr_assert_eq(group_gate(0, BLX__VERB_OPEN, 5), 0);
	step(&move, BLX__VERB_FREEZE);
	cr_assert_eq(move_step(&move, BLX__VERB_ARRIVE), BLX__ELOCKED);
	cr_assert_eq(group_gate(2, BLX__VERB_OPEN, 5), 0);
	step(&move, BLX__VERB_ARRIVE);
}

/* The value with the condition arrives before the value that it needs. */
Test(machine_move, conditions_move_along_and_still_work, SHARDED)
{
	cr_assert_eq(group_write(1, 0, "e/z=1 e/a=1@e/z e/zz=1@e/z"), 0);

	move_all(1, 2, SLOT_E);

	cr_assert_eq(blx__tree_count(group_inside(1).kept), 0);
	cr_assert_not(blx__machine_behind(groups[1].steady.machine));
	cr_assert_eq(group_write(2, 0, "c=1"), 0);
	cr_assert_str_eq(group_get(2, "e/a"), "1/1");
	cr_assert_eq(group_write(2, 0, "-e/z"), 0);
	cr_assert_eq(keys_of(2), 1);
}

/* ---- writes across a move ---- */

Test(machine_move, a_retry_after_the_move_gets_the_reply_and_is_not_applied, SHARDED)
{
	uint64_t revision;

	cr_assert_eq(group_write(2, 1, "c=1"), 0);
	cr_assert_eq(group_write(1, 2, "e=1"), 0);
	revision = groups[1].revision;

	move_all(1, 2, SLOT_E);

	cr_assert_eq(group_write(2, 2, "e=1"), 0);
	cr_assert_eq(groups[2].revision, revision);
	cr_assert_eq(group_write(2, 1, "c=1"), 0);
	cr_assert_str_eq(group_get(2, "e"), "1/1");
	cr_assert_str_eq(group_get(2, "c"), "1/1");
}

/* Moves e to group 2. The source has evicted the sessions that were born until floor_ms. */
static void move_e(int64_t floor_ms)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_E);

	move.floor_ms = floor_ms;
	move.time_ms = group_inside(1).meta->time_ms;
	step(&move, BLX__VERB_BEGIN);
	step(&move, BLX__VERB_FREEZE);
	step(&move, BLX__VERB_ARRIVE);
	step(&move, BLX__VERB_RELEASE);
	step(&move, BLX__VERB_PURGE);
}

Test(machine_move, a_session_that_the_source_may_have_evicted_ends_in_the_target, SHARDED)
{
	cr_assert_eq(group_write(2, 1, "c=1"), 0);
	cr_assert_eq(group_write(1, 2, "e=1"), 0);

	move_e(ENTRIES_TIME_MS);

	cr_assert_eq(group_write(2, 2, "e=1"), BLX_ESESSION);
	cr_assert_str_eq(group_get(2, "e"), "1/1");
}

Test(machine_move, an_evicted_session_does_not_return_with_a_move, SHARDED)
{
	cr_assert_eq(group_write(2, 1, "c=1"), 0);
	cr_assert_eq(group_write(1, 2, "b=1"), 0);
	move_e(ENTRIES_TIME_MS);

	move_all(1, 2, SLOT_B);

	cr_assert_eq(group_write(2, 1, "c=1"), BLX_ESESSION);
	cr_assert_str_eq(group_get(2, "c"), "1/1");
}

Test(machine_move, an_expired_session_does_not_return_with_a_move, SHARDED)
{
	cr_assert_eq(group_write(1, 1, "e=1"), 0);
	cr_assert_eq(group_write(2, 2, "c=1"), 0);
	groups[2].steady.time_ms += BLX__SESSION_TTL_MS + 1;

	move_e(0);

	cr_assert_eq(group_write(2, 2, "c=1"), BLX_ESESSION);
	cr_assert_str_eq(group_get(2, "c"), "1/1");
}

Test(machine_move, an_expired_session_does_not_begin_in_a_target_whose_clock_lags, SHARDED)
{
	cr_assert_eq(group_write(1, 1, "e=1"), 0);
	groups[1].steady.time_ms += BLX__SESSION_TTL_MS + 1;
	cr_assert_eq(group_write(1, 0, "b=1"), 0);

	move_e(0);

	cr_assert_eq(group_write(2, 1, "e=1"), BLX_ESESSION);
	cr_assert_str_eq(group_get(2, "e"), "1/1");
}

Test(machine_move, a_write_is_applied_once_when_its_keys_part, SHARDED)
{
	struct attempt *retry;

	cr_assert_eq(group_write(1, 1, "b=1 e=1"), 0);
	move_all(1, 2, SLOT_E);

	retry = attempt_of(1, "b=1 e=1");

	cr_assert_eq(attempt_prepare(retry, 2), 0);
	cr_assert_eq(retry->votes[2].ticket, 0);
	cr_assert_eq(retry->votes[2].reply.code, 0);
	cr_assert_eq(group_count(2, BLX__LEDGER_LOCK), 0);
}

Test(machine_move, a_write_is_applied_once_when_its_keys_come_together, SHARDED)
{
	struct attempt *attempt = attempt_of(1, "e=1 c=1");

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	cr_assert_eq(attempt_end(attempt), 0);
	move_all(1, 2, SLOT_E);

	cr_assert_eq(group_write(2, 1, "e=1 c=1"), 0);

	cr_assert_str_eq(group_get(2, "e"), "1/1");
	cr_assert_str_eq(group_get(2, "c"), "1/1");
}

Test(machine_move, frozen_slots_finish_their_parts_and_prepare_no_more, SHARDED)
{
	struct blx__ledger_command move = move_of(2, 1, SLOT_C);
	struct attempt *attempt = attempt_of(1, "b=1 c=1");

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	step(&move, BLX__VERB_FREEZE);

	cr_assert(blx__ledger_has_prepared_in(group_inside(2).ledger, &move.move.slice));
	cr_assert_eq(attempt_prepare(attempt_of(2, "b=1 i=1"), 2), BLX__EMOVED);
	cr_assert_eq(attempt_end(attempt), 0);
	cr_assert_not(blx__ledger_has_prepared_in(group_inside(2).ledger, &move.move.slice));
	cr_assert_str_eq(group_get(2, "c"), "1/1");
}

/* The rest of this transaction has no line of the home, because the foreign guard decides. */
Test(machine_move, a_group_that_has_lost_the_key_of_the_home_does_not_decide, SHARDED)
{
	struct attempt *attempt = attempt_of(1, "?e ?c | c=1");

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	move_all(1, 0, SLOT_E);

	cr_assert_eq(attempt_end(attempt), BLX__EMOVED);
	cr_assert_str_eq(group_get(2, "c"), "absent");
}

/* During a move, a member tries both places of a key in turn. So both attempts have the same map.
 */
Test(machine_move, a_write_is_applied_once_when_its_home_becomes_the_system_group, SHARDED)
{
	struct attempt *behind = attempt_of(1, "?b ?e ?c | b=1");
	struct attempt *ahead;

	move_all(1, 0, SLOT_E);
	ahead = attempt_of(1, "?b ?e ?c | b=1");
	ahead->attempt.home = 0;
	behind->version = ahead->version;
	cr_assert_eq(attempt_prepare(ahead, 1), 0);
	cr_assert_eq(attempt_prepare(ahead, 2), 0);
	cr_assert_eq(attempt_end(ahead), 0);

	cr_assert_eq(attempt_prepare(behind, 2), 0);
	(void)attempt_end(behind);

	cr_assert_str_eq(group_get(1, "b"), "1/1");
	cr_assert_eq(behind->ruling.reply.code, BLX__EMOVED);
}

/* The new home has got the sessions of another group than the old home. */
Test(machine_move, a_part_in_the_old_home_finds_the_reply, SHARDED)
{
	struct attempt *first = attempt_of(1, "b c=1");
	struct attempt *retry;

	cr_assert_eq(attempt_prepare(first, 2), 0);
	cr_assert_eq(attempt_end(first), 0);
	move_all(2, 0, SLOT_C);
	retry = attempt_of(1, "b c=1");
	retry->attempt.home = 0;

	cr_assert_eq(attempt_prepare(retry, 1), 0);

	cr_assert(retry->votes[1].ticket == 0 && retry->votes[1].reply.code == 0);
}

Test(machine_move, a_map_from_before_the_last_arrival_is_refused, SHARDED)
{
	struct attempt *attempt = attempt_of(1, "b=1 c=1");

	move_all(0, 2, SLOT_A);

	cr_assert_eq(attempt_prepare(attempt, 2), BLX__EMOVED);
}
