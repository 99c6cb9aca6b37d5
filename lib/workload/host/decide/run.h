/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides what a host does about the service of a job: it starts the unit at most once for a run,
 * and reports how the unit has ended. Pure.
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

/* Call before each decision. until_ns is the end of the host lease. */
void blx__run_note_lease(struct blx__run_memory *memory, const struct blx__agent_wish *wish,
	uint64_t now_ns, uint64_t until_ns);

/* Call after that. until_ns is from decide/guard_time.h, and both times count suspensions. */
void blx__run_note_guard(struct blx__run_memory *memory, const struct blx__agent_wish *wish,
	uint64_t now_ns, uint64_t until_ns);

/* is_reporting: a report is in flight. False: blx__plan_agent() decides, which then starts nothing.
 */
bool blx__plan_run(const struct blx__agent_view *view, bool is_reporting,
	struct blx__run_memory *memory, struct blx__agent_step *ret_step);

#endif
