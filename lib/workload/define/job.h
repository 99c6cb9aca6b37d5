/* SPDX-License-Identifier: Apache-2.0 */
/* The record of a job in an edit. */
#ifndef BLX_DEFINE_JOB_H
#define BLX_DEFINE_JOB_H

#include "store/record/job/job.h"
#include "workload/define/edit.h"

/* Decodes and checks a record. The caller frees its extra, also after an error. */
int blx__job_read(const void *value, size_t len, struct blx__job *ret_job, blx_error *error);

/* Runs a step on two structs, as blx__edit_decoded() does. */
int blx__job_decoded(struct blx__edit *edit,
	int (*step)(struct blx__edit *edit, struct blx__job *jobs, blx_error *error),
	blx_error *error);

/* Plans the record to become job, without the runs that it need not keep. */
int blx__job_store(struct blx__edit *edit, struct blx__job *job, blx_error *error);

#endif
