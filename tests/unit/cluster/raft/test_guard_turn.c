/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "raft_sim.h"
#include "raft_sim_cure.h"
#include "raft_sim_talk.h"

/* How long an election takes at most after a member stands: its tick, and some messages. */
#define ELECTION_MS (RAFT_SIM_HEARTBEAT_MS + 50)

/* The first of some voters leads, and all hear it. Only turns make others stand. */
static struct raft_sim *begin(unsigned voters)
{
	struct raft_sim *sim = raft_sim_create(0, 0);

	sim->pre_vote = true;
	sim->turn_ms = RAFT_SIM_HEARTBEAT_MS;
	raft_sim_found(sim, voters, 0);
	raft_sim_elect(sim, 1);
	raft_sim_run(sim, 1000);
	return sim;
}

static void end(struct raft_sim *sim)
{
	cr_assert_not(raft_sim_violated(sim), "%s", sim->violation);
	raft_sim_destroy(sim);
}

static void tell_gone(struct raft_sim *sim, raft_id to, raft_id gone)
{
	blx__guard_leader_gone(sim->member[to].guard, gone);
}

Test(guard_turn, the_voter_after_a_silent_leader_stands_when_that_is_a_timeout_late)
{
	struct raft_sim *sim = begin(3);

	raft_sim_crash(sim, 1);
	raft_sim_run(sim, RAFT_SIM_ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 0);
	raft_sim_run(sim, RAFT_SIM_HEARTBEAT_MS + ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 2);
	end(sim);
}

/* Returns the term of a follower after its leader was silent for that long. */
static raft_term term_after_silence(struct raft_sim *sim, unsigned silent_ms)
{
	raft_sim_cut(sim, 1, 2, true);
	raft_sim_cut(sim, 1, 3, true);
	raft_sim_run(sim, silent_ms);
	raft_sim_cut(sim, 1, 2, false);
	raft_sim_cut(sim, 1, 3, false);
	return sim->member[2].raft.current_term;
}

Test(guard_turn, late_heartbeats_make_voters_wait_longer_for_a_while)
{
	unsigned silent_ms = RAFT_SIM_ELECTION_MS + 5 * RAFT_SIM_HEARTBEAT_MS / 2;
	unsigned calm_ms;

	for (calm_ms = 1000; calm_ms <= 181000; calm_ms += 180000) {
		struct raft_sim *sim = begin(3);
		raft_term term = term_after_silence(sim, 4 * RAFT_SIM_HEARTBEAT_MS);

		raft_sim_run(sim, calm_ms);
		cr_assert_eq(term_after_silence(sim, silent_ms) > term, calm_ms > 1000);
		end(sim);
	}
}

Test(guard_turn, the_next_voter_stands_if_the_first_is_away)
{
	struct raft_sim *sim = begin(5);

	raft_sim_crash(sim, 1);
	raft_sim_crash(sim, 2);
	raft_sim_run(sim, RAFT_SIM_ELECTION_MS + 2 * RAFT_SIM_HEARTBEAT_MS + ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 3);
	end(sim);
}

Test(guard_turn, the_next_voter_stands_if_the_log_of_the_first_is_too_short)
{
	struct raft_sim *sim = begin(3);

	raft_sim_cut(sim, 1, 2, true);
	raft_sim_propose(sim, 1, 'A');
	raft_sim_run(sim, 100);
	raft_sim_crash(sim, 1);
	raft_sim_run(sim, RAFT_SIM_ELECTION_MS + 2 * RAFT_SIM_HEARTBEAT_MS + ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 3);
	end(sim);
}

/* Such a candidate gets its pre-votes from a third voter, whose slow disk delays each real vote. */
Test(guard_turn, the_new_terms_of_a_refused_candidate_do_not_keep_a_voter_from_standing)
{
	struct raft_sim *sim = begin(3);
	const struct raft *voter = &sim->member[3].raft;
	bool has_stood = false;

	sim->sync_ms = 10;
	/* In a term without a leader it has no turn, but a time of libraft. */
	raft_sim_expire(sim, 3, 2 * RAFT_SIM_ELECTION_MS, RAFT_SIM_NEVER_MS);
	raft_sim_crash(sim, 1);
	raft_sim_crash(sim, 2);
	tell_gone(sim, 3, 1);
	for (unsigned i = 0; i < 10 && !has_stood; i++) {
		raft_term term = voter->current_term + 1;

		raft_sim_tell_vote(
			sim, 3, 2, &(struct raft_request_vote){.term = term, .candidate_id = 2});
		cr_assert(voter->current_term == term && voter->voted_for == 0);
		raft_sim_run(sim, RAFT_SIM_ELECTION_MS / 2);
		has_stood = voter->state == RAFT_CANDIDATE;
	}
	cr_assert(has_stood);
	end(sim);
}

