/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out how the run of a job has ended. The rows about jobs in lifecycle_table.c start the unit
 * at most once for a run, and report that outcome. Pure.
 *
 * The host first claims the run in the record. Only the process that has written the claim starts
 * the unit. Any other process, on this host or on another, only observes it. So a run whose member
 * dies between the claim and the start is lost, and is not repeated.
 */
#ifndef BLX_PLAN_JOB_RUN_H
#define BLX_PLAN_JOB_RUN_H

#include "workload/host/decide/agent.h"

/* What this process knows of the run with one token. Zeroed: nothing. */
struct blx__run_memory {
	int64_t epoch;
	unsigned claims; /* that it has submitted, and that were not refused; 0 after the start */
	bool has_seen_process;
	bool is_stop_sent;       /* this process has asked for a stop since the start */
	bool has_lapsed;         /* the host lease has expired since the start */
	uint64_t lease_until_ns; /* at the last decision */
	bool is_guard_in_doubt;  /* the guard may stop the unit now (decide/guard_time.h) */
	bool may_be_stopped;     /* that has been so at some time since the start */
	uint64_t guard_until_ns; /* at the last decision */
	/* The lease of an earlier process may have expired, and the stop may still be pending. */
	bool is_vouched;        /* this process has claimed the run, or has seen it outlast that */
	bool is_stop_overdue;   /* the guard would have ended the unit by now */
	uint64_t first_held_ns; /* 0: no hold so far */
	/* How the unit has ended. A later stop erases that from the unit's status. */
	int outcome;             /* enum blx__job_state; 0: not known */
	bool may_be_of_shutdown; /* the unit has failed, and a shutdown is not excluded yet */
	int64_t exit_status;
	char detail[BLX__DETAIL_MAX];
};

struct blx__poll;

/* The part of a poll (lifecycle.h) that is about a job. Updates the memory, and returns those
 * conditions about a job that hold. */
uint32_t blx__run_observe(const struct blx__poll *poll, struct blx__run_memory *memory);

/* Returns why this host cannot start the unit, whose status is known; NULL: it can. */
const char *blx__run_obstacle(const struct blx__poll *poll);

#endif
