/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The faults of a simulated run. The seed decides all of them before the run, so leaving one out
 * changes none of the others.
 */
#ifndef BLX_TESTING_FAULTS_H
#define BLX_TESTING_FAULTS_H

#include "sim/testing/lab.h"

#include <blixard/sim.h>
#include <stdbool.h>
#include <stdint.h>

/* One for each bit of blx_sim_result.skipped. */
#define BLX__FAULTS_MAX     64

#define BLX__SIM_FAULTS_ALL ((uint32_t)BLX_SIM_ACTOR_CUT * 2 - 1)

enum blx__fault_kind {
	BLX__FAULT_KILL,
	BLX__FAULT_POWER,
	BLX__FAULT_CUT,
	BLX__FAULT_PAUSE,
	BLX__FAULT_WRITE_ERROR,
	BLX__FAULT_FULL,
	BLX__FAULT_STALL,
	BLX__FAULT_ACTOR_PAUSE,
	BLX__FAULT_ACTOR_CUT,
	BLX__FAULT_KINDS
};

struct blx__fault {
	enum blx__fault_kind kind;
	uint64_t at_ns;
	uint64_t for_ns;
	unsigned host;
	bool hits_leader; /* instead of host, if there is one */
};

struct blx__faults {
	struct blx__lab *lab; /* borrowed */
	struct blx__fault plan[BLX__FAULTS_MAX];
	unsigned count;
	unsigned next;
	uint64_t skipped;
	uint64_t occurred;                                  /* a bit for each fault of the plan */
	uint64_t until_ns[BLX__FAULT_KINDS][SIM_HOSTS_MAX]; /* 0: the host does not have it */
};

/* Plans the faults from now on. opts has no defaults left. */
void blx__faults_init(struct blx__faults *faults, struct blx__lab *lab, const blx_sim_opts *opts,
	uint64_t skipped);

/* Begins and ends the faults that are due, and restarts members that have stopped. */
void blx__faults_tick(struct blx__faults *faults);

/* Lets no further fault begin. Returns when the last one ends. */
uint64_t blx__faults_close(struct blx__faults *faults);

#endif
