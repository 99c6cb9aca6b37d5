/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What happens to a site with data beyond its faults. A run has at most one scenario, which follows
 * from its seed:
 *
 *	disaster.c    the cluster is lost, and restored from a backup
 *	cloner.c      a host is cloned, or its disk goes back
 *	replacer.c    hosts are lost or removed, and others join under their names
 *	overlaps.c    an operator gives a second command while the first is in flight
 *
 * A batch counts how often each has really happened, in any run with --site.
 */
#ifndef SIM_SCENARIOS_H
#define SIM_SCENARIOS_H

#include "cluster.h"

/* The verbs of overlaps.h. */
#define SIM_OVERLAP_VERBS 10

enum sim_scenario_counter {
	SIM_RESTORES,
	SIM_RESTORES_BUSY,      /* from a backup that was taken while a service wrote its data */
	SIM_RESTORES_LATE,      /* a host joined only after the old leases had ended */
	SIM_RESTORES_CONFIRMED, /* the operator has ended the wait for these */
	SIM_RESTORES_NAMED,     /* starts on a copy that the operator has called current */
	SIM_CLONES_BESIDE,
	SIM_CLONES_INSTEAD,
	SIM_CLONES_UNDONE, /* the original has returned */
	SIM_DISKS_BACK,
	SIM_CLONES_STALE, /* clones and disks whose local data lacks writes */
	SIM_NAMES_REUSED,
	SIM_NAMES_LOST, /* after the loss of a disk */
	SIM_NAMES_IN_PLACE,
	SIM_NAMES_EMPTY, /* the predecessor had the current data, and the successor has none */
	SIM_NAMES_OLD,   /* it has a copy */
	SIM_OVERLAPS,
	SIM_OVERLAPS_DATA,
	/* Faults of the product that the judges have let pass: excuses.h. */
	SIM_PASSED_UNKNOWN_COPY,
	SIM_PASSED_UNKNOWN_DATA,
	SIM_PASSED_CLONE,
	/* From here on, overlaps on a service with data, by their first and their second verb. */
	SIM_OVERLAP_PAIRS,
	SIM_SCENARIO_COUNTERS = SIM_OVERLAP_PAIRS + SIM_OVERLAP_VERBS * SIM_OVERLAP_VERBS
};

/* "restore" and so on. */
bool sim_scenario_parse(const char *text, enum sim_scenario *ret_scenario);
const char *sim_scenario_name(enum sim_scenario scenario);

/* Returns the scenario of an ordinary seed. */
enum sim_scenario sim_scenario_of(uint64_t seed);

/* Makes a run of a site one with that scenario. */
void sim_plan_scenario(struct sim_plan *plan, enum sim_scenario scenario);

/* Returns the longest host lease that the run uses, and that its leaders assume. */
unsigned sim_scenario_lease_max_s(const struct sim_plan *plan);

/* Returns whether the member's cluster is restored, and starts no such service yet. */
bool sim_awaits_old_cluster(const struct sim_member *member, bool is_shared);

/* Lets time pass. */
void sim_scenario_pass(struct sim_world *world, uint64_t ns);

void sim_scenarios_print(const uint64_t counts[SIM_SCENARIO_COUNTERS]);

/* Returns a part of the scenario that the counts lack, or of any if that is SIM_SCENARIO_NONE.
 * NULL: they have all. */
const char *sim_scenarios_missing(
	const uint64_t counts[SIM_SCENARIO_COUNTERS], enum sim_scenario scenario);

#endif
