/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include <blixard/blixard.h>
#include <blixard/sim.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static blx_error error = BLX_ERROR_INIT;
static blx_sim_result result = BLX_SIM_RESULT_INIT;
static blx_sim_opts opts = BLX_SIM_OPTS_INIT;
static blx_sim *sim;

static int search(blx_sim_act_fn act, uint32_t count)
{
	int rv;

	opts.act = act;
	cr_assert_eq(blx_sim_create(&opts, &sim, &error), 0, "%s", error.message);
	rv = blx_sim_search(sim, 1, count, &error);
	cr_assert_eq(blx_sim_result_get(sim, &result, NULL), 0);
	return rv;
}

static void end(void)
{
	blx_sim_free(sim);
}

/* ---- writes under all faults ---- */

static uint64_t acknowledged;
static uint64_t unknown;

static void reset(blx_sim *run, blx_client *client, void *data)
{
	acknowledged = 0;
	unknown = 0;
	if (blx_put(client, "/a", "", 0, NULL, NULL, NULL) != 0) {
		blx_sim_fail(run, "the first write fails");
	}
}

static void write_once(blx_sim *run, uint32_t actor, blx_client *client, void *data)
{
	blx_error why = BLX_ERROR_INIT;

	acknowledged += blx_put(client, "/a", "v", 1, NULL, NULL, &why) == 0;
	unknown += why.outcome == BLX_OUTCOME_UNKNOWN;
	blx_sim_sleep(run, (uint32_t)blx_sim_random(run, 100));
}

static void count_writes(blx_sim *run, blx_client *client, void *data)
{
	blx_value *value = NULL;
	int rv = blx_get_consistent(client, "/a", NULL, &value, NULL, NULL);
	uint64_t applied = rv == 0 ? blx_value_version(value) - 1 : 0;

	if (rv != 0 || applied < acknowledged || applied > acknowledged + unknown) {
		blx_sim_fail(run, "a write was lost, or applied twice");
	}
	blx_value_free(value);
}

/* BLX_ROUNDS sets the number of seeds. */
Test(sim, no_fault_loses_or_repeats_a_write, .fini = end)
{
	const char *text = getenv("BLX_ROUNDS");
	uint32_t count = text != NULL ? (uint32_t)strtoul(text, NULL, 10) : 5;
	int rv;

	opts.actors = 3;
	opts.duration_ms = 4000;
	opts.fault_ms = 500;
	opts.setup = reset;
	opts.check = count_writes;
	rv = search(write_once, count);

	cr_assert_eq(rv, 0, "%s\n%s", error.message, rv != 0 ? result.trace : "");
	cr_assert_eq(result.runs, count);
	cr_assert(result.faults > 0 && result.failure == NULL && result.trace == NULL);
}

/* ---- failures ---- */

static void notice_pause(blx_sim *run, uint32_t actor, blx_client *client, void *data)
{
	uint64_t began_ms = blx_sim_now_ms(run);

	blx_sim_sleep(run, 200);
	if (blx_sim_now_ms(run) > began_ms + 1000) {
		blx_sim_note(run, "overslept");
		blx_sim_fail(run, "too late");
	}
}

Test(sim, a_failure_is_shrunk_to_its_cause_and_replayed, .fini = end)
{
	blx_sim_result again;
	char *trace;

	cr_assert_eq(search(notice_pause, 20), BLX_EFAILED);
	cr_assert_eq(result.faults, 1);
	cr_assert(result.skipped != 0);
	cr_assert(strstr(result.failure, "too late") != NULL);
	cr_assert(strstr(result.trace, "is paused for") != NULL);
	cr_assert(strstr(result.trace, "overslept") != NULL);
	trace = strdup(result.trace);

	blx_sim_result_init(&again);
	cr_assert_eq(blx_sim_replay(sim, result.seed, result.skipped, &error), BLX_EFAILED);
	cr_assert_eq(blx_sim_result_get(sim, &again, &error), 0);
	cr_assert_eq(again.hash, result.hash);
	cr_assert_str_eq(again.trace, trace);
	cr_assert_eq(blx_sim_replay(sim, result.seed, UINT64_MAX, &error), 0);
	free(trace);
}

Test(sim, only_the_chosen_faults_occur, .fini = end)
{
	opts.faults = BLX_SIM_KILL | BLX_SIM_ACTOR_CUT;
	cr_assert_eq(search(notice_pause, 4), 0);
}

static void wait_for_ever(blx_sim *run, uint32_t actor, blx_client *client, void *data)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;

	if (blx_watch_open(client, "/never", NULL, &watch, NULL) == 0) {
		(void)blx_watch_next(watch, BLX_FOREVER, &event, NULL);
	}
	blx_watch_free(watch);
}

Test(sim, an_actor_that_hangs_fails_the_run, .fini = end)
{
	opts.members = 1;
	opts.duration_ms = 100;
	cr_assert_eq(search(wait_for_ever, 1), BLX_EFAILED);
	cr_assert(strstr(result.failure, "actor 1 has not returned") != NULL);
}

static void fail_once(blx_sim *run, uint32_t actor, blx_client *client, void *data)
{
	static bool has_failed;

	if (!has_failed) {
		blx_sim_fail(run, "only once");
	}
	has_failed = true;
}

Test(sim, a_run_that_does_not_repeat_is_reported, .fini = end)
{
	opts.duration_ms = 100;
	cr_assert_eq(search(fail_once, 1), BLX_EFAILED);
	cr_assert(strstr(result.failure, "does not repeat") != NULL);
	cr_assert(strstr(result.failure, "only once") != NULL);
}

/* ---- what actors may do ---- */

static blx_cache *cache;

static void open_cache(blx_sim *run, blx_client *client, void *data)
{
	if (blx_cache_open(client, "/a", NULL, &cache, NULL) != 0) {
		blx_sim_fail(run, "no cache");
	}
	if (blx_sim_search(run, 1, 1, NULL) != BLX_EINVAL) {
		blx_sim_fail(run, "a search in a run");
	}
}

static void read_cache(blx_sim *run, uint32_t actor, blx_client *client, void *data)
{
	while (blx_sim_continues(run)) {
		blx_value *value = NULL;

		(void)blx_cache_get(cache, "/a", &value, NULL);
		blx_value_free(value);
		blx_sim_sleep(run, 10 - blx_sim_now_ms(run) % 10);
	}
}

static void free_cache(blx_sim *run, blx_client *client, void *data)
{
	blx_cache_free(cache);
}

Test(sim, actors_may_share_an_object_and_have_their_own_loops, .fini = end)
{
	opts.actors = BLX_SIM_ACTORS_MAX;
	opts.duration_ms = 500;
	opts.setup = open_cache;
	opts.check = free_cache;
	cr_assert_eq(search(read_cache, 1), 0, "%s", error.message);
}

Test(sim, wrong_arguments_are_refused, .fini = end)
{
	blx_sim_opts_init(&opts);
	cr_assert_eq(blx_sim_create(&opts, &sim, &error), BLX_EINVAL);
	opts.act = fail_once;
	opts.actors = BLX_SIM_ACTORS_MAX + 1;
	cr_assert_eq(blx_sim_create(&opts, &sim, &error), BLX_EINVAL);
	opts.actors = 1;
	opts.faults = 1024;
	cr_assert_eq(blx_sim_create(&opts, &sim, &error), BLX_EINVAL);
	opts.faults = 0;
	cr_assert_eq(search(fail_once, 0), BLX_EINVAL);
	cr_assert_eq(blx_sim_continues(sim), 0);
}
