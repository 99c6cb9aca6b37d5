/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "raft_sim.h"
#include "raft_sim_cure.h"
#include "raft_sim_talk.h"

#include <stdlib.h>
#include <string.h>

static const struct raft_sim_command three[] = {{2, 'A'}, {2, 'B'}, {2, 'C'}};

/* The answer to entries that it has already cannot be sent. */
static enum raft_sim_outcome answer_refused(struct raft_sim *sim)
{
	struct raft_append_entries args = {.term = 2, .prev_log_index = 1, .prev_log_term = 1};

	raft_sim_prepare(sim, 3, 0);
	raft_sim_start(sim, 1);
	raft_sim_tell_entries(sim, 1, 2, &args, three, 3);
	raft_sim_run(sim, 50);
	sim->member[1].fail_sends = 1;
	raft_sim_tell_entries(sim, 1, 2, &args, three, 3);
	raft_sim_run(sim, 50);
	return sim->member[1].raft.state == RAFT_FOLLOWER && sim->member[1].fail_sends == 0
		       ? RAFT_SIM_OK
		       : RAFT_SIM_STUCK;
}

Test(guard_send, an_answer_that_cannot_be_sent_does_no_harm)
{
	raft_sim_check_cure(answer_refused, BLX__CURE_SEND, 0, RAFT_SIM_CRASHED);
}

static unsigned refusals;

static void count_refusals(struct raft_sim_member *member, const struct raft_message *message)
{
	(void)member;
	refusals += message->type == RAFT_IO_APPEND_ENTRIES_RESULT &&
		    message->append_entries_result.rejected != 0;
}

/* An entry for member 2 is held back, as on a long link whose queue is full. */
static enum raft_sim_outcome entry_held(struct raft_sim *sim)
{
	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	sim->on_send = count_refusals;
	refusals = 0;
	sim->member[1].fail_sends = 1;
	raft_sim_propose(sim, 1, 100);
	raft_sim_run(sim, 1000);
	return refusals == 0 && sim->member[2].raft.last_applied == sim->member[1].raft.last_applied
		       ? RAFT_SIM_OK
		       : RAFT_SIM_STUCK;
}

Test(guard_send, an_entry_that_was_not_sent_leaves_no_gap)
{
	raft_sim_check_cure(entry_held, BLX__CURE_UNSENT, 0, RAFT_SIM_STUCK);
}

static struct raft_transfer transfer;

/* Its owner has other uses for the memory now. */
static void on_transferred(struct raft_transfer *req)
{
	memset(req, 0xa5, sizeof *req);
}

/* The TimeoutNow leaves late, long after the transfer was given up. */
static enum raft_sim_outcome transfer_outlived(struct raft_sim *sim)
{
	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	sim->member[1].sent_ms = 3000;
	raft_sim_cut(sim, 1, 2, true);
	if (raft_transfer(&sim->member[1].raft, &transfer, 2, on_transferred) != 0) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_run(sim, 10000);
	return transfer.id == UINT64_C(0xa5a5a5a5a5a5a5a5) ? RAFT_SIM_OK : RAFT_SIM_STUCK;
}

Test(guard_send, a_transfer_may_be_freed_when_it_was_called_back)
{
	raft_sim_check_cure(transfer_outlived, BLX__CURE_TRANSFER, 0, RAFT_SIM_CRASHED);
}

/* A leader sends parts of what it loaded to two members that lack different ones. Before
 * they have left, a snapshot takes the place of all of it. */
static enum raft_sim_outcome sent_and_compacted(struct raft_sim *sim)
{
	unsigned i;

	raft_sim_found(sim, 3, 0);
	raft_sim_elect(sim, 1);
	for (i = 0; i < 7; i++) {
		if (i == 0) {
			raft_sim_cut(sim, 1, 2, true);
		} else if (i == 3) {
			raft_sim_cut(sim, 1, 3, true);
		}
		raft_sim_propose(sim, 1, 100 + i);
		raft_sim_run(sim, 20);
	}
	raft_sim_crash(sim, 1);
	sim->member[1].threshold = 5;
	sim->member[1].trailing = 1;
	sim->member[1].election_ms = 1300;
	sim->member[1].sent_ms = 2000;
	raft_sim_heal(sim);
	raft_sim_start(sim, 1);
	raft_sim_expire(sim, 3, 1000, RAFT_SIM_NEVER_MS);
	if (!raft_sim_run_until_leader(sim, 1, 8000)) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_run(sim, 1000);
	if (sim->member[1].disk.snapshot.index == 0 ||
		blx__inner_term_of(&sim->member[1].raft, 9) != 0) {
		return RAFT_SIM_STUCK; /* nothing was compacted */
	}
	raft_sim_run(sim, 5000);
	return sim->member[2].raft.last_applied == 10 && sim->member[3].raft.last_applied == 10
		       ? RAFT_SIM_OK
		       : RAFT_SIM_STUCK;
}

