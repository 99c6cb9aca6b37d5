/* SPDX-License-Identifier: Apache-2.0 */
/* One run of "apply": it reads the store, plans, checks, stops, commits and restarts. */
#ifndef BLX_APPLY_RUN_H
#define BLX_APPLY_RUN_H

#include "ops/apply/effects.h"
#include "ops/apply/releases.h"

/* What an attempt returns if the run must read and plan again. */
#define TRY_AGAIN 1

enum release_place {
	RELEASE_WITH_PLAN, /* in the transaction of the plan */
	RELEASE_AHEAD,     /* in transactions of its own, before the first step */
	RELEASE_NOWHERE
};

/* The release that a run makes. */
struct release {
	enum release_place place;
	struct releases earlier;
	json_t *writes;    /* owned; of blx__release_writes(); NULL: not begun */
	bool is_written;   /* ahead, or that has begun */
	int overtaken;     /* attempts whose number another run has taken */
	blx_error refusal; /* why there is none, if that deserves a warning */
	int64_t number;    /* 0: none was made */
};

struct run {
	/* The caller sets these. All is borrowed. */
	blx_client *client; /* NULL: the files are checked against an empty cluster */
	const struct desired *desired;
	blx_apply_opts opts;
	struct problems *problems; /* empty at first */
	blx_error *error;          /* not NULL */

	struct stored stored;
	struct plan plan;
	struct release release;
	char id[PLAN_ID_SIZE];  /* of the only plan that may be applied; empty: any */
	bool has_result;        /* the plan is to be shown, also after an error */
	size_t applied;         /* the first steps, which are committed */
	size_t unknown;         /* the next steps, which may have been */
	size_t transactions;    /* that are committed */
	uint64_t revision;      /* of the last one */
	struct effects effects; /* of a plan that is applied whole, or would be */
	json_t *stopped;  /* owned; those of plan.stops that were told to stop; NULL: not begun */
	json_t *unlisted; /* owned; as in docs/schema/apply.json, like the next two; may be NULL */
	json_t *unasked;
	json_t *notes;
	json_t *restarted; /* owned; taken from effects.restart_pending; NULL: not begun */
	json_t *retried;   /* owned; the jobs that got another run; may be NULL */
	json_t *programs;  /* owned; as in docs/schema/apply.json; NULL: not begun */
};

/* Returns 0, or a code and run->error. */
int blx__run(struct run *run);
/* Returns the plan and what became of it, as docs/schema/apply.json has it, with no "problems".
 * NULL: out of memory. */
json_t *blx__run_result(const struct run *run);
void blx__run_finish(struct run *run);

/* Checks that the cluster still has what the files say. Returns 0; BLX_ECONFLICT, with the first
 * difference in *error; or the error of a read. */
int blx__run_confirm(blx_client *client, const struct desired *desired, blx_error *error);

/* Makes the members' checks of each step, and changes nothing. Reports each refused step as a
 * problem. Returns 0, or a code and *error. */
int blx__run_check(struct run *run, blx_error *error);

/* Sends each program of the files that the cluster lacks, also if no definition changes. A dry run
 * only lists them. Sets run->programs. Returns 0, or a code and run->error. */
int blx__run_send_programs(struct run *run);
/* Adds which nodes have each program. After a change it waits until they have fetched it, have
 * failed or are slow. Returns 0, or BLX_ECANCELED and run->error. */
int blx__run_await_programs(struct run *run);

/* Adds the release of a plan that is about to be committed to plan.whole, or writes it ahead.
 * Returns 0, TRY_AGAIN, or a code and run->error. */
int blx__run_prepare_release(struct run *run);
/* Returns whether plan.whole may have failed with that code only for its release. The next attempt
 * then leaves the release out of it. */
bool blx__run_retries_release(struct run *run, int code);
/* Keeps of the release what was applied, and deletes the oldest ones. */
void blx__run_conclude_release(struct run *run);

/* Lets the deployments of a rollback go past a pause and their canaries, as "deploy rollback" does.
 */
void blx__run_hasten_rollouts(const struct run *run);
/* Ends the failure of each deployment that a revert has returned to where the rollback goes. As
 * with "deploy rollback", it gets a version that replaces no copy. */
void blx__run_accept_reverts(const struct run *run);

/* Stops what plan.stops has, and waits for that. Returns 0, or a code and run->error. */
int blx__run_stop_pruned(struct run *run);
/* Adds to run->error and to the problems that a failed run has stopped something. Returns code. */
int blx__run_say_stops(struct run *run, int code);
/* Restarts what waits for that, and reports each refusal as a problem. A dry run only lists them.
 * Returns 0, or a code and run->error. */
int blx__run_restart_pending(struct run *run);

/* Runs the jobs again that lack a success, or adds to run->notes how to do that. A dry run only
 * lists them. Returns 0, or a code and run->error. */
int blx__run_retry_jobs(struct run *run);

/* Returns whether the plan changes the job so that it is due, if it runs once for a definition. */
bool blx__run_redefines_job(const struct run *run, const char *name);

/* Refuses a plan that runs jobs which the cluster before a recovery may have run, unless a flag
 * says what to do. Returns 0, or a code and run->error. */
int blx__run_refuse_repeated_jobs(struct run *run);
/* Names them in run->notes instead. */
void blx__run_note_repeated_jobs(struct run *run);
/* Returns whether the plan has such jobs and such a flag, also without a recovery. */
bool blx__run_answers_for_jobs(const struct run *run);

/* Reports the obstacles of the entries, whether they change or not, as warnings or as run->notes.
 * Sets run->unlisted and run->unasked, and gives a pending restart its "obstacle". Returns 0, or
 * BLX_ECANCELED and run->error. */
int blx__run_find_obstacles(struct run *run);

/* For a run without a cluster, which may have what the files lack. Warns only of names in "after"
 * that look like those of units, or nearly like those of entries. */
void blx__run_warn_of_misspelt_names(const struct run *run);

#endif
