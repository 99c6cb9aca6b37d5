/* SPDX-License-Identifier: Apache-2.0 */
/* The public functions of a simulator: the search for a run that fails, and its shrinking. */
#include <blixard/sim.h>

#include "core/base/mem.h"
#include "core/base/opts.h"
#include "sim/testing/trial.h"

#include <inttypes.h>
#include <stdlib.h>

#define MEMBERS_DEFAULT     3
#define ACTORS_DEFAULT      2
#define DURATION_DEFAULT_MS 10000
#define FAULT_DEFAULT_MS    2000

struct blx_sim {
	blx_sim_opts opts;
	struct blx__trial trial; /* the last run, or the current one */
	uint32_t runs;
	char *trace; /* owned, by the C library's allocator; NULL: the last run has none */
};

/* ---- creation ---- */

void blx_sim_opts_init(blx_sim_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_sim_opts)BLX_SIM_OPTS_INIT;
	}
}

static uint32_t or_default(uint32_t value, uint32_t fallback)
{
	return value != 0 ? value : fallback;
}

int blx_sim_create(const blx_sim_opts *user_opts, blx_sim **ret_sim, blx_error *error)
{
	BLX__ENTER(error);

	blx_sim_opts opts;
	blx_sim *sim;

	if (BLX__OPTS(&opts, user_opts, BLX_SIM_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.faults, BLX__SIM_FAULTS_ALL, "blx_sim_opts", BLX_OUTCOME_NONE,
			error) != 0) {
		return BLX_EINVAL;
	}
	if (opts.act == NULL || ret_sim == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "create a simulator: act and ret_sim must not be NULL");
	}
	if (opts.members > BLX_TESTCLUSTER_MEMBERS_MAX || opts.actors > BLX_SIM_ACTORS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"create a simulator: it can have at most %d members and %d actors",
			BLX_TESTCLUSTER_MEMBERS_MAX, BLX_SIM_ACTORS_MAX);
	}
	sim = blx__calloc(1, sizeof *sim);
	if (sim == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "create a simulator: out of memory");
	}
	opts.members = or_default(opts.members, MEMBERS_DEFAULT);
	opts.actors = or_default(opts.actors, ACTORS_DEFAULT);
	opts.faults = or_default(opts.faults, BLX__SIM_FAULTS_ALL);
	opts.duration_ms = or_default(opts.duration_ms, DURATION_DEFAULT_MS);
	opts.fault_ms = or_default(opts.fault_ms, FAULT_DEFAULT_MS);
	sim->opts = opts;
	*ret_sim = sim;
	return 0;
}

void blx_sim_free(blx_sim *sim)
{
	if (sim != NULL && sim->trial.cluster == NULL) {
		free(sim->trace);
		blx__free(sim);
	}
}

/* ---- runs ---- */

static int run(blx_sim *sim, uint64_t seed, uint64_t skipped, FILE *story, blx_error *error)
{
	sim->trial = (struct blx__trial){
		.sim = sim, .opts = &sim->opts, .seed = seed, .skipped = skipped, .story = story};
	sim->runs++;
	return blx__trial_run(&sim->trial, error);
}

static int run_traced(blx_sim *sim, uint64_t seed, uint64_t skipped, blx_error *error)
{
	char *trace = NULL;
	size_t len = 0;
	FILE *story = open_memstream(&trace, &len);
	int rv;

	if (story == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "simulate: out of memory");
	}
	rv = run(sim, seed, skipped, story, error);
	if (fclose(story) != 0 && rv == 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "simulate: out of memory");
	}
	sim->trace = trace;
	return rv;
}

/* The smallest run so far that fails. */
struct smallest {
	uint64_t seed;
	uint64_t skipped;
	uint64_t occurred;
	uint64_t hash;
};

static struct smallest smallest_of(const struct blx__trial *trial)
{
	return (struct smallest){.seed = trial->seed,
		.skipped = trial->skipped,
		.occurred = trial->faults.occurred,
		.hash = trial->hash};
}

/* Runs with only these faults, if they are fewer. */
static int try_only(blx_sim *sim, struct smallest *smallest, uint64_t faults, blx_error *error)
{
	int rv;

	if (__builtin_popcountll(faults) >= __builtin_popcountll(smallest->occurred)) {
		return 0;
	}
	rv = run(sim, smallest->seed, ~faults, NULL, error);
	if (rv == 0 && sim->trial.is_failed) {
		*smallest = smallest_of(&sim->trial);
	}
	return rv;
}

/* Tries no fault, then each one alone, then all but one, until no fault can be left out. */
static int shrink(blx_sim *sim, struct smallest *smallest, blx_error *error)
{
	int rv = try_only(sim, smallest, 0, error);
	uint64_t before;

	for (uint64_t bit = 1; rv == 0 && bit != 0; bit <<= 1) {
		if ((smallest->occurred & bit) != 0) {
			rv = try_only(sim, smallest, bit, error);
		}
	}
	do {
		before = smallest->occurred;
		for (uint64_t bit = 1; rv == 0 && bit != 0; bit <<= 1) {
			rv = try_only(sim, smallest, smallest->occurred & ~bit, error);
		}
	} while (rv == 0 && smallest->occurred != before);
	return rv;
}

static int verdict(const blx_sim *sim, blx_error *error)
{
	const struct blx__trial *trial = &sim->trial;

	return trial->is_failed ? blx__error_set(error, BLX_EFAILED,
					  "seed %" PRIu64 ", skipped 0x%" PRIx64 ": %s",
					  trial->seed, trial->skipped, trial->failure)
				: 0;
}

