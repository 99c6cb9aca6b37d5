/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The arguments of a job's run. They replace one word of the job's command, and never its program,
 * which the hosts' lists name. That word is in the record of the service, so the right to start
 * runs does not suffice to let a command take arguments. Pure.
 */
#ifndef BLX_RECORD_JOB_ARGS_H
#define BLX_RECORD_JOB_ARGS_H

#include "store/record/job/job.h"

#define BLX__ARGS_WORD "${BLIXARD_ARGS}"

/* Bytes in a job's record: of the arguments of all runs that have not ended, and of all runs. The
 * leader writes that record and the job's service in one transaction, which has 64 KiB. */
#define BLX__JOB_ARGS_BYTES_MAX ((size_t)18 * 1024)
#define BLX__JOB_RUNS_BYTES_MAX ((size_t)34 * 1024)

bool blx__command_takes_args(const struct blx__service *service);

/* Refuses a definition with a misplaced word. BLX_EINVAL. */
int blx__command_check_args(const char *name, const struct blx__service *service, blx_error *error);

/* Sets the arguments of a zeroed run. args ends with NULL, or is NULL. BLX_EINVAL, BLX_ETOOBIG. */
int blx__run_set_args(struct blx__run *run, const char *const *args, blx_error *error);

/* Returns why the service cannot run with these arguments; NULL: it can. */
const char *blx__run_args_fault(const struct blx__run *run, const struct blx__service *service);

/* Replaces the word, if the command (table/words.h) has it. False: the arguments do not fit. */
bool blx__run_insert_args(const struct blx__run *run, char words[BLX__COMMAND_SIZE], size_t *count);

/* Returns at least the bytes that the run takes in the record when it has ended. */
size_t blx__run_bytes(const struct blx__run *run);

/* Returns whether the arguments of the runs that have not ended fit the record, together with those
 * of a further run. further may be NULL. */
bool blx__job_args_fit(const struct blx__job *job, const struct blx__run *further);

#endif
