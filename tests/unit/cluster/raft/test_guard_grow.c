/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From one voter to two, to three, and back to one, with writes all the while.
 * The history is told once for each of its steps: at that step some members
 * crash, with or without what they have on the wire. It must go on to its end.
 */
#include "support/test.h"

#include "cluster/raft/conf.h"
#include "cluster/raft/guard_member.h"
#include "core/base/assert.h"
#include "raft_sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define MEMBERS 3
#define END_MS  90000

/* Voters wanted, one after the other, as bits 1 << id. */
static const unsigned goals[] = {0x2, 0x6, 0xe, 0x6, 0x2, 0xa, 0x2};

#define GOALS (sizeof goals / sizeof goals[0])

struct attack {
	unsigned step;    /* at which it happens; 0: never */
	unsigned victims; /* bits 1 << id */
	bool mute;        /* what they sent is lost, too */
	bool slow_first;  /* the first member's disk is slow, else those of the others */
	bool pre_vote;
};

struct story {
	struct raft_sim *sim;
	const struct attack *attack;
	struct raft_change change;
	bool changing;
	struct raft_transfer transfer;
	size_t goal;
	uint64_t value;   /* the last one proposed */
	uint64_t next_ms; /* of the next write */
	unsigned steps;
	uint64_t up_ms; /* when the victims come back; 0: none is down */
};

/* ---- the operator ---------------------------------------------------------- */

static void on_changed(struct raft_change *req, int status)
{
	struct story *story = req->data;

	(void)status;
	story->changing = false;
}

static int change_one(struct story *story, struct raft *raft, const struct blx__guard *guard,
	const struct raft_server *server)
{
	bool wanted = (goals[story->goal] >> server->id & 1) != 0;

	if (server->role == RAFT_SPARE) {
		return raft_assign(raft, &story->change, server->id, RAFT_STANDBY, on_changed);
	}
	if (wanted == (server->role == RAFT_VOTER)) {
		return -1;
	}
	if (wanted) {
		return blx__member_may_promote(guard, server->id, NULL) == 0
			       ? raft_assign(
					 raft, &story->change, server->id, RAFT_VOTER, on_changed)
			       : -1;
	}
	if (server->id == raft->id) {
		if (raft->transfer == NULL) {
			(void)raft_transfer(raft, &story->transfer, 0, NULL);
		}
		return -1;
	}
	return blx__member_may_demote(guard, server->id, NULL) == 0
		       ? raft_assign(raft, &story->change, server->id, RAFT_STANDBY, on_changed)
		       : -1;
}

static int add_one(struct story *story, struct raft *raft, const struct blx__guard *guard)
{
	raft_id id;

	for (id = 1; id <= MEMBERS; id++) {
		if ((goals[story->goal] >> id & 1) != 0 &&
			blx__conf_find(&raft->configuration, id) == NULL &&
			blx__member_may_add(guard, story->sim->member[id].address, NULL) == 0) {
			return raft_add(raft, &story->change, id, story->sim->member[id].address,
				on_changed);
		}
	}
	return -1;
}

static bool reached(const struct story *story, const struct raft *raft)
{
	unsigned voters = 0;
	unsigned i;

	for (i = 0; i < raft->configuration.n; i++) {
		voters |= (unsigned)(raft->configuration.servers[i].role == RAFT_VOTER)
			  << raft->configuration.servers[i].id;
	}
	return voters == goals[story->goal] && raft->configuration_uncommitted_index == 0;
}

static void pursue(struct story *story)
{
	raft_id leader = raft_sim_leader(story->sim);
	struct raft *raft = &story->sim->member[leader].raft;
	const struct blx__guard *guard = story->sim->member[leader].guard;
	unsigned i;
	int rv;

	if (leader == 0 || story->changing || !blx__guard_may_change(guard)) {
		return;
	}
	if (reached(story, raft) && story->goal + 1 < GOALS) {
		story->goal++;
	}
	story->change.data = story;
	rv = add_one(story, raft, guard);
	for (i = 0; rv != 0 && i < raft->configuration.n; i++) {
		rv = change_one(story, raft, guard, &raft->configuration.servers[i]);
	}
	story->changing = rv == 0;
	blx__guard_poll(story->sim->member[leader].guard);
}

/* Each member that takes itself for the leader gets some. */
static void write_some(struct story *story)
{
	struct raft_sim *sim = story->sim;
	raft_id id;

	if (sim->now_ms < story->next_ms) {
		return;
	}
	story->next_ms = sim->now_ms + 40;
	for (id = 1; id <= MEMBERS; id++) {
		if (sim->member[id].running && sim->member[id].raft.state == RAFT_LEADER) {
			(void)raft_sim_propose(sim, id, ++story->value);
		}
	}
}

/* ---- the attack ------------------------------------------------------------ */

static void strike(struct story *story)
{
	struct raft_sim *sim = story->sim;
	raft_id id;

	for (id = 1; id <= MEMBERS; id++) {
		if ((story->attack->victims >> id & 1) != 0) {
			raft_sim_crash(sim, id);
			raft_sim_cut_off(sim, id, story->attack->mute);
		}
	}
	story->up_ms = sim->now_ms + (story->attack->step % 2 == 0 ? 50 : 4000);
}

