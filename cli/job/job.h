/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs for jobs share. */
#ifndef BLX_CLI_JOB_H
#define BLX_CLI_JOB_H

#include "ctx.h"

/* Reads blx_job_status() of the first argument, or of all jobs. Returns 0 or the exit code. */
int job_read(struct ctx *ctx, json_t **ret_status);

#endif