/* A heap that keeps what is freed, and ends the process when something is freed again. */
static void *freed[100000];
static size_t freed_count;

static void free_once(void *data, void *ptr)
{
	size_t i;

	(void)data;
	for (i = 0; ptr != NULL && i < freed_count; i++) {
		if (freed[i] == ptr) {
			abort();
		}
	}
	cr_assert_lt(freed_count, sizeof freed / sizeof freed[0]);
	freed[freed_count++] = ptr;
}

static void *plain_malloc(void *data, size_t size)
{
	(void)data;
	return malloc(size);
}

static void *plain_calloc(void *data, size_t count, size_t size)
{
	(void)data;
	return calloc(count, size);
}

static void *plain_realloc(void *data, void *ptr, size_t size)
{
	(void)data;
	return realloc(ptr, size);
}

Test(guard_load, what_was_loaded_may_be_compacted_while_it_is_sent)
{
	static struct raft_heap heap = {.malloc = plain_malloc,
		.free = free_once,
		.calloc = plain_calloc,
		.realloc = plain_realloc};

	raft_heap_set(&heap);
	raft_sim_check_cure(sent_and_compacted, BLX__CURE_BATCH, 0, RAFT_SIM_CRASHED);
	raft_heap_set_default();
	while (freed_count > 0) {
		free(freed[--freed_count]);
	}
}

/* ---- snapshots that are offered ------------------------------------------ */

static unsigned offers;

static void count_offers(struct raft_sim_member *member, const struct raft_message *message)
{
	(void)member;
	offers += message->type == RAFT_IO_INSTALL_SNAPSHOT;
}

/* Member 3 lacks more than the log of the leader has. */
static void fall_behind(struct raft_sim *sim)
{
	unsigned i;

	raft_sim_prepare(sim, 3, 0);
	for (i = 1; i <= 3; i++) {
		sim->member[i].threshold = 10;
		sim->member[i].trailing = 2;
		raft_sim_start(sim, i);
	}
	raft_sim_elect(sim, 1);
	raft_sim_cut_off(sim, 3, true);
	for (i = 1; i <= 25; i++) {
		raft_sim_propose(sim, 1, i);
		raft_sim_run(sim, 5);
	}
}

static enum raft_sim_outcome offer_outstanding(struct raft_sim *sim)
{
	fall_behind(sim);
	raft_sim_run(sim, 2 * RAFT_SIM_ELECTION_MS); /* until the leader takes it for gone */
	sim->on_send = count_offers;
	sim->member[3].fetches = true;
	offers = 0;
	raft_sim_heal(sim);
	raft_sim_run(sim, 2500);
	return offers == 1 ? RAFT_SIM_OK : RAFT_SIM_STUCK;
}

Test(guard_send, a_snapshot_is_offered_once_until_its_timeout)
{
	raft_sim_check_cure(offer_outstanding, BLX__CURE_OFFER, 0, RAFT_SIM_STUCK);
}

Test(guard_send, a_snapshot_that_cannot_be_read_is_offered_later)
{
	struct raft_sim *sim = raft_sim_create(0, 0);

	fall_behind(sim);
	sim->member[1].disk.fail_gets = 1;
	raft_sim_heal(sim);
	raft_sim_run(sim, 10000);
	cr_assert_eq(sim->member[1].disk.fail_gets, 0);
	cr_assert_eq(sim->member[3].raft.last_applied, sim->member[1].raft.last_applied);
	cr_assert_not(raft_sim_violated(sim));
	raft_sim_destroy(sim);
}

static void compare_terms(struct raft_sim_member *member, const struct raft_message *message)
{
	const struct raft_install_snapshot *args = &message->install_snapshot;
	const struct raft_sim_snapshot *snapshot = &member->disk.snapshot;

	if (message->type == RAFT_IO_INSTALL_SNAPSHOT) {
		offers++;
		if (args->last_index != snapshot->index || args->last_term != snapshot->term) {
			raft_sim_violate(member->sim,
				"%llu of term %llu is offered as %llu of %llu", snapshot->index,
				snapshot->term, args->last_index, args->last_term);
		}
	}
}

/* The leader takes a new snapshot while it reads that of an older term. */
static enum raft_sim_outcome offer_replaced(struct raft_sim *sim)
{
	raft_index old;
	unsigned i;

