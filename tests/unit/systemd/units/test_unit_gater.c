/* SPDX-License-Identifier: Apache-2.0 */
/* What a gate needs for each state that systemd may report, with real files and no manager. */
#include "core/base/mem.h"
#include "core/os/uv_env.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/unit_gater.h"

#include <stdio.h>
#include <unistd.h>

#define GUARD "/nonexistent/blixard" /* so it has no blixard-gate beside it */

static char dir[SCRATCH_SIZE];
static char unit_dir[SCRATCH_SIZE + 16];
static char drop_in[SCRATCH_SIZE + 64];
static struct blx__env *env;
static struct blx__units *units;
static struct blx__unit_gater gater;
static blx_error failure;
static blx_unit_status status;
static struct blx__unit_facts facts;

static void on_gater(struct blx__unit_gater *one, const blx_error *error)
{
	(void)one;
	failure = *error;
	blx__uv_env_stop(env);
}

/* As after a restart of the member. */
static void gater_begin(uint32_t stop_timeout_ms)
{
	blx__unit_gater_reset(&gater);
	gater = (struct blx__unit_gater){
		.manager = blx__unit_manager_find((struct blx__unit_bus *)units, ""),
		.unit = "web.service",
		.stop_timeout_ms = stop_timeout_ms,
		.cb = on_gater};
}

static void begin(void)
{
	char address[SCRATCH_SIZE + 32];
	struct blx__units_opts opts = {
		.address = address, .run_dir = dir, .unit_dir = unit_dir, .guard_command = GUARD};

	scratch_make(dir);
	(void)snprintf(address, sizeof address, "direct:unix:path=%s/none", dir);
	(void)snprintf(unit_dir, sizeof unit_dir, "%s/units", dir);
	(void)snprintf(drop_in, sizeof drop_in, "%s/web.service.d/" BLX__DROP_IN, unit_dir);
	cr_assert_eq(blx__uv_env_create(&env, NULL), 0);
	cr_assert_eq(blx__units_create(env, &opts, &units, NULL), 0);
	status = (blx_unit_status){.load = BLX_UNIT_LOADED, .active = BLX_UNIT_INACTIVE};
	gater_begin(700);
}

static void on_closed(void *data)
{
	(void)data;
	blx__uv_env_stop(env);
}

static void end(void)
{
	blx__unit_gater_reset(&gater);
	units->ops->close(units, on_closed, NULL);
	blx__uv_env_run(env);
	blx__units_destroy(units);
	blx__uv_env_destroy(env);
	scratch_remove(dir);
}

static void load_gate(void)
{
	facts.loaded = (struct blx__unit_loaded){.has_drop_in = true,
		.is_bound = true,
		.needs_permit = true,
		.gate_sum = blx__unit_gate_sum(GUARD, dir),
		.stop_us = 700000};
}

/* Steps until the gater is done, waits for a reload, or has failed. */
static enum blx__unit_gater_next settle(void)
{
	enum blx__unit_gater_next next;

	failure.code = 0;
	do {
		next = blx__unit_gater_step(&gater, &status, &facts, &failure);
		if (next == BLX__GATER_WRITES) {
			cr_assert(gater.is_pending);
			blx__uv_env_run(env);
		}
	} while (failure.code == 0 && (next == BLX__GATER_READ || next == BLX__GATER_WRITES));
	return failure.code != 0 ? BLX__GATER_FAILED : next;
}

static ino_t inode(void)
{
	struct stat at;

	return stat(drop_in, &at) == 0 ? at.st_ino : 0;
}

Test(unit_gater, a_gate_is_pending_until_systemd_shows_it, .init = begin, .fini = end)
{
	cr_assert_eq(settle(), BLX__GATER_RELOADS);
	cr_assert(gater.is_pending);
	load_gate();
	cr_assert_eq(settle(), BLX__GATER_DONE);
	cr_assert_not(gater.is_pending);
	cr_assert_not(gater.reload.is_waiting, "another program has reloaded");
}

Test(unit_gater, a_right_gate_costs_no_write_and_no_reload, .init = begin, .fini = end)
{
	ino_t first;

	load_gate();
	cr_assert_eq(settle(), BLX__GATER_DONE);
	first = inode();
	gater_begin(700);
	facts.loaded.needs_reload = true; /* for another file */
	cr_assert_eq(blx__unit_gater_step(&gater, &status, &facts, &failure), BLX__GATER_DONE);
	cr_assert(first != 0 && inode() == first);
	gater_begin(900);
	cr_assert_eq(settle(), BLX__GATER_RELOADS);
	cr_assert_not(gater.is_pending, "only the timeout is old");
}

