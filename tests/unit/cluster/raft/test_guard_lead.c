/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/raft/conf.h"
#include "raft_sim.h"
#include "raft_sim_cure.h"
#include "raft_sim_talk.h"

/* ---- entries of older terms ---------------------------------------------- */

/* The other two are to elect that one: a follower votes after its own timer ran out. */
static bool elect_with(struct raft_sim *sim, raft_id id, raft_id voter)
{
	raft_sim_expire(sim, voter, 1000, RAFT_SIM_NEVER_MS);
	raft_sim_expire(sim, id, 1300, 1000);
	return raft_sim_run_until_leader(sim, id, 20000);
}

/* Figure 8 of the Raft paper: A is on a majority, and still not committed. */
static enum raft_sim_outcome figure_8(struct raft_sim *sim)
{
	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	raft_sim_propose(sim, 1, 'x');
	raft_sim_run(sim, 300);

	raft_sim_cut_off(sim, 1, true);
	raft_sim_propose(sim, 1, 'A'); /* on member 1 alone */
	raft_sim_run(sim, 20);
	raft_sim_crash(sim, 1);
	raft_sim_heal(sim);
	if (!elect_with(sim, 3, 2)) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_cut_off(sim, 3, true);
	raft_sim_run(sim, 20);
	raft_sim_propose(sim, 3, 'B'); /* on member 3 alone */
	raft_sim_run(sim, 20);
	raft_sim_crash(sim, 3);
	raft_sim_heal(sim);

	sim->member[1].election_ms = 1300;
	raft_sim_start(sim, 1);
	if (!elect_with(sim, 1, 2)) {
		return RAFT_SIM_STUCK;
	}
	while (raft_sim_disk_last(&sim->member[2].disk) < 3) {
		raft_sim_run(sim, 1); /* A goes to member 2 */
	}
	raft_sim_run(sim, 5); /* and is acknowledged by it, which it is not told */
	raft_sim_crash(sim, 1);

	sim->member[3].election_ms = 1300;
	raft_sim_start(sim, 3);
	raft_sim_expire(sim, 2, 1000, 1700);
	raft_sim_expire(sim, 3, 1300, 1000);
	raft_sim_run(sim, 20000);
	return raft_sim_write(sim, 'C', 1000);
}

Test(guard_lead, an_entry_of_an_older_term_is_not_committed_by_counting)
{
	raft_sim_check_cure(
		figure_8, BLX__CURE_OWN_TERM, 0, RAFT_SIM_EITHER(RAFT_SIM_VIOLATED, RAFT_SIM_OK));
}

/* All is committed already, and nobody writes. */
static enum raft_sim_outcome quiet_cluster(struct raft_sim *sim)
{
	const struct raft *raft = &sim->member[1].raft;

	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	return blx__inner_term_of(raft, raft->commit_index) == raft->current_term ? RAFT_SIM_OK
										  : RAFT_SIM_STUCK;
}

Test(guard_lead, a_new_leader_commits_an_entry_of_its_term_even_if_there_is_nothing_to_do)
{
	raft_sim_check_cure(quiet_cluster, BLX__CURE_OWN_TERM, 0, RAFT_SIM_STUCK);
}

static enum raft_sim_outcome idle_leader(struct raft_sim *sim)
{
	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	raft_sim_propose(sim, 1, 'x');
	raft_sim_run(sim, 5); /* committed, and nobody knows but the leader */
	raft_sim_crash(sim, 1);
	if (!elect_with(sim, 2, 3)) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_run(sim, 1000);
	return sim->member[2].raft.commit_index == raft_last_index(&sim->member[2].raft)
		       ? RAFT_SIM_OK
		       : RAFT_SIM_STUCK;
}

Test(guard_lead, a_new_leader_commits_what_was_there_without_a_write_of_a_client)
{
	raft_sim_check_cure(idle_leader, 0, 0, RAFT_SIM_OK);
}