Test(guard_turn, voters_that_know_of_the_leaders_end_elect_at_once)
{
	struct raft_sim *sim = begin(3);

	raft_sim_crash(sim, 1);
	tell_gone(sim, 2, 1);
	tell_gone(sim, 3, 1);
	raft_sim_run(sim, RAFT_SIM_HEARTBEAT_MS / 4 + ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 2);
	end(sim);
}

Test(guard_turn, the_end_of_another_member_or_of_an_older_leader_changes_nothing)
{
	struct raft_sim *sim = begin(3);
	raft_term term = sim->member[1].raft.current_term;

	tell_gone(sim, 2, 3);
	tell_gone(sim, 3, 2);
	tell_gone(sim, 1, 2);
	raft_sim_run(sim, 1000);
	cr_assert_eq(sim->member[2].raft.state, RAFT_FOLLOWER);
	cr_assert_eq(sim->member[1].raft.current_term, term);
	end(sim);
}

/* As behind a firewall that refuses connections to a leader that lives. */
Test(guard_turn, a_voter_that_hears_the_leader_is_not_persuaded)
{
	struct raft_sim *sim = begin(3);
	raft_term term = sim->member[1].raft.current_term;

	raft_sim_cut(sim, 1, 2, true);
	tell_gone(sim, 2, 1);
	raft_sim_run(sim, 3000);
	cr_assert_eq(sim->member[2].raft.state, RAFT_CANDIDATE);
	cr_assert_eq(raft_sim_leader(sim), 1);
	cr_assert_eq(sim->member[2].raft.current_term, term);

	raft_sim_heal(sim);
	raft_sim_run(sim, 300);
	cr_assert_eq(sim->member[2].raft.state, RAFT_FOLLOWER);
	cr_assert_eq(sim->member[1].raft.current_term, term);
	end(sim);
}

Test(guard_turn, a_leader_that_is_heard_again_has_not_ended)
{
	struct raft_sim *sim = begin(3);

	raft_sim_cut_off(sim, 1, true);
	tell_gone(sim, 2, 1);
	tell_gone(sim, 3, 1);
	raft_sim_tell_entries(sim, 2, 1,
		&(struct raft_append_entries){.term = sim->member[1].raft.current_term}, NULL, 0);
	raft_sim_tell_entries(sim, 3, 1,
		&(struct raft_append_entries){.term = sim->member[1].raft.current_term}, NULL, 0);
	raft_sim_run(sim, 500);
	cr_assert_eq(sim->member[2].raft.state, RAFT_FOLLOWER);
	cr_assert_eq(sim->member[3].raft.state, RAFT_FOLLOWER);
	end(sim);
}

/* A lease for reads relies on it, and the leader may live. */
Test(guard_turn, a_promise_of_silence_is_kept_although_the_leader_has_ended)
{
	struct raft_sim *sim = begin(3);

	blx__guard_be_silent(sim->member[2].guard, 700);
	blx__guard_be_silent(sim->member[3].guard, 700);
	raft_sim_cut_off(sim, 1, true);
	tell_gone(sim, 2, 1);
	tell_gone(sim, 3, 1);
	raft_sim_run(sim, 700);
	cr_assert_eq(sim->member[2].raft.state, RAFT_FOLLOWER);
	cr_assert_eq(sim->member[3].raft.voted_for, 1);

	raft_sim_run(sim, RAFT_SIM_HEARTBEAT_MS / 4 + ELECTION_MS);
	cr_assert_eq(sim->member[2].raft.state, RAFT_LEADER);
	end(sim);
}

/* All voters wait for that, and must not stand together after it. */
Test(guard_turn, a_voter_stands_as_soon_as_its_log_is_on_disk)
{
	struct raft_sim *sim = begin(3);

	sim->member[2].disk.append_ms = 400;
	sim->member[3].disk.append_ms = 400;
	raft_sim_propose(sim, 1, 'A');
	raft_sim_run(sim, 50);
	raft_sim_crash(sim, 1);
	tell_gone(sim, 2, 1);
	tell_gone(sim, 3, 1);
	raft_sim_run(sim, 300);
	cr_assert_eq(raft_sim_leader(sim), 0);
	raft_sim_run(sim, 100 + ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 2);
	end(sim);
}

