/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One run of a plan: faults and load, then load without faults, then quiet;
 * at the end everything is held against the histories, and all is taken down.
 */
#ifndef SIM_RUN_H
#define SIM_RUN_H

#include "availability.h"
#include "datasets.h"
#include "groups.h"
#include "liveness.h"
#include "plan.h"
#include "regions.h"
#include "scenarios.h"
#include "upkeep.h"
#include "vms.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/* Plain, so that it can come through a pipe. */
struct sim_outcome {
	uint64_t seed;
	bool failed;
	char failure[1024];
	uint64_t hash;
	uint64_t steps;
	uint64_t virtual_ns;
	uint64_t oks;
	uint64_t conflicts;
	uint64_t unknowns;
	uint64_t retries;
	uint64_t too_hard;
	uint64_t terms;
	uint64_t applied;
	uint64_t messages;
	uint64_t disk_writes;
	uint64_t disk_peak; /* on a small disk */
	uint64_t sectors_lost;
	uint64_t names_lost;
	uint64_t snapshots;
	uint64_t installs;
	uint64_t changes;
	uint64_t grown;  /* one voter became two */
	uint64_t shrunk; /* two became one */
	uint64_t upgrades;
	uint64_t downgrades;
	uint64_t events; /* that watchers were told */
	uint64_t compacted;
	uint64_t leases_kept;
	uint64_t leases_ended;
	uint64_t reserved; /* with other writes of those who reserve */
	uint64_t reserved_lost;
	uint64_t bound_writes; /* of clients that access rules bind */
	uint64_t bound_refusals;
	uint64_t thefts; /* of identities */
	uint64_t operated;
	uint64_t started; /* units */
	uint64_t guarded; /* stopped by the guard */
	uint64_t killed;  /* by the guard */
	uint64_t reloads;
	uint64_t gated;
	uint64_t hung;
	uint64_t crashed;
	struct sim_vm_counters vms;
	struct sim_liveness_counts liveness;
	uint64_t groups[SIM_GROUP_COUNTERS];
	uint64_t regions[SIM_REGION_COUNTERS];
	uint64_t upkeep[SIM_UPKEEP_COUNTERS];
	uint64_t availability[SIM_AVAILABILITY_COUNTERS];
	uint64_t data[SIM_DATA_COUNTERS];
	uint64_t scenarios[SIM_SCENARIO_COUNTERS];
	uint64_t faults[SIM_FAULTS];
	uint64_t drills[SIM_FAULTS];
};

/* story may be NULL. */
void sim_run(const struct sim_plan *plan, FILE *story, struct sim_outcome *ret_outcome);

#endif