/* ---- the quorum ---------------------------------------------------------- */

/* One write each millisecond, over links that are slower than the disks. */
static enum raft_sim_outcome steady_writes(struct raft_sim *sim)
{
	uint64_t last_ms;
	uint64_t gap_ms = 0;
	size_t acked = 0;
	unsigned i;

	raft_sim_found(sim, 3, 0);
	sim->net_ms = 5;
	raft_sim_elect(sim, 1);
	last_ms = sim->now_ms;
	for (i = 1; i <= 2000; i++) {
		raft_sim_propose(sim, 1, i);
		raft_sim_run(sim, 1);
		if (sim->acked_count > acked) {
			acked = sim->acked_count;
			last_ms = sim->now_ms;
		} else if (sim->now_ms - last_ms > gap_ms) {
			gap_ms = sim->now_ms - last_ms;
		}
	}
	return gap_ms > 100 ? RAFT_SIM_STUCK : RAFT_SIM_OK;
}

Test(guard_lead, writes_are_committed_while_others_keep_coming)
{
	raft_sim_check_cure(steady_writes, BLX__CURE_QUORUM, 0, RAFT_SIM_STUCK);
}

/* ---- the leader's own disk ----------------------------------------------- */

static enum raft_sim_outcome hung_leader(struct raft_sim *sim)
{
	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	sim->member[1].disk.append_ms = 60000;
	return raft_sim_write(sim, 'x', 100);
}

Test(guard_lead, a_leader_commits_on_the_disks_of_its_followers)
{
	raft_sim_check_cure(hung_leader, BLX__CURE_OWN_DISK, 0, RAFT_SIM_STUCK);
}

static enum raft_sim_outcome hung_leader_and_one_follower(struct raft_sim *sim)
{
	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	sim->member[1].disk.append_ms = 60000;
	raft_sim_crash(sim, 3);
	return raft_sim_write(sim, 'x', 5000) == RAFT_SIM_OK ? RAFT_SIM_VIOLATED : RAFT_SIM_OK;
}

Test(guard_lead, a_leader_does_not_count_an_entry_that_its_disk_lacks)
{
	raft_sim_check_cure(hung_leader_and_one_follower, 0, 0, RAFT_SIM_OK);
}

/* The former leader has applied more than it has stored, and then hears of further commits. */
static enum raft_sim_outcome hung_leader_follows(struct raft_sim *sim)
{
	const struct raft *former = &sim->member[1].raft;

	if (hung_leader(sim) != RAFT_SIM_OK) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_cut_off(sim, 1, true);
	if (!elect_with(sim, 2, 3)) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_heal(sim);
	raft_sim_run(sim, 1000);
	if (raft_sim_write(sim, 'y', 1000) != RAFT_SIM_OK) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_run(sim, 1000);
	sim->member[1].disk.append_ms = 1;
	raft_sim_run(sim, 62000);
	return !sim->member[1].failed && former->last_applied == sim->member[2].raft.last_applied
		       ? RAFT_SIM_OK
		       : RAFT_SIM_STUCK;
}

Test(guard_lead, a_former_leader_takes_no_commit_back_while_its_disk_is_behind)
{
	raft_sim_check_cure(hung_leader_follows, 0, 0, RAFT_SIM_OK);
}

/* ---- the lone voter ------------------------------------------------------ */

static enum raft_sim_outcome lone_voter_restarts(struct raft_sim *sim)
{
	raft_sim_found(sim, 1, 1);
	raft_sim_run(sim, 500);
	raft_sim_propose(sim, 1, 'x');
	raft_sim_run(sim, 300);

