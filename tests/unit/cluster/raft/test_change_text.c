/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/raft/change_text.h"
#include "cluster/raft/conf.h"
#include "raft_sim.h"
#include "raft_sim_cure.h"

#include <stdlib.h>
#include <string.h>

/* raft_assign() of libraft 0.22 loses the entry that it has encoded if it then runs out of memory.
 */
#if defined(RAFT_VERSION_NUMBER) && defined(__SANITIZE_ADDRESS__)
#include <sanitizer/lsan_interface.h>
#define MAY_LEAK(ptr) __lsan_ignore_object(ptr)
#else
#define MAY_LEAK(ptr) (void)(ptr)
#endif

static struct raft_change change;
static int changed; /* the status that the callback got; 1: none yet */

static void on_changed(struct raft_change *req, int status)
{
	cr_assert_eq(req, &change);
	cr_assert_eq(changed, 1, "it fires once");
	changed = status;
}

static int change_text(struct raft_sim *sim, raft_id leader, raft_id id, const char *text)
{
	int rv;

	changed = 1;
	rv = blx__change_text(&sim->member[leader].raft, &change, id, text, on_changed);
	blx__guard_poll(sim->member[leader].guard);
	return rv;
}

static const char *text_of(const struct raft_sim *sim, raft_id at, raft_id id)
{
	return blx__conf_find(&sim->member[at].raft.configuration, id)->address;
}

static struct raft_sim *lead(unsigned voters, unsigned standbys)
{
	struct raft_sim *sim = raft_sim_create(0, 0);

	raft_sim_found(sim, voters, standbys);
	raft_sim_elect(sim, 1);
	return sim;
}

static void end(struct raft_sim *sim)
{
	cr_assert_not(raft_sim_violated(sim), "%s", sim->violation);
	raft_sim_destroy(sim);
}

Test(change_text, every_member_learns_the_text_of_any_member)
{
	struct raft_sim *sim = lead(3, 1);
	raft_id id;

	for (id = 1; id <= 4; id++) {
		unsigned at;

		cr_assert_eq(change_text(sim, 1, id, "other"), 0);
		raft_sim_run(sim, 300);
		cr_assert_eq(changed, 0);
		for (at = 1; at <= 4; at++) {
			cr_assert_str_eq(text_of(sim, at, id), "other");
		}
		cr_assert_eq(change_text(sim, 1, id, sim->member[id].address), 0, "and back");
		raft_sim_run(sim, 300);
		cr_assert_eq(changed, 0);
	}
	cr_assert_eq(blx__conf_voters(&sim->member[1].raft.configuration), 3);
	end(sim);
}

Test(change_text, a_sole_voter_changes_its_own)
{
	struct raft_sim *sim = lead(1, 0);

	cr_assert_eq(change_text(sim, 1, 1, "other"), 0);
	raft_sim_run(sim, 300);
	cr_assert_eq(changed, 0);
	raft_sim_crash(sim, 1);
	cr_assert_eq(raft_sim_start(sim, 1), 0);
	cr_assert_str_eq(text_of(sim, 1, 1), "other");
	end(sim);
}

/* The call pretends for a moment that the leader has stored its whole log. */
Test(change_text, it_commits_nothing_that_the_leader_has_not_stored)
{
	struct raft_sim *sim = lead(2, 0);
	raft_index before = sim->member[1].raft.commit_index;

	sim->member[1].disk.append_ms = 500;
	cr_assert_eq(raft_sim_propose(sim, 1, 'A'), 0);
	cr_assert_eq(change_text(sim, 1, 1, "other"), 0);
	raft_sim_run(sim, 400);
	cr_assert_eq(sim->member[1].raft.commit_index, before);
	raft_sim_run(sim, 1000);
	cr_assert(raft_sim_is_acked(sim, 'A'));
	cr_assert_eq(changed, 0);
	end(sim);
}

/* Members 2 and 3 never get the entry. Member 1 returns to them with it in its log. */
static void lose(bool restarts)
{
	struct raft_sim *sim = lead(3, 0);

	raft_sim_cut_off(sim, 1, true);
	cr_assert_eq(change_text(sim, 1, 2, "other"), 0);
	raft_sim_run(sim, 50);
	if (restarts) {
		raft_sim_crash(sim, 1);
		cr_assert_eq(raft_sim_start(sim, 1), 0);
	}
	cr_assert_str_eq(text_of(sim, 1, 2), "other");
	raft_sim_expire(sim, 3, 1000, RAFT_SIM_NEVER_MS);
	raft_sim_expire(sim, 2, 1300, 1000);
	cr_assert(raft_sim_run_until_leader(sim, 2, 8000));
	raft_sim_run(sim, 300);
	sim->member[1].election_ms = RAFT_SIM_NEVER_MS;
	raft_sim_heal(sim);
	raft_sim_run(sim, 2000);
	cr_assert_str_eq(text_of(sim, 1, 2), "2");
	if (!restarts) {
		cr_assert_eq(changed, RAFT_LEADERSHIPLOST);
	}
	end(sim);
}

Test(change_text, one_that_is_lost_with_its_leader_is_undone)
{
	lose(false);
}

Test(change_text, one_that_is_lost_is_undone_after_a_restart)
{
	lose(true);
}

Test(change_text, only_a_leader_that_is_not_changing_may)
{
	struct raft_sim *sim = lead(3, 0);

	cr_assert_eq(change_text(sim, 2, 3, "other"), RAFT_NOTLEADER);
	cr_assert_eq(changed, 1);
	cr_assert_str_eq(text_of(sim, 2, 3), "3");
	end(sim);
}

/* ---- without memory ------------------------------------------------------ */

static unsigned allocations_left;

static void *scarce(void *data, size_t size)
{
	void *ptr;

	(void)data;
	if (allocations_left == 0) {
		return NULL;
	}
	allocations_left--;
	ptr = calloc(1, size);
	MAY_LEAK(ptr);
	return ptr;
}

static void *scarce_calloc(void *data, size_t count, size_t size)
{
	void *ptr = scarce(data, count * size);

	return ptr != NULL ? memset(ptr, 0, count * size) : NULL;
}

static void *scarce_realloc(void *data, void *ptr, size_t size)
{
	(void)data;
	return allocations_left > 0 && allocations_left-- > 0 ? realloc(ptr, size) : NULL;
}

static void release(void *data, void *ptr)
{
	(void)data;
	free(ptr);
}

/* libraft allocates the text, the entry, and the list and the request to write it. */
#define ALLOCATIONS 4

Test(change_text, without_memory_nothing_changes)
{
	static struct raft_heap heap = {.malloc = scarce,
		.free = release,
		.calloc = scarce_calloc,
		.realloc = scarce_realloc};
	struct raft_sim *sim = lead(3, 0);
	raft_index last = raft_last_index(&sim->member[1].raft);
	unsigned i;

	raft_heap_set(&heap);
	for (i = 0; i < ALLOCATIONS; i++) {
		allocations_left = i;
		cr_assert_eq(change_text(sim, 1, 2, "other"), RAFT_NOMEM);
		cr_assert_str_eq(text_of(sim, 1, 2), "2");
		cr_assert_eq(raft_last_index(&sim->member[1].raft), last);
		cr_assert(blx__guard_may_change(sim->member[1].guard));
	}
	raft_heap_set_default();
	cr_assert_eq(change_text(sim, 1, 2, "other"), 0);
	raft_sim_run(sim, 300);
	cr_assert_eq(changed, 0);
	cr_assert_str_eq(text_of(sim, 3, 2), "other");
	end(sim);
}
