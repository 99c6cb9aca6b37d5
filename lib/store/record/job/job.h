/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record of a job, at /:jobs/<name>: when it is due, and its runs. What it runs is the service
 * of the same name, an exclusive one whose job_state is not None. That service is stopped between
 * two runs, so two runs are apart as two owners of any service are. The record exists from cluster
 * version 4 on. Pure.
 *
 * record/rule/invariants.c says what holds for the runs.
 */
#ifndef BLX_RECORD_JOB_H
#define BLX_RECORD_JOB_H

#include "store/kv/txn.h"
#include "store/record/job/calendar.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#define BLX__JOBS_DIR        ":jobs"
#define BLX__JOB_HISTORY     10 /* ended runs that a job keeps by default */
#define BLX__JOB_HISTORY_MAX 50
#define BLX__JOB_QUEUE_MAX   16 /* queued runs, which differ in their arguments */
#define BLX__JOB_RETRIES_MAX 100
#define BLX__RUN_ARGS_SIZE   1024

enum blx__run_state {
	BLX__RUN_QUEUED = 0,
	BLX__RUN_STARTING = 1, /* its service is to run, and no host has claimed it */
	BLX__RUN_RUNNING = 2,
	BLX__RUN_SUCCEEDED = 3, /* it has ended from here on */
	BLX__RUN_FAILED = 4,
	BLX__RUN_TIMED_OUT = 5,
	BLX__RUN_STOPPED = 6,
	BLX__RUN_REPLACED = 7,
	BLX__RUN_LOST = 8
};

enum blx__run_cause { BLX__RUN_BY_CALENDAR, BLX__RUN_BY_OPERATOR, BLX__RUN_BY_DEFINITION };

struct blx__run {
	int64_t number; /* from 1 */
	int state;      /* enum blx__run_state */
	int ending;     /* the state that it gets once its service has stopped; 0: it may go on */
	int cause;      /* enum blx__run_cause */
	int64_t due_at;
	int64_t started_at; /* when it became Starting */
	int64_t ended_at;
	char node[BLX_NAME_SIZE];
	int64_t token;
	int64_t exit_status; /* 0: it has succeeded, or has none */
	char detail[BLX__DETAIL_MAX];
	size_t args_count;
	char args[BLX__RUN_ARGS_SIZE]; /* packed as in table/words.h; see job/args.h */
	int64_t retried;               /* attempts before the current one */
	int64_t retries_left;          /* attempts that may follow it */
	int64_t retry_at;    /* when the current one is due; 0: its service was told to run */
	bool has_just_ended; /* in the change that is being made; it is not stored */
};

/* It is no field of the run, because clients of release 0.4 refuse a run with an unknown field. */
struct blx__run_digest {
	int64_t run;    /* number of an ended run */
	int64_t digest; /* blx__run_definition() */
};

#define BLX__JOB_RUNS_MAX (BLX__JOB_HISTORY_MAX + 1 + BLX__JOB_QUEUE_MAX)

enum blx__job_overlap { BLX__OVERLAP_SKIP, BLX__OVERLAP_QUEUE, BLX__OVERLAP_REPLACE };
enum blx__job_missed { BLX__MISSED_RUN, BLX__MISSED_SKIP };

struct blx__job {
	char calendar[BLX__CALENDAR_SIZE]; /* empty: none */
	char zone_rule[BLX_NAME_SIZE];     /* of the calendar's time zone; job/time_zone.h */
	int64_t timeout;                   /* ms; 0: none */
	int overlap;
	int missed;
	int64_t history; /* 0: BLX__JOB_HISTORY */
	int64_t retries; /* further attempts of a run that fails or is lost */
	int suspended;

	/* Each due time up to here has become a run, or was skipped. It never decreases. */
	int64_t handled_until;
	int is_scheduled; /* 0: the leader has yet to set handled_until to its own time */
	int64_t last_run; /* number */
	int64_t succeeded_at;
	int64_t skipped; /* due times */
	int64_t skipped_at;
	size_t runs_count;
	struct blx__run runs[BLX__JOB_RUNS_MAX]; /* oldest first */
	size_t run_digests_count;
	struct blx__run_digest run_digests[BLX__JOB_RUNS_MAX];
	char *extra;
};

