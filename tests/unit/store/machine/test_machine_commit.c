/* SPDX-License-Identifier: Apache-2.0 */
/* Transactions over groups, step by step. See groups.h for their texts. */
#include "groups.h"
#include "support/test.h"

#include <string.h>

#define SHARDED .init = groups_init_sharded, .fini = groups_finish

/* Returns an attempt whose part in group 2 has voted. */
static struct attempt *prepared(uint64_t seq, const char *txn)
{
	struct attempt *attempt = attempt_of(seq, txn);

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	cr_assert_neq(attempt->votes[2].ticket, 0);
	return attempt;
}

static bool is_free(unsigned group)
{
	return group_count(group, BLX__LEDGER_LOCK) + group_count(group, BLX__LEDGER_PREPARED) == 0;
}

/* Returns the values of all gets in the reply, one after the other. */
static const char *values_of(const struct blx__write_reply *reply)
{
	static char text[64];
	struct blx__reader reader = blx__reader_of(reply->body.data, reply->body.len);
	struct blx__txn_result_head head;
	struct blx__txn_op_result result;

	text[0] = '\0';
	cr_assert_eq(blx__txn_result_head_get(&reader, &head), 0);
	while (head.count-- > 0) {
		cr_assert_eq(blx__txn_op_result_get(&reader, &result), 0);
		strncat(text, result.value != NULL ? (const char *)result.value : ".",
			result.value != NULL ? result.value_len : 1);
	}
	cr_assert(blx__reader_done(&reader));
	return text;
}

Test(machine_commit, three_groups_take_one_branch_and_give_one_reply, SHARDED)
{
	struct attempt *attempt;

	cr_assert_eq(group_write(1, 0, "b=1"), 0);
	attempt = prepared(1, "?a ?b=1 a=no b=no c=no | c=3 a=2 b c a");
	cr_assert_eq(attempt_prepare(attempt, 1), 0);
	cr_assert_str_eq(group_get(2, "c"), "absent");

	cr_assert_eq(attempt_end(attempt), 0);

	cr_assert_eq(attempt->ruling.verdict, BLX__VERDICT_ELSE);
	cr_assert_str_eq(values_of(&attempt->ruling.reply), "..132");
	cr_assert_str_eq(group_get(0, "a"), "2/1");
	cr_assert_str_eq(group_get(1, "b"), "1/1");
	cr_assert_str_eq(group_get(2, "c"), "3/1");
	cr_assert(is_free(1) && is_free(2));
}

Test(machine_commit, a_conflict_is_the_final_reply_of_its_write, SHARDED)
{
	struct attempt *attempt;

	cr_assert_eq(group_write(1, 0, "b=0"), 0);
	cr_assert_eq(attempt_end(prepared(1, "?b ?c b=1 c=1")), BLX_ECONFLICT);
	cr_assert_eq(group_write(2, 0, "c=0"), 0);

	attempt = prepared(1, "?b ?c b=1 c=1");

	cr_assert_eq(attempt_end(attempt), BLX_ECONFLICT);
	cr_assert_str_eq(group_get(1, "b"), "0/1");
	cr_assert_str_eq(group_get(2, "c"), "0/1");
	cr_assert(is_free(2));
}

Test(machine_commit, of_two_attempts_of_a_write_one_commits_and_both_get_the_reply, SHARDED)
{
	struct attempt *retry;

	cr_assert_eq(attempt_end(prepared(1, "b=1 c=2 c")), 0);
	retry = prepared(1, "b=1 c=2 c");

	cr_assert_eq(attempt_end(retry), 0);

	cr_assert_eq(retry->ruling.verdict, BLX__VERDICT_ABORT);
	cr_assert_str_eq(values_of(&retry->ruling.reply), "..2");
	cr_assert_str_eq(group_get(1, "b"), "1/1");
	cr_assert_str_eq(group_get(2, "c"), "2/1");
	cr_assert_eq(attempt_end(prepared(1, "b=1 c=other c")), BLX_ESESSION);
}

/* ---- locks ---- */

Test(machine_commit, readers_share_a_lock_and_keep_out_writers, SHARDED)
{
	struct attempt *first = prepared(1, "b=1 c");
	struct attempt *second = prepared(2, "e=1 c/x");

	cr_assert_eq(group_write(2, 0, "c c/x"), 0);
	cr_assert_eq(attempt_prepare(attempt_of(3, "b=2 c=2"), 2), BLX__ELOCKED);
	cr_assert_eq(attempt_end(first), 0);
	cr_assert_eq(group_write(2, 4, "c/y=1"), BLX__ELOCKED);
	cr_assert_eq(attempt_end(second), 0);

	cr_assert_eq(group_write(2, 4, "c/y=1"), 0, "the refusal is not the reply of the write");
	cr_assert_str_eq(group_get(2, "c/y"), "1/1");
}

