/* SPDX-License-Identifier: Apache-2.0 */
/* The checks that judge one record without the other services. */
#ifndef BLX_OPS_FINDINGS_RECORD_H
#define BLX_OPS_FINDINGS_RECORD_H

#include "ops/doctor/exam.h"

typedef void record_check(struct exam *exam, const char *name, const json_t *value);

/* The checks of one summary; NULL ends each list. The findings of the first list come before those
 * of jobs and deployments, and those of the second list after them. */
extern record_check *const blx__urgent_checks[];
extern record_check *const blx__other_checks[];

/* Returns whether a value of the field "services", "deployments" or "vms" has a finding of its own.
 * The survey need not have it. sieve.c knows the checks that compare services. */
bool blx__findings_concern(
	const json_t *survey, const char *field, const char *name, const json_t *value);

#endif
