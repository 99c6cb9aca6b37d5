/* SPDX-License-Identifier: Apache-2.0 */
/* What the watches of a simulated host learn of a PID 1 that hangs. This file replaces manager.c.
 */
#include "manager.h"

#include "core/base/assert.h"
#include "support/test.h"

static struct host {
	struct sim_world world;
	struct sim_env env;
	struct sim_copies copies;
	struct sim_manager manager;
	struct sim_unit unit;
	struct sim_event step;
	bool is_lost; /* as the unit's watch was told last */
} host;

void sim_unit_tell_soon(struct sim_unit *unit)
{
	host.is_lost = sim_jobs_are_known_to_hang(unit->manager);
}

void sim_message_reply(struct sim_message *message, int code)
{
	IMPOSSIBLE("no test makes a call");
}

void sim_message_free(struct sim_message *message)
{
	IMPOSSIBLE("no test makes a call");
}

static void on_nothing(struct sim_event *event)
{
}

static void begin(void)
{
	host = (struct host){.env.world = &host.world,
		.env.host.name = "A",
		.copies.count = 1,
		.manager = {.env = &host.env, .copies = &host.copies, .list = &host.unit},
		.unit.manager = &host.manager};
	sim_world_init(&host.world, 1, NULL);
	sim_event_init(&host.unit.tell, on_nothing, NULL);
	sim_event_init(&host.step, on_nothing, NULL);
	sim_jobs_init(&host.manager, 0);
}

static void end(void)
{
	sim_jobs_lose(&host.manager);
	sim_world_finish(&host.world);
}

/* Stops before the events that are scheduled meanwhile for that same instant. */
static void run_until(uint64_t at_ns)
{
	sim_event_at(&host.world, &host.step, at_ns);
	while (sim_event_pending(&host.step)) {
		cr_assert(sim_world_step(&host.world, UINT64_MAX));
	}
}

Test(hangs, watch_learns_of_a_long_hang_and_of_its_end, .init = begin, .fini = end)
{
	sim_jobs_hang(&host.manager, true, 8 * SIM_S);

	run_until(5 * SIM_S);
	cr_assert_not(host.is_lost);
	run_until(7 * SIM_S);
	cr_assert(host.is_lost);
	run_until(9 * SIM_S);
	cr_assert_not(host.is_lost);
}

Test(hangs, watch_learns_of_the_end_of_two_hangs_without_a_gap, .init = begin, .fini = end)
{
	sim_jobs_hang(&host.manager, true, 8 * SIM_S);
	run_until(8 * SIM_S);
	cr_assert(host.is_lost);

	sim_jobs_hang(&host.manager, false, 9 * SIM_S);

	run_until(9 * SIM_S + 1);
	cr_assert_not(host.is_lost);
}

Test(hangs, reload_does_not_continue_a_hang_that_has_ended, .init = begin, .fini = end)
{
	sim_jobs_hang(&host.manager, true, 3 * SIM_S);
	run_until(5 * SIM_S);
	host.manager.jobs.reload_ns = 2 * SIM_S;

	sim_jobs_write_gate(&host.unit, (struct sim_gate){.exists = true});

	run_until(6 * SIM_S + 1);
	cr_assert_not(host.is_lost);
}
