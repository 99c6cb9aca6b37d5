/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The violations that the product is known to have, and the summary of a batch. See liveness.h.
 *
 * The test sim-liveness-expected fails unless each row still happens. So whoever mends a fault of
 * the product must delete its row.
 */
#include "liveness.h"

#include "core/base/assert.h"

#include <inttypes.h>
#include <stdio.h>

/* The host loses its lease again and again, and each renewal restarts the wait for its failover. */
#define FLAPPING                                                                                   \
	(SIM_GRAY_FLAPPING_DISK | SIM_GRAY_LOSSY_LINKS | SIM_GRAY_FLAPPING_LINKS |                 \
		SIM_GRAY_FLAPPING_HOST | SIM_GRAY_FLAPPING_MEMBER)

/* These reach their rows in few runs. */
#define SELDOM_FAILING (SIM_GRAY_FLAPPING_DISK | SIM_GRAY_LOSSY_LINKS | SIM_GRAY_FLAPPING_HOST)

/* A fault of a victim counts only if that victim has had the service. */
static const struct row {
	const char *name;
	unsigned violations; /* bits */
	unsigned kinds;
} rows[] = {
	{"slow-owner", 1 << SIM_DOWNTIME | 1 << SIM_RESTARTS, SIM_GRAY_SLOW_DISK},
	{"flapping-owner", 1 << SIM_DOWNTIME | 1 << SIM_RESTARTS, FLAPPING},
};

#define ROWS (sizeof rows / sizeof rows[0])

_Static_assert(ROWS <= SIM_EXPECTED_MAX, "each row has a counter");

const char *sim_violation_name(enum sim_violation violation)
{
	static const char *const names[SIM_VIOLATIONS] = {"no commit", "slow leader", "elections",
		"falsely current", "falsely healthy", "falsely ready", "downtime", "restarts",
		"dead lease", "lost lock", "lost watch"};

	PRE(violation < SIM_VIOLATIONS);

	return names[violation];
}

int sim_expected_find(enum sim_violation violation, unsigned kinds)
{
	for (size_t i = 0; i < ROWS; i++) {
		if ((rows[i].violations >> violation & 1) != 0 && (rows[i].kinds & kinds) != 0) {
			return (int)i;
		}
	}
	return -1;
}

void sim_expected_aim(struct sim_plan *plan)
{
	struct blx__rng rng;

	blx__rng_init(&rng, plan->seed);
	plan->gray_faults = sim_gray_pick(&rng, rows[plan->seed % ROWS].kinds & ~SELDOM_FAILING);
	plan->victim = SIM_VICTIM_FOLLOWER;
}

const char *sim_expected_missing(const struct sim_liveness_counts *counts)
{
	for (size_t i = 0; i < ROWS; i++) {
		if (counts->expected[i] == 0) {
			return rows[i].name;
		}
	}
	return NULL;
}

/* ---- the summary ---------------------------------------------------------------- */

void sim_liveness_counts_add(
	struct sim_liveness_counts *total, const struct sim_liveness_counts *run)
{
	total->phases += run->phases;
	total->writes += run->writes;
	total->services += run->services;
	total->moves += run->moves;
	total->leases += run->leases;
	total->locks += run->locks;
	for (size_t i = 0; i < SIM_GRAY_KINDS; i++) {
		total->faults[i] += run->faults[i];
	}
	for (size_t i = 0; i < ROWS; i++) {
		total->expected[i] += run->expected[i];
	}
}

void sim_liveness_counts_print(const struct sim_liveness_counts *counts)
{
	printf("%" PRIu64 " liveness phases: %" PRIu64 " writes, %" PRIu64
	       " services that may move, %" PRIu64 " moved, %" PRIu64
	       " leases of dead holders ended, %" PRIu64 " locks kept\ngray faults:",
		counts->phases, counts->writes, counts->services, counts->moves, counts->leases,
		counts->locks);
	for (unsigned i = 0; i < SIM_GRAY_KINDS; i++) {
		printf(" %s %" PRIu64, sim_gray_name(i), counts->faults[i]);
	}
	printf("\nruns with expected failures:");
	for (size_t i = 0; i < ROWS; i++) {
		printf(" %s %" PRIu64, rows[i].name, counts->expected[i]);
	}
	printf("\n");
}