/* An upgrade restarts blixard-agentd, which rewrites the file, and then the member. */
Test(unit_gater, a_reload_for_another_gate_program_outlasts_the_member, .init = begin, .fini = end)
{
	struct blx__unit_bus *bus = gater.manager->owner;

	load_gate();
	cr_assert_eq(settle(), BLX__GATER_DONE);
	blx__free(bus->gate_command);
	bus->gate_command = blx__strjoin(GUARD, "-gate", "");
	facts.loaded.needs_reload = true;
	for (int restarts = 0; restarts < 2; restarts++) {
		gater_begin(700);
		cr_assert_eq(settle(), BLX__GATER_RELOADS, "after %d restarts", restarts);
		cr_assert_not(gater.is_pending, "the old program is a gate, too");
	}
	facts.loaded.gate_sum = blx__unit_gate_sum(bus->gate_command, dir);
	cr_assert_eq(settle(), BLX__GATER_DONE);
}

Test(unit_gater, restart_is_off_only_while_the_unit_is_a_job, .init = begin, .fini = end)
{
	struct blx__once once = blx__unit_once(gater.manager, gater.unit);

	load_gate();
	facts.restarts_itself = true;
	cr_assert_eq(settle(), BLX__GATER_DONE);
	cr_assert_eq(blx__once_set(once, 1, NULL), 0);
	cr_assert_eq(settle(), BLX__GATER_RELOADS);
	facts.restarts_itself = false;
	cr_assert_eq(settle(), BLX__GATER_DONE);
	blx__once_clear(once);
	facts.loaded.needs_reload = true;
	cr_assert_eq(settle(), BLX__GATER_RELOADS);
}

Test(unit_gater, a_gate_that_is_overridden_stays_pending, .init = begin, .fini = end)
{
	load_gate();
	cr_assert_eq(settle(), BLX__GATER_DONE);
	gater_begin(700);
	facts.loaded.gate_sum = 0;
	cr_assert_eq(settle(), BLX__GATER_DONE, "no reload can help");
	cr_assert(gater.is_pending);
}

Test(unit_gater, a_missing_unit_needs_only_the_file, .init = begin, .fini = end)
{
	status.load = BLX_UNIT_NOT_FOUND;
	cr_assert_eq(symlink("/dev/null", unit_dir), 0);
	cr_assert_eq(settle(), BLX__GATER_FAILED);
	cr_assert(gater.is_pending);
	cr_assert_eq(unlink(unit_dir), 0);
	cr_assert_eq(settle(), BLX__GATER_DONE);
	cr_assert(!gater.is_pending && inode() != 0);
}

Test(unit_gater, a_command_needs_a_file_only_if_its_unit_has_one, .init = begin, .fini = end)
{
	gater.is_command = true;
	status.load = BLX_UNIT_NOT_FOUND;
	cr_assert_eq(settle(), BLX__GATER_DONE);
	cr_assert(!gater.is_pending && inode() == 0);
	status.load = BLX_UNIT_LOADED;
	cr_assert_eq(settle(), BLX__GATER_RELOADS);
	cr_assert(gater.is_pending && inode() != 0);
}

Test(unit_gater, a_removed_file_is_written_before_the_reload, .init = begin, .fini = end)
{
	load_gate();
	cr_assert_eq(settle(), BLX__GATER_DONE);
	cr_assert_eq(unlink(drop_in), 0);
	facts.loaded = (struct blx__unit_loaded){0};
	cr_assert_eq(settle(), BLX__GATER_RELOADS);
	cr_assert(gater.is_pending && inode() != 0);
}

/* Returns the number of reloads for 200 requests at this interval. */
static unsigned reloads_for(uint64_t interval_ms)
{
	unsigned count = 0;
	unsigned level = 0;
	uint64_t first_ms = 0;
	uint64_t at_ms;

	for (at_ms = 0; at_ms < 200 * interval_ms; at_ms += interval_ms) {
		uint64_t next_ms = at_ms + interval_ms;

		if (blx__unit_reload_due_ms(level, first_ms, at_ms) <= next_ms) {
			count++;
			level = blx__unit_reload_level(level, first_ms, at_ms);
			first_ms = next_ms;
		}
	}
	return count + (first_ms < at_ms);
}

Test(unit_gater, a_burst_shares_reloads_and_a_single_request_does_not_wait)
{
	uint64_t interval_ms;

	cr_assert_eq(blx__unit_reload_due_ms(0, 77, 77), 77);
	cr_assert_eq(blx__unit_reload_due_ms(blx__unit_reload_level(6, 0, 0), 0, 0), 2000);
	for (interval_ms = 10; interval_ms <= 1200; interval_ms += 10) {
		cr_assert_leq(reloads_for(interval_ms), 10, "%u ms", (unsigned)interval_ms);
	}
}

Test(unit_gater, files_are_matched_with_their_units)
{
	cr_assert(blx__unit_has_file("vm@a.service", "vm@a.service.d"));
	cr_assert(blx__unit_has_file("vm@a.service", "vm@.service"));
	cr_assert_not(blx__unit_has_file("vm@a.service", "vm@b.service"));
	cr_assert_not(blx__unit_has_file("web.service", "web"));
}
