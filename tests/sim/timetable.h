/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With --calendar, the operators define jobs instead of services, run and stop them, and drain
 * nodes. The processes of their units end by themselves.
 *
 * No job may run twice at once, and no attempt of a run may start twice (invariants.h judges the
 * due times and the retries). No due time of the old cluster runs again after a restore. A run may
 * count as succeeded only if its process has. When the faults are over, each job must succeed.
 */
#ifndef SIM_TIMETABLE_H
#define SIM_TIMETABLE_H

#include "calls.h"
#include "cluster.h"
#include "store/watch/history.h"

struct sim_timetable {
	struct sim_cluster *cluster; /* borrowed */
	/* Of each job, as last seen. */
	int job_state[SIM_UNITS];
	int64_t scheduled_run[SIM_UNITS]; /* the last one while the job had a calendar */
	int64_t claimed_due[SIM_UNITS];   /* the latest due time whose run a host has claimed */
	int64_t restored_run[SIM_UNITS];  /* the last run in the backup; -1: it was not restored */
};

/* Call when the cluster exists. */
void sim_timetable_begin(struct sim_timetable *timetable, struct sim_cluster *cluster);

/* These return false if there is nothing to change. The second one is for the end of a run. */
bool sim_timetable_choose(
	struct blx__rng *rng, const struct sim_member *member, struct sim_call *call);
bool sim_timetable_conclude(const struct sim_timetable *timetable, const struct sim_member *member,
	struct sim_call *call);

/* Some member was the first to apply this. */
void sim_timetable_see(struct sim_timetable *timetable, const struct blx__change *change);

/* Returns whether the end is reached. If not, says why. */
bool sim_timetable_done(const struct sim_timetable *timetable, const struct sim_member *leader,
	char *ret_why, size_t size);

#endif