	sim->member[1].disk.append_ms = 200;
	raft_sim_propose(sim, 1, 'A');
	raft_sim_propose(sim, 1, 'B');
	raft_sim_run(sim, 50); /* with the learner, not on the own disk */
	raft_sim_crash(sim, 1);
	sim->member[1].disk.append_ms = 1;
	raft_sim_start(sim, 1);
	raft_sim_run(sim, 300);
	raft_sim_propose(sim, 1, 'C');
	raft_sim_propose(sim, 1, 'D');
	raft_sim_propose(sim, 1, 'E');
	raft_sim_run(sim, 1000);
	return raft_sim_is_acked(sim, 'E') &&
			       sim->member[2].raft.last_applied == sim->member[1].raft.last_applied
		       ? RAFT_SIM_OK
		       : RAFT_SIM_STUCK;
}

Test(guard_lead, a_lone_voter_begins_each_life_with_a_new_term)
{
	raft_sim_check_cure(lone_voter_restarts, BLX__CURE_SOLE_VOTER, 0, RAFT_SIM_VIOLATED);
}

/* It gave its vote of a term away, and then leads in that very term. */
static enum raft_sim_outcome lone_voter_votes(struct raft_sim *sim)
{
	struct raft_request_vote args = {
		.term = 7, .last_log_index = 100, .last_log_term = 6, .disrupt_leader = true};

	raft_sim_found(sim, 1, 1);
	raft_sim_run(sim, 500);
	sim->member[1].election_ms = 1000;
	raft_sim_tell_vote(sim, 1, 2, &args);
	if (sim->member[1].raft.voted_for != 2) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_run(sim, 3000);
	return raft_sim_leader(sim) == 1 ? RAFT_SIM_OK : RAFT_SIM_STUCK;
}

Test(guard_lead, a_lone_voter_does_not_lead_in_a_term_in_which_it_voted_for_another)
{
	raft_sim_check_cure(lone_voter_votes, BLX__CURE_SOLE_VOTER, 0, RAFT_SIM_VIOLATED);
}

/* It follows another, which tells it to stand for election: there is nobody to ask. */
static enum raft_sim_outcome lone_voter_is_told(struct raft_sim *sim)
{
	struct raft_append_entries args = {.term = 9, .prev_log_index = 2};

	raft_sim_found(sim, 1, 1);
	raft_sim_run(sim, 500);
	args.prev_log_term = sim->member[1].raft.current_term;
	sim->member[1].election_ms = 1000;
	raft_sim_tell_entries(sim, 1, 2, &args, NULL, 0);
	raft_sim_tell_timeout_now(sim, 1, 2, 9, 2, args.prev_log_term);
	if (sim->member[1].raft.state == RAFT_LEADER && sim->member[1].raft.current_term == 9) {
		raft_sim_violate(sim, "member 1 leads in the term of member 2");
	}
	raft_sim_run(sim, 3000);
	return raft_sim_leader(sim) == 1 ? RAFT_SIM_OK : RAFT_SIM_STUCK;
}

Test(guard_lead, a_lone_voter_does_not_lead_in_the_term_of_another)
{
	raft_sim_check_cure(lone_voter_is_told, BLX__CURE_SOLE_VOTER, 0, RAFT_SIM_VIOLATED);
}

/* A second voter, in an entry that a crash took from the first, is told to take over by the
 * leader of before the crash, and asks for the first one's vote in the term of its new life. */
Test(guard_lead, a_lone_voter_has_no_vote_to_give_in_the_term_that_it_leads)
{
	struct raft_sim *sim = raft_sim_create(0, 0);
	struct raft_request_vote args = {.last_log_index = 100, .disrupt_leader = true};

	raft_sim_found(sim, 1, 1);
	raft_sim_run(sim, 500);
	args.term = args.last_log_term = sim->member[1].raft.current_term;
	raft_sim_tell_vote(sim, 1, 2, &args);
	cr_assert_eq(sim->member[1].raft.voted_for, 1);
	cr_assert_eq(sim->member[1].disk.vote, 1);
	cr_assert_eq(raft_sim_leader(sim), 1);

	/* The same after it stepped down. */
	args.term += 1;
	args.last_log_term = 1;
	raft_sim_tell_vote(sim, 1, 2, &args);
	cr_assert_eq(raft_sim_leader(sim), 0);
	raft_sim_expire(sim, 1, 100, 100);
	cr_assert(raft_sim_run_until_leader(sim, 1, 2000));
	cr_assert_eq(sim->member[1].disk.vote, 1);
	cr_assert_eq(sim->member[1].disk.term, args.term + 1);
	raft_sim_destroy(sim);
}

