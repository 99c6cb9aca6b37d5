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

bool blx__command_takes_args(const struct blx__service *service);

/* Refuses a definition with a misplaced word. BLX_EINVAL. */
int blx__command_check_args(const char *name, const struct blx__service *service, blx_error *error);

/* Sets the arguments of a zeroed run. args ends with NULL, or is NULL. BLX_EINVAL, BLX_ETOOBIG. */
int blx__run_set_args(struct blx__run *run, const char *const *args, blx_error *error);

/* Returns why the service cannot run with these arguments; NULL: it can. */
const char *blx__run_args_fault(const struct blx__run *run, const struct blx__service *service);

/* Replaces the word, if the command (table/words.h) has it. False: the arguments do not fit. */
bool blx__run_insert_args(const struct blx__run *run, char words[BLX__COMMAND_SIZE], size_t *count);

#endif