extern const struct blx__record blx__job_record;
extern const struct blx__record blx__run_record;
extern const char *const blx__run_states[];

/* Returns the digest of the definition with which the ended run has run; 0: not known. */
int64_t blx__job_digest_of(const struct blx__job *job, const struct blx__run *run);

/* Sets it, and forgets the digests of the runs that have left the history. */
void blx__job_set_digest(struct blx__job *job, const struct blx__run *run, int64_t digest);

/* Returns whether the cluster version allows jobs. */
bool blx__jobs_are_allowed(const struct blx__tree *tree);

/* Returns whether the key is /:jobs or below it. */
bool blx__job_key_is(const uint8_t *key, size_t key_len);

/* Returns whether at most one run is Starting or Running, the Queued ones fit the queue and differ
 * in their arguments, and each "ending" is an end other than success. The store refuses any other
 * record. */
bool blx__job_has_valid_runs(const struct blx__job *job);

/* Returns whether all numbers of runs are used. Only a client can have written that. */
bool blx__job_lacks_numbers(const struct blx__job *job);

/* Checks what the table cannot: the calendar, and the states of the runs. BLX_EINVAL. */
int blx__job_check(const struct blx__job *job, blx_error *error);

/* Refuses an invalid record below /:jobs. */
blx__put_check blx__job_put_check;

/* A parsed calendar. */
struct blx__schedule {
	struct blx__calendar calendar;
	struct blx__time_zone zone;
};

/* False: the job has no valid calendar. */
bool blx__job_schedule(const struct blx__job *job, struct blx__schedule *ret_schedule);
/* Returns the first due time after that one, both in ns; 0: there is none. */
int64_t blx__schedule_next(const struct blx__schedule *schedule, int64_t after_ns);
/* Returns the first due time that is not handled; 0: there is none, or the job is suspended. */
int64_t blx__job_next(const struct blx__job *job);

static inline bool blx__run_has_ended(const struct blx__run *run)
{
	return run->state >= BLX__RUN_SUCCEEDED;
}

static inline bool blx__run_has_failed(const struct blx__run *run)
{
	return run->state == BLX__RUN_FAILED || run->state == BLX__RUN_TIMED_OUT ||
	       run->state == BLX__RUN_LOST;
}

/* Returns whether a run has failed, has timed out or was lost, and no later one has succeeded. */
bool blx__job_is_failing(const struct blx__job *job);

/* Returns the digest of the definition that a run has failed with, if that failure is over once the
 * job has another one; otherwise 0. */
int64_t blx__job_supersedable(const struct blx__job *job, const struct blx__run *run);

/* Returns the digest of the present definition of the job with that service. */
int64_t blx__job_definition(const struct blx__service *service);

/* Returns the digest of the definition that a run has executed, if it ends now. service is that of
 * the job. A run that has not begun counts as one of the present definition. */
int64_t blx__run_definition(const struct blx__run *run, const struct blx__service *service);

/* Returns the latest run of the job's present definition; NULL: the history has none. A run that
 * has not ended counts as one, because its outcome is awaited either way. */
const struct blx__run *blx__job_definition_run(
	const struct blx__job *job, const struct blx__service *service);

/* These return NULL if there is no such run. */
struct blx__run *blx__job_active(struct blx__job *job); /* Starting or Running */
struct blx__run *blx__job_queued(struct blx__job *job); /* the oldest such run */
/* The queued run with the arguments of another; like NULL: without arguments. */
struct blx__run *blx__job_queued_like(struct blx__job *job, const struct blx__run *like);

bool blx__job_queue_is_full(const struct blx__job *job);

/* Queues a run without arguments; the queue must not be full. Like blx__job_trim(), it invalidates
 * pointers to runs. */
struct blx__run *blx__job_queue(struct blx__job *job, int cause, int64_t due_at);

/* Drops the oldest ended runs beyond the job's history, but neither the run for which it is
 * failing, nor a run that has just ended. */
void blx__job_trim(struct blx__job *job);

/* Asks for the end of a run, unless that was done before. A queued run ends at once. Failed and
 * Lost end only an attempt, and the other states cancel the retries. */
void blx__run_stop(struct blx__run *run, int state, const char *detail, int64_t time_ns);

#endif