Test(machine_commit, a_write_in_either_branch_locks_its_whole_shard_key_and_no_other, SHARDED)
{
	static const char *const txns[] = {"b c/x=1 c", "b c c/x=1", "b c | -c/x", "b c/x=1 | c"};
	unsigned i;

	for (i = 0; i < sizeof txns / sizeof txns[0]; i++) {
		struct attempt *attempt = prepared(1 + i, txns[i]);

		cr_assert_eq(group_write(2, 0, "c/y"), BLX__ELOCKED, "%s", txns[i]);
		cr_assert_eq(group_write(2, 0, "?c i=1"), BLX__ELOCKED);
		cr_assert_eq(group_write(2, 0, "i=1"), 0, "it has only the slot in common");
		cr_assert_eq(attempt_end(attempt), 0);
		cr_assert(is_free(2));
	}
}

Test(machine_commit, two_attempts_that_lock_each_others_home_do_not_both_commit, SHARDED)
{
	struct attempt *one = prepared(1, "b=1 c=1");
	struct attempt *other = attempt_of(2, "c=2 b=2");

	cr_assert_eq(attempt_prepare(other, 1), 0);

	cr_assert_eq(attempt_decide(one), BLX__VERDICT_ABORT);
	cr_assert_eq(attempt_end(other), BLX__ELOCKED);
	cr_assert_eq(attempt_end(one), BLX__ELOCKED, "a late copy finds the lock gone");
	cr_assert_str_eq(group_get(1, "b"), "absent");
	cr_assert(is_free(1) && is_free(2));
	cr_assert_eq(attempt_end(prepared(1, "b=1 c=1")), 0);
}

Test(machine_commit, a_read_waits_only_for_exclusive_locks_from_before_it, SHARDED)
{
	struct blx__lock_question question = {.hash = blx__shard_hash("s\0c", 3)};
	uint64_t ticket = prepared(1, "b=1 c=1")->votes[2].ticket;
	const struct blx__tree *ledger = group_inside(2).ledger;

	question.ticket_max = ticket - 1;
	cr_assert_not(blx__ledger_is_locked(ledger, &question));
	cr_assert_not(blx__ledger_has_prepared(ledger, ticket - 1));
	question.ticket_max = ticket;
	cr_assert(blx__ledger_is_locked(ledger, &question));
	cr_assert(blx__ledger_has_prepared(ledger, ticket));
	cr_assert_str_eq(group_get(2, "c"), "absent", "a local read has the value before");
}

/* ---- copies and late commands ---- */

Test(machine_commit, a_late_copy_of_prepare_is_another_part_and_is_aborted, SHARDED)
{
	struct attempt *attempt = prepared(1, "b=1 c=1");
	uint64_t first = attempt->votes[2].ticket;
	uint64_t second;

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	cr_assert_eq(attempt->votes[2].ticket, first);
	cr_assert_eq(attempt_end(attempt), 0);
	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	second = attempt->votes[2].ticket;

	attempt_finish(attempt, 2, first, BLX__VERDICT_THEN);
	attempt_finish(attempt, 2, 0, BLX__VERDICT_THEN);
	cr_assert_not(is_free(2));
	cr_assert_eq(attempt_ask(attempt, 2, first), BLX__VERDICT_THEN);
	cr_assert_eq(attempt_ask(attempt, 2, second), BLX__VERDICT_ABORT);
	attempt_finish(attempt, 2, 0, BLX__VERDICT_ABORT);

	cr_assert(is_free(2));
	cr_assert_str_eq(group_get(2, "c"), "1/1");
}

Test(machine_commit, a_decision_is_kept_until_its_deadline_and_none_is_made_after_it, SHARDED)
{
	struct attempt *asked = prepared(1, "b=1 c=1");
	struct attempt *slow = prepared(2, "b=2 i=2");

	cr_assert_eq(attempt_ask(asked, 2, asked->votes[2].ticket), BLX__VERDICT_ABORT);
	groups_pass(ATTEMPT_MS);
	cr_assert_eq(attempt_forget(asked), 0);
	cr_assert_eq(attempt_decide(asked), BLX__VERDICT_ABORT);
	cr_assert_eq(group_count(1, BLX__LEDGER_DECISION), 1);

	groups_pass(1);
	cr_assert_eq(attempt_forget(asked), 0);

	cr_assert_eq(attempt_end(asked), BLX__ELOCKED);
	cr_assert_eq(attempt_ask(slow, 2, slow->votes[2].ticket), BLX__VERDICT_ABORT);
	cr_assert_eq(attempt_end(slow), BLX__ELOCKED);
	cr_assert_eq(group_count(1, BLX__LEDGER_DECISION), 0);
	cr_assert_str_eq(group_get(1, "b"), "absent");
}

