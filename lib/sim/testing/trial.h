/* SPDX-License-Identifier: Apache-2.0 */
/* One run of a simulator: its cluster, its actors and its faults. */
#ifndef BLX_TESTING_TRIAL_H
#define BLX_TESTING_TRIAL_H

#include "core/os/cancel.h"
#include "sim/testing/cluster.h"
#include "sim/testing/faults.h"

#include <blixard/sim.h>

struct blx__actor {
	struct blx__trial *trial; /* borrowed */
	uint32_t number;
	char name[24];
	blx_client *client; /* owned by the cluster */
	struct blx__cancel cancel;
	pthread_t thread;
	bool is_done;
};

struct blx__trial {
	/* Set by the caller; borrowed. */
	blx_sim *sim; /* only passed on */
	const blx_sim_opts *opts;
	uint64_t seed;
	uint64_t skipped;
	FILE *story; /* may be NULL */

	blx_testcluster *cluster; /* owned; NULL: it does not run */
	struct blx__rng rng;      /* for the actors */
	struct blx__faults faults;
	struct blx__actor actors[BLX_SIM_ACTORS_MAX];
	unsigned started;
	bool is_over;

	/* The outcome. */
	uint64_t hash;
	bool is_failed;
	char failure[sizeof(((struct sim_world *)NULL)->failure)];
};

/* Returns 0 if the run took place, whether it has failed or not. */
int blx__trial_run(struct blx__trial *trial, blx_error *error);

/* Returns whether the actors continue. Call during the run. */
bool blx__trial_continues(const struct blx__trial *trial);

#endif