Test(guard_lead, a_lone_voter_that_promised_silence_does_not_lead_before_it_is_over)
{
	struct raft_sim *sim = raft_sim_create(0, 0);
	struct raft_append_entries args = {.term = 9, .prev_log_index = 2};

	raft_sim_found(sim, 1, 1);
	raft_sim_run(sim, 500);
	args.prev_log_term = sim->member[1].raft.current_term;
	raft_sim_tell_entries(sim, 1, 2, &args, NULL, 0);
	raft_sim_expire(sim, 1, 100, 100);
	blx__guard_be_silent(sim->member[1].guard, 1000);
	raft_sim_run(sim, 900);
	cr_assert_eq(raft_sim_leader(sim), 0);
	raft_sim_run(sim, 600);
	cr_assert_eq(raft_sim_leader(sim), 1);
	raft_sim_destroy(sim);
}

/* ---- contact ------------------------------------------------------------- */

/* How long a leader leads after it was cut off, late_ms after it was elected. */
static uint64_t leads_on_ms(unsigned late_ms, uint64_t without)
{
	struct raft_sim *sim = raft_sim_create(0, without);
	uint64_t began_ms;

	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	raft_sim_run(sim, late_ms);
	raft_sim_cut_off(sim, 1, true);
	began_ms = sim->now_ms;
	while (sim->member[1].raft.state == RAFT_LEADER &&
		sim->now_ms - began_ms < (uint64_t)3 * RAFT_SIM_ELECTION_MS) {
		raft_sim_run(sim, 1);
	}
	began_ms = sim->now_ms - began_ms;
	raft_sim_destroy(sim);
	return began_ms;
}

/* At each tenth of a window of libraft's, for what happens at one tells nothing. */
static uint64_t leads_on_at_most_ms(uint64_t without)
{
	uint64_t most_ms = 0;
	unsigned late_ms;

	for (late_ms = 0; late_ms < RAFT_SIM_ELECTION_MS; late_ms += 100) {
		uint64_t on_ms = leads_on_ms(late_ms, without);

		most_ms = on_ms > most_ms ? on_ms : most_ms;
	}
	return most_ms;
}

Test(guard_lead, a_leader_that_is_cut_off_leads_for_one_election_timeout_at_most)
{
	cr_assert_leq(leads_on_at_most_ms(0), RAFT_SIM_ELECTION_MS + RAFT_SIM_HEARTBEAT_MS);
	if ((blx__guard_faults() & BLX__CURE_CONTACT) != 0) {
		cr_assert_gt(leads_on_at_most_ms(BLX__CURE_CONTACT), 1700, "without the cure");
	}
}

/* Two of five answer, never at the same time: that is a majority all the same. */
static enum raft_sim_outcome takes_turns(struct raft_sim *sim)
{
	unsigned i;

	raft_sim_found(sim, 5, 0);
	raft_sim_elect(sim, 1);
	raft_sim_cut(sim, 1, 4, true);
	raft_sim_cut(sim, 1, 5, true);
	for (i = 0; i < 20; i++) {
		raft_sim_cut(sim, 1, 2, i % 2 == 0);
		raft_sim_cut(sim, 1, 3, i % 2 != 0);
		raft_sim_run(sim, RAFT_SIM_ELECTION_MS / 3);
	}
	return sim->member[1].raft.state == RAFT_LEADER ? RAFT_SIM_OK : RAFT_SIM_STUCK;
}