/* What may happen to an attempt after its vote. A step that has nothing to send does nothing. */
enum step { PREPARE_AGAIN, DECIDE, FINISH, ASK, RESOLVE, EXPIRE, STEPS };

struct run {
	struct attempt *attempt;
	struct attempt *copy; /* keeps later votes from the coordinator */
	int ruled;            /* -1: no verdict yet */
	int asked;
	uint64_t asked_ticket;
};

static void take_step(struct run *run, enum step step)
{
	uint64_t ticket = run->attempt->votes[2].ticket;

	if (step == PREPARE_AGAIN) {
		cr_assert_eq(attempt_prepare(run->copy, 2), 0);
	} else if (step == DECIDE) {
		run->ruled = attempt_decide(run->attempt);
	} else if (step == FINISH && run->ruled >= 0) {
		attempt_finish(run->attempt, 2, ticket, (uint8_t)run->ruled);
	} else if (step == ASK) {
		run->asked_ticket = run->copy->votes[2].ticket;
		run->asked = attempt_ask(run->attempt, 2, run->asked_ticket);
	} else if (step == RESOLVE && run->asked >= 0) {
		attempt_finish(run->attempt, 2, run->asked_ticket, (uint8_t)run->asked);
	} else if (step == EXPIRE) {
		groups_pass(ATTEMPT_MS + 1);
		if (run->ruled == BLX__VERDICT_THEN) {
			attempt_finish(run->attempt, 2, ticket, BLX__VERDICT_THEN);
		}
		cr_assert_eq(attempt_forget(run->attempt), 0);
	}
}

/* Takes the steps in the order with this number, then a late copy of DECIDE, and resolves what is
 * left. Returns whether the transaction has committed. */
static bool run_order(unsigned order)
{
	enum step left[STEPS] = {PREPARE_AGAIN, DECIDE, FINISH, ASK, RESOLVE, EXPIRE};
	struct run run = {prepared(1, "b=1 c=1"), attempt_of(1, "b=1 c=1"), -1, -1, 0};
	unsigned count;
	bool has_committed;

	run.copy->attempt = run.attempt->attempt;
	run.copy->votes[2].ticket = run.attempt->votes[2].ticket;
	for (count = STEPS; count > 0; order /= count--) {
		take_step(&run, left[order % count]);
		left[order % count] = left[count - 1];
	}
	has_committed = run.ruled == BLX__VERDICT_THEN;
	(void)attempt_end(run.attempt);
	take_step(&run, ASK);
	take_step(&run, RESOLVE);
	return has_committed;
}

Test(machine_commit, in_every_order_both_groups_change_once_or_neither_does)
{
	unsigned commits = 0;
	unsigned order;

	for (order = 0; order < 720; order++) {
		bool has_committed;

		groups_init_sharded();
		has_committed = run_order(order);

		cr_assert_str_eq(group_get(1, "b"), has_committed ? "1/1" : "absent", "%u", order);
		cr_assert_str_eq(group_get(2, "c"), has_committed ? "1/1" : "absent", "%u", order);
		cr_assert(is_free(2), "%u", order);
		commits += has_committed;
		groups_finish();
	}
	cr_assert_eq(commits, 720 / 3, "those with DECIDE before both ASK and EXPIRE");
}

/* ---- gates ---- */

Test(machine_commit, a_closed_gate_stops_decisions_but_not_writes_or_their_end, SHARDED)
{
	struct attempt *decided = prepared(1, "b=1 c=1");
	uint64_t ticket;

	cr_assert_eq(attempt_decide(decided), BLX__VERDICT_THEN);
	cr_assert_eq(group_gate(1, BLX__VERB_CLOSE, 5), 0);
	ticket = group_number(1);
	cr_assert_eq(group_gate(1, BLX__VERB_CLOSE, 5), 0);
	cr_assert_eq(group_number(1), ticket);
	cr_assert_eq(group_gate(1, BLX__VERB_CLOSE, 6), 0);
	cr_assert_eq(group_gate(2, BLX__VERB_CLOSE, 5), 0);

	cr_assert_eq(attempt_end(decided), 0);
	cr_assert_eq(attempt_forget(decided), BLX__ELOCKED);
	cr_assert_eq(group_write(1, 0, "e=1"), 0);
	cr_assert_eq(group_gate(1, BLX__VERB_OPEN, 5), 0);
	cr_assert_eq(group_number(1), ticket);
	cr_assert_eq(attempt_end(prepared(2, "b=2 c=2")), BLX__ELOCKED, "one gate is left");
	cr_assert_eq(group_gate(1, BLX__VERB_OPEN, 6), 0);
	cr_assert_eq(group_gate(1, BLX__VERB_OPEN, 6), 0);
	cr_assert_eq(group_number(1), 0);
	cr_assert_eq(attempt_end(prepared(2, "b=2 c=2")), 0);
	cr_assert_str_eq(group_get(2, "c"), "2/2");
}

