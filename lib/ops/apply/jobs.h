/* SPDX-License-Identifier: Apache-2.0 */
/* The section "jobs". An entry has the fields of a service, and the job's own. The store has it in
 * two records. */
#ifndef BLX_APPLY_JOBS_H
#define BLX_APPLY_JOBS_H

#include "ops/apply/stored.h"

#include <blixard/txn.h>

static inline bool blx__section_has_jobs(const struct section *section)
{
	return section == &blx__apply_sections[SECTION_JOBS];
}

/* Is blx_txn_define_job() with the stored records of that name. */
int blx__job_define(blx_txn *txn, const struct stored *stored, const char *name,
	const char *definition, char **ret_change, blx_error *error);

/* Returns the stored definition, with the fields of the shape. NULL: out of memory. */
json_t *blx__job_fields(const struct stored *stored, json_t *shape, const char *name);

/* In a command, the place for the arguments of a run. */
#define JOB_ARGS_WORD "${BLIXARD_ARGS}"

bool blx__job_takes_args(const json_t *definition);

/* Returns the latest run of the present definition in the status of a job, borrowed; NULL: none. */
const json_t *blx__job_run_of_definition(const json_t *status);

/* Returns whether the run is queued, starts or runs. */
bool blx__job_run_is_open(const json_t *run);

/* Returns whether the job runs once for each definition: it has no calendar, takes no arguments,
 * and is not rolled back. definition may be NULL. */
bool blx__job_runs_once(const json_t *definition);

/* Like blx__job_define(). If the job would get a run by that, it gets a success instead. */
int blx__job_define_done(blx_txn *txn, const struct stored *stored, const char *name,
	const char *definition, char **ret_change, blx_error *error);

#endif
