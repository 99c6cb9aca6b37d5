/* SPDX-License-Identifier: Apache-2.0 */
#include "tally.h"

#include "support/test.h"

#include <string.h>

struct fixture {
	struct sim_world world;
	struct sim_tally tally;
	uint64_t sums[SIM_TALLY_SUMS];
};

static void fixture_init(struct fixture *f)
{
	memset(f, 0, sizeof *f);
	sim_world_init(&f->world, 1, NULL);
	f->tally.sums = f->sums;
}

static void fixture_finish(struct fixture *f)
{
	sim_tally_finish(&f->tally);
	sim_world_finish(&f->world);
}

/* Books that many seconds of recovery to the excuse, and of the other rules as judged. */
static void pass(struct fixture *f, unsigned seconds, enum sim_excuse excuse, bool has_fault)
{
	for (unsigned i = 0; i < seconds; i++) {
		f->world.now_ns += SIM_S;
		sim_tally_book_all(&f->tally, "web", SIM_JUDGED);
		sim_tally_book(&f->tally, "web", SIM_RULE_RECOVERY, excuse);
		sim_tally_judge_bounds(&f->tally, &f->world, has_fault ? f->world.now_ns : 0, 0);
		sim_tally_close(&f->tally, f->world.now_ns);
	}
}

Test(tally, an_interval_goes_to_its_first_excuse_and_a_removed_service_has_none)
{
	struct fixture f;
	const uint64_t *recovery = &f.sums[(size_t)SIM_RULE_RECOVERY * SIM_EXCUSES];

	fixture_init(&f);
	pass(&f, 2, SIM_JUDGED, false);
	sim_tally_book(&f.tally, "web", SIM_RULE_RECOVERY, SIM_EXCUSE_COMMAND);
	pass(&f, 4, SIM_EXCUSE_STAY, false);
	sim_tally_set_exists(&f.tally, "web", false);
	pass(&f, 5, SIM_EXCUSE_STAY, false);
	cr_assert_eq(recovery[SIM_JUDGED], 2000);
	cr_assert_eq(recovery[SIM_EXCUSE_COMMAND], 1000);
	cr_assert_eq(recovery[SIM_EXCUSE_STAY], 3000);
	cr_assert_eq(f.tally.whole_ms, 6000);
	fixture_finish(&f);
}

Test(tally, an_excuse_may_outlast_the_faults_only_by_its_bound)
{
	unsigned bound_s = sim_excuse_row(SIM_EXCUSE_NO_QUORUM)->plus_s;
	struct fixture f;

	fixture_init(&f);
	pass(&f, 2 * bound_s, SIM_EXCUSE_NO_QUORUM, true);
	pass(&f, bound_s, SIM_EXCUSE_NO_QUORUM, false);
	pass(&f, 1, SIM_JUDGED, false);
	pass(&f, bound_s, SIM_EXCUSE_NO_QUORUM, false);
	pass(&f, 1, SIM_EXCUSE_SLOT_MOVES, false); /* another excuse does not restart it */
	cr_assert(!f.world.failed);
	pass(&f, 1, SIM_EXCUSE_NO_QUORUM, false);
	cr_assert(f.world.failed);
	cr_assert(strstr(f.world.failure, "no-quorum") != NULL);
	fixture_finish(&f);
}