	fall_behind(sim);
	raft_sim_crash(sim, 1);
	raft_sim_expire(sim, 2, 1000, RAFT_SIM_NEVER_MS);
	raft_sim_run(sim, 2000); /* member 2 forgets its leader */
	raft_sim_heal(sim);
	sim->member[1].election_ms = 1300;
	sim->member[1].disk.get_ms = 200;
	raft_sim_start(sim, 1);
	if (!raft_sim_run_until_leader(sim, 1, 8000)) {
		return RAFT_SIM_STUCK;
	}
	old = sim->member[1].disk.snapshot.index;
	sim->on_send = compare_terms;
	offers = 0;
	raft_sim_run(sim, 50);
	for (i = 1; i <= 12; i++) {
		raft_sim_propose(sim, 1, 100 + i);
		raft_sim_run(sim, 5);
	}
	raft_sim_run(sim, 1000);
	return offers > 0 && sim->member[1].disk.snapshot.index > old ? RAFT_SIM_OK
								      : RAFT_SIM_STUCK;
}

Test(guard_send, a_snapshot_is_offered_with_its_own_term)
{
	raft_sim_check_cure(offer_replaced, BLX__CURE_OFFER_TERM, 0, RAFT_SIM_VIOLATED);
}

/* ---- members that are away ----------------------------------------------- */

static void see_snapshot(struct raft_sim_member *member, const struct raft_message *message)
{
	if (message->type == RAFT_IO_INSTALL_SNAPSHOT) {
		raft_sim_violate(
			member->sim, "a snapshot for %llu, which lacks little", message->server_id);
	}
}

/* A leader crashes, and comes back as a follower of another, whose log goes far enough
 * back. */
static enum raft_sim_outcome leader_comes_back(struct raft_sim *sim)
{
	unsigned i;

	raft_sim_prepare(sim, 3, 0);
	for (i = 1; i <= 3; i++) {
		sim->member[i].threshold = 20;
		sim->member[i].trailing = 20;
		raft_sim_start(sim, i);
	}
	sim->on_send = see_snapshot;
	raft_sim_elect(sim, 1);
	for (i = 1; i <= 60; i++) {
		raft_sim_propose(sim, 1, i);
		raft_sim_run(sim, 5);
	}
	raft_sim_run(sim, 300);
	raft_sim_crash(sim, 1);
	raft_sim_expire(sim, 3, 1000, RAFT_SIM_NEVER_MS);
	raft_sim_expire(sim, 2, 1300, 1000);
	if (!raft_sim_run_until_leader(sim, 2, 8000)) {
		return RAFT_SIM_STUCK;
	}
	raft_sim_propose(sim, 2, 100);
	raft_sim_run(sim, 1000);
	sim->member[1].election_ms = RAFT_SIM_NEVER_MS;
	raft_sim_start(sim, 1);
	raft_sim_run(sim, 1000);
	return sim->member[1].raft.last_applied == sim->member[2].raft.last_applied
		       ? RAFT_SIM_OK
		       : RAFT_SIM_STUCK;
}

Test(guard_send, who_was_away_at_an_election_gets_what_it_lacks)
{
	raft_sim_check_cure(leader_comes_back, BLX__CURE_AWAY, 0, RAFT_SIM_VIOLATED);
}

static unsigned nameless;

static void see_nameless(struct raft_sim_member *member, const struct raft_message *message)
{
	(void)member;
	nameless += message->server_id == 0;
}

/* It waits for a write, its timer runs out and another takes over, who is not known yet.
 */
Test(guard_send, nothing_is_sent_to_nobody)
{
	struct raft_append_entries args = {.term = 2, .prev_log_index = 1, .prev_log_term = 1};
	struct raft_request_vote vote = {
		.term = 3, .last_log_index = 9, .last_log_term = 2, .disrupt_leader = true};
	struct raft_sim *sim = raft_sim_create(0, 0);

	raft_sim_prepare(sim, 3, 0);
	raft_sim_start(sim, 1);
	sim->on_send = see_nameless;
	sim->member[1].disk.append_ms = 100;
	raft_sim_tell_entries(sim, 1, 2, &args, three, 3);
	sim->member[1].raft.follower_state.current_leader.id = 0; /* as after a step down */
	raft_sim_tell_vote(sim, 1, 3, &vote);
	raft_sim_run(sim, 500);
	cr_assert_eq(nameless, 0);
	cr_assert_eq(sim->member[1].raft.last_stored, 4);
	raft_sim_destroy(sim);
}