Test(guard_lead, a_leader_that_a_majority_answers_now_and_then_goes_on)
{
	raft_sim_check_cure(takes_turns, 0, 0, RAFT_SIM_OK);
}

static void ignore_change(struct raft_change *req, int status)
{
	(void)req;
	(void)status;
}

/* At each hundredth of a window: its answers of before, as a learner, count. */
Test(guard_lead, a_lone_leader_leads_on_when_it_gets_a_second_voter)
{
	unsigned late_ms;

	for (late_ms = 0; late_ms < RAFT_SIM_ELECTION_MS; late_ms += 10) {
		struct raft_sim *sim = raft_sim_create(0, 0);
		struct raft_change change;
		raft_term term;

		sim->net_ms = 40;
		raft_sim_found(sim, 1, 1);
		raft_sim_run(sim, 1000 + late_ms);
		term = sim->member[1].raft.current_term;
		cr_assert_eq(
			raft_assign(&sim->member[1].raft, &change, 2, RAFT_VOTER, ignore_change),
			0);
		raft_sim_run(sim, 3000);
		cr_assert_eq(raft_sim_leader(sim), 1, "%u ms late", late_ms);
		cr_assert_eq(sim->member[1].raft.current_term, term);
		cr_assert_eq(blx__conf_voters(&sim->member[2].raft.configuration), 2);
		raft_sim_destroy(sim);
	}
}

/* ---- what rests on the own-term entry ------------------------------------ */

Test(guard_lead, reads_and_changes_wait_for_an_entry_of_the_own_term)
{
	struct raft_sim *sim = raft_sim_create(0, 0);
	const struct blx__guard *guard;
	bool ok;

	raft_sim_found(sim, 3, 0);
	raft_sim_expire(sim, 1, 1000, 1000);
	cr_assert(raft_sim_run_until_leader(sim, 1, 5000));
	guard = sim->member[1].guard;
	cr_assert_not(blx__guard_may_change(guard), "elected just now");
	cr_assert_eq(blx__guard_read_index(guard, &ok), 0);
	cr_assert_not(ok);

	raft_sim_run(sim, 300);
	cr_assert(blx__guard_may_change(guard));
	cr_assert_eq(blx__guard_read_index(guard, &ok), 2);
	cr_assert(ok);
	cr_assert_eq(blx__guard_term_of(guard, 2), sim->member[1].raft.current_term);
	cr_assert_eq(blx__guard_term_of(guard, 3), 0);
	cr_assert_eq(blx__guard_term_of(guard, 0), 0);

	blx__guard_read_index(sim->member[2].guard, &ok);
	cr_assert_not(ok, "it does not lead");
	raft_sim_destroy(sim);
}

/* ---- writes now and then ------------------------------------------------- */

/* The longest that a write takes, if one comes now and then. */
static uint64_t slowest_write_ms(uint64_t without)
{
	struct raft_sim *sim = raft_sim_create(0, without);
	uint64_t slowest_ms = 0;
	uint64_t began_ms;
	unsigned i;

	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	for (i = 1; i <= 100; i++) {
		raft_sim_run(sim, 137);
		began_ms = sim->now_ms;
		cr_assert_eq(raft_sim_propose(sim, 1, i), 0);
		while (!raft_sim_is_acked(sim, i)) {
			raft_sim_run(sim, 1);
		}
		slowest_ms =
			sim->now_ms - began_ms > slowest_ms ? sim->now_ms - began_ms : slowest_ms;
	}
	raft_sim_destroy(sim);
	return slowest_ms;
}

Test(guard_lead, a_write_after_a_pause_waits_for_no_heartbeat)
{
	cr_assert_leq(slowest_write_ms(0), 5);
	if ((blx__guard_faults() & BLX__CURE_PAUSE) != 0) {
		cr_assert_gt(slowest_write_ms(BLX__CURE_PAUSE), 50, "without the cure");
	}
}
