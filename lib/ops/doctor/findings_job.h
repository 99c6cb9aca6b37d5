/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the jobs that fail. */
#ifndef BLX_OPS_FINDINGS_JOB_H
#define BLX_OPS_FINDINGS_JOB_H

#include "ops/doctor/exam.h"

/* Returns the last run of a job of blx_job_status() that has failed, has timed out or was lost.
 * NULL: there is none, or a later run has succeeded. */
const json_t *blx__job_failed_run(const json_t *job);

void blx__findings_check_jobs(struct exam *exam);

#endif
