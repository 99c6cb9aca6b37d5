/* SPDX-License-Identifier: Apache-2.0 */
/* What the calls of blixard/job.h share. */
#ifndef BLX_API_JOB_H
#define BLX_API_JOB_H

#include "workload/define/job.h"

#include <blixard/job.h>

/* Decodes and checks a record. The caller frees its extra, also after an error. */
int blx__job_decode(const char *name, const void *value, size_t len, struct blx__job *ret_job,
	blx_error *error);

/* Reads and decodes a record, like blx__job_decode(). BLX_ENOENT. */
int blx__job_load(blx_client *client, const char *name, const blx_read_opts *opts,
	struct blx__job *ret_job, uint64_t *ret_revision, blx_error *error);

#endif