static void come_back(struct story *story)
{
	raft_id id;

	story->up_ms = 0;
	raft_sim_heal(story->sim);
	for (id = 1; id <= MEMBERS; id++) {
		if (!story->sim->member[id].running) {
			INVARIANT(raft_sim_start(story->sim, id) == 0);
		}
	}
}

static bool is_over(const struct story *story)
{
	const struct raft_sim *sim = story->sim;
	raft_id leader = raft_sim_leader(sim);
	raft_id id;

	if (leader == 0 || story->up_ms != 0 || story->goal + 1 < GOALS ||
		!reached(story, &sim->member[leader].raft)) {
		return false;
	}
	for (id = 1; id <= MEMBERS; id++) {
		if (sim->member[id].raft.current_term != sim->member[leader].raft.current_term) {
			return false;
		}
	}
	return true;
}

static void begin(struct story *story, struct raft_sim *sim)
{
	raft_id id;

	sim->pre_vote = story->attack->pre_vote;
	raft_sim_prepare(sim, 1, 0);
	while (sim->members < MEMBERS) {
		(void)raft_sim_join(sim);
	}
	for (id = 1; id <= MEMBERS; id++) {
		sim->member[id].election_ms = 1000 + 350 * (unsigned)id;
		sim->member[id].disk.append_ms = (id == 1) == story->attack->slow_first ? 23 : 2;
		INVARIANT(raft_sim_start(sim, id) == 0);
	}
}

enum outcome { WELL, STUCK, VIOLATED };

/* *ret_steps: how many it took. */
static enum outcome tell(const struct attack *attack, uint64_t without, unsigned *ret_steps)
{
	struct story story = {.sim = raft_sim_create(0, without), .attack = attack};
	enum outcome outcome;

	begin(&story, story.sim);
	while (!is_over(&story) && story.sim->now_ms < END_MS && !raft_sim_violated(story.sim)) {
		write_some(&story);
		pursue(&story);
		if (!raft_sim_step(story.sim, story.sim->now_ms + 10)) {
			raft_sim_run(story.sim, 10); /* nobody runs */
		} else if (++story.steps == attack->step) {
			strike(&story);
		}
		if (story.up_ms != 0 && story.sim->now_ms >= story.up_ms) {
			come_back(&story);
		}
	}
	outcome = raft_sim_violated(story.sim) ? VIOLATED : is_over(&story) ? WELL : STUCK;
	if (outcome != WELL) {
		fprintf(stderr, "step %u, victims %#x%s%s%s: goal %zu at %llu ms: %s\n",
			attack->step, attack->victims, attack->mute ? ", mute" : "",
			attack->slow_first ? ", slow first" : "",
			attack->pre_vote ? ", pre-votes" : "", story.goal,
			(unsigned long long)story.sim->now_ms, story.sim->violation);
	}
	*ret_steps = story.steps;
	raft_sim_destroy(story.sim);
	return outcome;
}

/* The first attack that it does not outlive; each stride-th step is tried. */
static enum outcome tell_all(uint64_t without, unsigned stride)
{
	static const unsigned victims[] = {0x2, 0x4, 0x8, 0x6, 0xe};
	enum outcome outcome = WELL;
	unsigned kind;

	for (kind = 0; outcome == WELL && kind < 8; kind++) {
		struct attack attack = {.mute = (kind & 1) != 0,
			.slow_first = (kind & 2) != 0,
			.pre_vote = (kind & 4) != 0};
		unsigned steps;
		unsigned last;
		unsigned i;
		unsigned k;

		outcome = tell(&attack, without, &last);
		for (i = 1 + kind % stride; outcome == WELL && i <= last; i += stride) {
			for (k = 0; outcome == WELL && k < 5; k++) {
				attack.step = i;
				attack.victims = victims[k];
				outcome = tell(&attack, without, &steps);
			}
		}
	}
	return outcome;
}

static enum outcome tell_apart(uint64_t without)
{
	int status;
	pid_t pid = fork();

	cr_assert_geq(pid, 0);
	if (pid == 0) {
		_exit((int)tell_all(without, 3));
	}
	cr_assert_eq(waitpid(pid, &status, 0), pid);
	return WIFEXITED(status) ? (enum outcome)WEXITSTATUS(status) : VIOLATED;
}

Test(guard_grow, one_voter_grows_to_three_and_back_whoever_crashes_at_whatever_step, .timeout = 600)
{
	cr_assert_eq(tell_all(0, 1), WELL);
}

Test(guard_grow, it_would_not_without_the_votes_of_those_who_do_not_know_that_they_have_one)
{
	cr_assert_eq(tell_apart(BLX__CURE_NON_VOTER), STUCK);
}

Test(guard_grow, it_would_not_if_the_demoted_heard_of_it_first)
{
	cr_assert_eq(tell_apart(BLX__CURE_UNVOTE), STUCK);
}

Test(guard_grow, it_would_not_if_one_voter_led_twice_in_a_term)
{
	cr_assert_eq(tell_apart(BLX__CURE_SOLE_VOTER), VIOLATED);
}