/* The last run has failed. */
static int explain(blx_sim *sim, blx_error *error)
{
	struct smallest smallest = smallest_of(&sim->trial);
	blx_error first = BLX_ERROR_INIT;
	int rv;

	(void)blx__error_set(&first, BLX_EFAILED, "%s", sim->trial.failure);
	rv = shrink(sim, &smallest, error);
	if (rv == 0) {
		rv = run_traced(sim, smallest.seed, smallest.skipped, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (!sim->trial.is_failed || sim->trial.hash != smallest.hash) {
		sim->trial.is_failed = true;
		(void)snprintf(sim->trial.failure, sizeof sim->trial.failure,
			"the run does not repeat; reset all state in setup, and use only the "
			"simulator's time and random numbers. It failed with: %s",
			first.message);
	}
	return verdict(sim, error);
}

static int begin(blx_sim *sim, blx_error *error)
{
	if (sim == NULL) {
		return blx__error_set(error, BLX_EINVAL, "simulate: sim must not be NULL");
	}
	if (sim->trial.cluster != NULL) {
		return blx__error_set(error, BLX_EINVAL, "simulate: not allowed during a run");
	}
	free(sim->trace);
	sim->trace = NULL;
	sim->runs = 0;
	return 0;
}

int blx_sim_search(blx_sim *sim, uint64_t first_seed, uint32_t count, blx_error *error)
{
	BLX__ENTER(error);

	int rv = count > 0 ? begin(sim, error)
			   : blx__error_set(error, BLX_EINVAL, "simulate: count must not be 0");

	for (uint32_t i = 0; rv == 0 && i < count; i++) {
		rv = run(sim, first_seed + i, 0, NULL, error);
		if (rv == 0 && sim->trial.is_failed) {
			rv = explain(sim, error);
		}
	}
	return rv;
}

int blx_sim_replay(blx_sim *sim, uint64_t seed, uint64_t skipped, blx_error *error)
{
	BLX__ENTER(error);

	int rv = begin(sim, error);

	if (rv == 0) {
		rv = run_traced(sim, seed, skipped, error);
	}
	return rv != 0 ? rv : verdict(sim, error);
}

void blx_sim_result_init(blx_sim_result *result)
{
	if (result != NULL) {
		*result = (blx_sim_result)BLX_SIM_RESULT_INIT;
	}
}

int blx_sim_result_get(const blx_sim *sim, blx_sim_result *ret_result, blx_error *error)
{
	BLX__ENTER(error);

	blx_sim_result result = BLX_SIM_RESULT_INIT;

	if (sim == NULL || ret_result == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "simulate: sim and ret_result must not be NULL");
	}
	if (BLX__OUT_CHECK(ret_result, BLX_SIM_RESULT_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	result.seed = sim->trial.seed;
	result.skipped = sim->trial.skipped;
	if (sim->trial.cluster == NULL) {
		result.hash = sim->trial.hash;
		result.faults = (uint32_t)__builtin_popcountll(sim->trial.faults.occurred);
		result.runs = sim->runs;
		result.failure = sim->trial.is_failed ? sim->trial.failure : NULL;
		result.trace = sim->trace;
	}
	BLX__OUT(ret_result, &result);
	return 0;
}

/* ---- in a run ---- */

/* Returns the world of the run. NULL: the calling thread is not part of one. */
static struct sim_world *world_of(blx_sim *sim)
{
	return sim != NULL && sim->trial.cluster != NULL &&
			       blx__cluster_check_thread(sim->trial.cluster, NULL) == 0
		       ? &sim->trial.cluster->lab.world
		       : NULL;
}

/* Returns the name of the calling actor; NULL: it is none. */
static const char *caller(void)
{
	const struct sim_env *host = blx__scheduler_host();

	return host != NULL ? host->host.name : NULL;
}

int blx_sim_add_driver(blx_sim *sim, uint32_t member, const blx_driver_opts *opts, blx_error *error)
{
	BLX__ENTER(error);

	return world_of(sim) != NULL
		       ? blx_testcluster_add_driver(sim->trial.cluster, member, opts, error)
		       : blx__error_set(error, BLX_EINVAL, "add a driver: call this in setup");
}

void blx_sim_fail(blx_sim *sim, const char *text)
{
	struct sim_world *world = world_of(sim);

	if (world != NULL) {
		sim_fail(world, "%s%s%s", caller() != NULL ? caller() : "",
			caller() != NULL ? ": " : "", text != NULL ? text : "failed");
	}
}

void blx_sim_note(blx_sim *sim, const char *text)
{
	struct sim_world *world = world_of(sim);

	if (world == NULL || text == NULL) {
		return;
	}
	for (const char *at = text; *at != '\0'; at++) {
		sim_world_mix(world, (unsigned char)*at, 0);
	}
	sim_tell(world, caller(), "%s", text);
}

void blx_sim_sleep(blx_sim *sim, uint32_t ms)
{
	if (world_of(sim) != NULL) {
		(void)blx__pause(ms, NULL); /* a canceled actor learns it from its next call */
	}
}

uint64_t blx_sim_now_ms(blx_sim *sim)
{
	return world_of(sim) != NULL ? world_of(sim)->now_ns / SIM_MS : 0;
}

uint64_t blx_sim_random(blx_sim *sim, uint64_t bound)
{
	if (world_of(sim) == NULL) {
		return 0;
	}
	return bound != 0 ? blx__rng_below(&sim->trial.rng, bound) : blx__rng_u64(&sim->trial.rng);
}

int blx_sim_continues(blx_sim *sim)
{
	return world_of(sim) != NULL && blx__trial_continues(&sim->trial);
}
