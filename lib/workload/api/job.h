/* SPDX-License-Identifier: Apache-2.0 */
/* What the calls of blixard/job.h share. */
#ifndef BLX_API_JOB_H
#define BLX_API_JOB_H

#include "store/kv/path.h"
#include "store/record/job/job.h"

#include <blixard/job.h>

/* Checks the name, and returns the path of its record. BLX_EINVAL. */
int blx__job_path(const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error);

/* Decodes and checks a record. The caller frees its extra, also after an error. */
int blx__job_decode(const char *name, const void *value, size_t len, struct blx__job *ret_job,
	blx_error *error);

/* Reads and decodes a record, like blx__job_decode(). BLX_ENOENT. */
int blx__job_load(blx_client *client, const char *name, const blx_read_opts *opts,
	struct blx__job *ret_job, uint64_t *ret_revision, blx_error *error);

/* Reads what a change needs, and adds its guards and writes to txn. */
typedef int blx__job_attempt(blx_client *client, const char *name, const blx_read_opts *opts,
	blx_txn *txn, void *data, blx_error *error);

/* Commits an attempt, and repeats it while its guards fail. */
int blx__job_change(blx_client *client, const char *name, uint32_t timeout_ms,
	blx__job_attempt *attempt, void *data, blx_error *error);

/* ---- txn_define.c ---- */

/* Is blx_txn_define() for the service of a job. */
int blx__txn_define_job_service(blx_txn *txn, const char *name, const char *definition,
	const blx_define_opts *opts, char **ret_change, blx_error *error);

#endif