Test(machine_commit, the_floor_of_the_map_never_decreases, SHARDED)
{
	struct blx__ledger_command floor = {.verb = BLX__VERB_FLOOR, .id = 7};

	cr_assert_eq(group_command(2, &floor), 0);
	floor.id = 6;
	cr_assert_eq(group_command(2, &floor), 0);
	cr_assert_eq(group_inside(2).holdings->map_floor, 7);
}

/* ---- refusals ---- */

Test(machine_commit, a_part_is_refused_by_the_quota_before_the_verdict_and_never_after, SHARDED)
{
	struct blx__ledger_command limit = {.verb = BLX__VERB_LIMIT, .limit.keys = 1};
	struct attempt *attempt;

	cr_assert_eq(group_command(2, &limit), 0);
	cr_assert_eq(attempt_prepare(attempt_of(1, "b=1 c=1 i=1"), 2), BLX_EQUOTA);
	cr_assert(is_free(2));
	attempt = prepared(2, "b=1 c=1");
	limit.limit.bytes = 1;
	cr_assert_eq(group_command(2, &limit), 0);

	cr_assert_eq(attempt_end(attempt), 0);

	cr_assert_str_eq(group_get(2, "c"), "1/1");
	cr_assert_eq(group_write(2, 0, "j=1"), BLX_EQUOTA);
}

Test(machine_commit, a_prepared_part_holds_its_room_in_the_quota, SHARDED)
{
	struct blx__ledger_command limit = {.verb = BLX__VERB_LIMIT, .limit.keys = 1};
	struct attempt *attempt;

	cr_assert_eq(group_command(2, &limit), 0);
	attempt = prepared(2, "b=1 e=1 c=1");

	cr_assert_eq(group_write(2, 0, "i=1"), BLX_EQUOTA);
	cr_assert_eq(attempt_prepare(attempt_of(3, "/x=1 i=1"), 2), BLX_EQUOTA);
	cr_assert_eq(attempt_prepare(attempt, 2), 0, "it does not count against itself");

	cr_assert_eq(group_command(1, &limit), 0);
	cr_assert_eq(attempt_end(attempt), BLX_EQUOTA);
	cr_assert_eq(group_write(2, 0, "i=1"), 0, "the abort has freed the room");
}

Test(machine_commit, the_quota_of_the_home_aborts_all_parts, SHARDED)
{
	struct blx__ledger_command limit = {.verb = BLX__VERB_LIMIT, .limit.keys = 1};

	cr_assert_eq(group_command(1, &limit), 0);

	cr_assert_eq(attempt_end(prepared(1, "b=1 e=1 c=1")), BLX_EQUOTA);

	cr_assert_str_eq(group_get(2, "c"), "absent");
}

Test(machine_commit, a_step_in_the_wrong_group_is_refused, SHARDED)
{
	struct attempt *attempt = attempt_of(1, "b=1 a=1 c=1");
	struct blx__ledger_command ask = {.verb = BLX__VERB_ASK, .attempt = attempt->attempt};

	cr_assert_eq(attempt_prepare(attempt, 0), BLX_EPROTO);
	cr_assert_eq(group_command(2, &ask), BLX_EPROTO);
	cr_assert(is_free(0) && is_free(2));
}

Test(machine_commit, what_concerns_several_shard_keys_is_refused, SHARDED)
{
	cr_assert_eq(group_write(0, 0, "-/"), BLX_EINVAL);
	cr_assert_eq(group_write(0, 0, "-/s"), BLX_EINVAL);
	cr_assert_eq(group_write(0, 0, "a=1@/lease"), BLX_EINVAL);
	cr_assert_eq(group_write(0, 0, "/x=1@a"), BLX_EINVAL);
	cr_assert_eq(group_write(2, 0, "c=1@i"), BLX_EINVAL);
	cr_assert_eq(attempt_prepare(attempt_of(1, "b=1 c=1@i"), 2), BLX_EINVAL);

	cr_assert_eq(group_write(0, 0, "/s=1 /x=1@/s -/y"), 0);
	cr_assert_eq(group_write(1, 0, "/x=1"), BLX__EMOVED);
	cr_assert_eq(group_write(1, 0, "b=1 c=1"), BLX__EMOVED);
	cr_assert_eq(group_write(0, 0, "b=1"), BLX__EMOVED);
}

Test(machine_commit, conditions_within_a_shard_key_follow_the_commit, SHARDED)
{
	cr_assert_eq(group_write(2, 0, "c/x=1 c/y=1@c/x"), 0);

	cr_assert_eq(attempt_end(prepared(1, "b=1 -c/x")), 0);

	cr_assert_str_eq(group_get(2, "c/y"), "absent");
}
