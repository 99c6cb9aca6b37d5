/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/testing/trial.h"

#include "core/base/assert.h"
#include "core/os/thread.h"

#include <string.h>

/* Faults begin and end at these steps. */
#define TICK_NS (10 * SIM_MS)

/* The longest pause between two calls of an actor. */
#define REST_NS (20 * SIM_MS)

/* Without faults, the actors finish and the cluster recovers within this time. */
#define GRACE_MS 60000

static struct sim_world *world_of(const struct blx__trial *trial)
{
	return &trial->cluster->lab.world;
}

bool blx__trial_continues(const struct blx__trial *trial)
{
	return !trial->is_over && !world_of(trial)->failed;
}

static void tick(struct blx__trial *trial)
{
	blx__scheduler_sleep(TICK_NS);
	blx__faults_tick(&trial->faults);
}

/* ---- actors ---- */

static void *actor_run(void *data)
{
	struct blx__actor *actor = data;
	struct blx__trial *trial = actor->trial;

	blx__scheduler_move(&trial->cluster->lab.clients[actor->number]);
	blx__cancel_use(&actor->cancel);
	while (blx__trial_continues(trial)) {
		trial->opts->act(trial->sim, actor->number, actor->client, trial->opts->data);
		blx__scheduler_sleep(sim_between(&trial->rng, SIM_MS, REST_NS));
	}
	blx__cancel_use(NULL);
	actor->is_done = true;
	return NULL;
}

/* The actors begin at different members. */
static int actors_open(struct blx__trial *trial, blx_error *error)
{
	int rv = 0;

	for (unsigned i = 0; rv == 0 && i < trial->opts->actors; i++) {
		struct blx__cluster_dial dial = {.host = i + 1, .first = i};
		struct blx__actor *actor = &trial->actors[i];

		*actor = (struct blx__actor){.trial = trial, .number = i + 1};
		(void)snprintf(actor->name, sizeof actor->name, "actor %u", i + 1);
		trial->cluster->lab.clients[i + 1].host.name = actor->name;
		rv = blx__cluster_open(trial->cluster, &dial, NULL, &actor->client, error);
	}
	return rv;
}

static int actors_start(struct blx__trial *trial, blx_error *error)
{
	for (; trial->started < trial->opts->actors; trial->started++) {
		struct blx__actor *actor = &trial->actors[trial->started];
		int rv;

		blx__cancel_init(&actor->cancel);
		rv = blx__thread_start(&actor->thread, "blixard-actor", actor_run, actor);
		if (rv != 0) {
			blx__cancel_finish(&actor->cancel);
			return blx__error_set(
				error, BLX_EBUSY, "simulate: start a thread: %s", strerror(rv));
		}
	}
	return 0;
}

static void actors_join(struct blx__trial *trial)
{
	struct sim_world *world = world_of(trial);
	uint64_t until_ns = world->now_ns + GRACE_MS * SIM_MS;

	for (unsigned i = 0; i < trial->started; i++) {
		struct blx__actor *actor = &trial->actors[i];

		while (!actor->is_done && world->now_ns < until_ns) {
			tick(trial);
		}
		if (!actor->is_done) {
			sim_fail(world, "%s has not returned %d s after the last fault",
				actor->name, GRACE_MS / 1000);
			blx__cancel_request(&actor->cancel, BLX__CANCEL_ALWAYS);
		}
		(void)pthread_join(actor->thread, NULL);
		blx__cancel_finish(&actor->cancel);
	}
}

/* ---- the run ---- */

static void run_faults(struct blx__trial *trial)
{
	struct sim_world *world = world_of(trial);
	uint64_t until_ns = world->now_ns + trial->opts->duration_ms * SIM_MS;

	while (blx__trial_continues(trial) && world->now_ns < until_ns) {
		tick(trial);
	}
	until_ns = blx__faults_close(&trial->faults);
	trial->is_over = true;
	while (world->now_ns < until_ns) {
		tick(trial);
	}
	sim_tell(world, NULL, "all faults have ended");
}

/* Members that were down have started by then. */
static void await_recovery(struct blx__trial *trial, blx_client *client)
{
	blx_error why = BLX_ERROR_INIT;
	uint64_t until_ns = blx__faults_close(&trial->faults);

	while (world_of(trial)->now_ns < until_ns) {
		tick(trial);
	}
	if (blx_ready_wait(client, GRACE_MS, &why) != 0) {
		sim_fail(world_of(trial), "the cluster does not recover from the faults: %s",
			why.message);
	}
}

static int play(struct blx__trial *trial, blx_error *error)
{
	const blx_sim_opts *opts = trial->opts;
	struct blx__cluster_dial dial = {.host = 0};
	blx_client *client = NULL;
	int rv = blx__cluster_open(trial->cluster, &dial, NULL, &client, error);

	if (rv == 0) {
		rv = actors_open(trial, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (opts->setup != NULL) {
		opts->setup(trial->sim, client, opts->data);
	}
	blx__faults_init(&trial->faults, &trial->cluster->lab, opts, trial->skipped);
	rv = actors_start(trial, error);
	trial->is_over = rv != 0;
	run_faults(trial);
	actors_join(trial);
	await_recovery(trial, client);
	if (opts->check != NULL) {
		opts->check(trial->sim, client, opts->data);
	}
	return rv;
}

int blx__trial_run(struct blx__trial *trial, blx_error *error)
{
	blx_testcluster_opts opts = BLX_TESTCLUSTER_OPTS_INIT;
	struct sim_world *world;
	int rv;

	PRE(trial->cluster == NULL);

	opts.members = trial->opts->members;
	opts.flags = BLX_TESTCLUSTER_VIRTUAL_TIME;
	opts.seed = trial->seed;
	rv = blx__cluster_create(&opts, trial->story, &trial->cluster, error);
	if (rv != 0) {
		return rv;
	}
	world = world_of(trial);
	sim_world_rng(world, "actors", 0, &trial->rng);
	rv = play(trial, error);
	trial->hash = world->hash;
	trial->is_failed = world->failed;
	memcpy(trial->failure, world->failure, sizeof trial->failure);
	world->story = NULL; /* the end of the cluster is no part of the run */
	blx__cluster_destroy(trial->cluster);
	trial->cluster = NULL;
	return rv;
}