/* raft_io that ticks exactly then needs no tick in between. */
Test(guard_turn, the_next_tick_is_when_a_member_stands)
{
	struct raft_sim *sim = begin(3);
	const struct blx__guard *guard = sim->member[2].guard;

	cr_assert_eq(blx__guard_next_tick_ms(guard, 100), 100);
	cr_assert_eq(blx__guard_next_tick_ms(sim->member[1].guard, 100), 100);
	tell_gone(sim, 2, 1);
	cr_assert_eq(blx__guard_next_tick_ms(guard, 100), RAFT_SIM_HEARTBEAT_MS / 4);
	end(sim);
}

static void count_long_start(struct raft_sim_member *member)
{
	blx__guard_count_start(member->guard, 2 * RAFT_SIM_NEVER_MS);
	/* Otherwise the simulation takes this timeout for one of libraft 0.22, and replaces it. */
	member->waits_ms = member->raft.follower_state.randomized_election_timeout;
}

Test(guard_turn, a_long_start_counts_as_waiting_for_a_leader)
{
	struct raft_sim *sim = begin(3);

	raft_sim_crash(sim, 1);
	raft_sim_crash(sim, 2);
	raft_sim_crash(sim, 3);
	raft_sim_start(sim, 2);
	raft_sim_start(sim, 3);
	count_long_start(&sim->member[2]);
	raft_sim_run(sim, RAFT_SIM_HEARTBEAT_MS);
	cr_assert_eq(raft_sim_leader(sim), 0);
	raft_sim_run(sim, RAFT_SIM_HEARTBEAT_MS + ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 2);
	end(sim);
}

Test(guard_turn, a_member_does_not_depose_its_leader_after_a_long_start)
{
	struct raft_sim *sim = begin(3);

	raft_sim_crash(sim, 2);
	raft_sim_cut(sim, 1, 2, true);
	raft_sim_start(sim, 2);
	count_long_start(&sim->member[2]);
	raft_sim_run(sim, 3 * RAFT_SIM_ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 1);
	end(sim);
}

static void restart_all(struct raft_sim *sim)
{
	raft_id id;

	for (id = 1; id <= 3; id++) {
		raft_sim_crash(sim, id);
	}
	for (id = 1; id <= 3; id++) {
		raft_sim_start(sim, id);
	}
}

/* Returns how many members stand early. */
static unsigned tell_restarted(struct raft_sim *sim)
{
	unsigned count = 0;
	raft_id id;

	for (id = 1; id <= 3; id++) {
		count += blx__guard_all_restarted(sim->member[id].guard);
	}
	return count;
}

Test(guard_turn, voters_that_have_all_restarted_elect_at_once)
{
	struct raft_sim *sim = begin(3);
	raft_term term = sim->member[1].raft.current_term;

	restart_all(sim);
	cr_assert_eq(tell_restarted(sim), 3);
	cr_assert_eq(blx__guard_next_tick_ms(sim->member[2].guard, 100), 1);
	raft_sim_run(sim, ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 2);
	raft_sim_run(sim, 3 * RAFT_SIM_ELECTION_MS);
	cr_assert_eq(sim->member[2].raft.current_term, term + 1);
	end(sim);
}

Test(guard_turn, after_a_restart_of_all_a_voter_with_a_short_log_loses_its_turn)
{
	struct raft_sim *sim = begin(3);

	raft_sim_cut(sim, 1, 2, true);
	raft_sim_propose(sim, 1, 'A');
	raft_sim_run(sim, 100);
	restart_all(sim);
	raft_sim_heal(sim);
	cr_assert_eq(tell_restarted(sim), 3);
	raft_sim_run(sim, RAFT_SIM_HEARTBEAT_MS + ELECTION_MS);
	cr_assert_eq(raft_sim_leader(sim), 3);
	end(sim);
}

Test(guard_turn, voters_that_may_have_promised_silence_do_not_stand_early)
{
	struct raft_sim *sim = begin(3);

	sim->vote_guard_ms = 1000;
	restart_all(sim);
	cr_assert_eq(tell_restarted(sim), 0);
	raft_sim_run(sim, 500);
	cr_assert_eq(sim->member[2].raft.state, RAFT_FOLLOWER);
	end(sim);
}
