/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The invariants of a service's record, and those of a job's runs. Each step of the leader and of
 * a host asserts that it keeps them. Pure.
 *
 * A stored record is input: a client or an older release may have written anything. So a step must
 * keep the invariants only if they held before. For the same reason, a clause may rely on nothing
 * but this one record, and every step must keep it from any record that has all clauses.
 */
#ifndef BLX_RECORD_INVARIANTS_H
#define BLX_RECORD_INVARIANTS_H

#include "store/record/job/job.h"
#include "store/record/table/structs.h"

/* These return the first invariant that does not hold, as a sentence; NULL: all hold. before is the
 * record that after replaces; NULL: only after is checked. */
const char *blx__service_broken_invariant(
	const struct blx__service *before, const struct blx__service *after);
const char *blx__job_broken_invariant(const struct blx__job *before, const struct blx__job *after);

/* These abort if the step breaks an invariant, unless before has broken one. For a service, before
 * is NULL if the step creates it. */
void blx__service_assert_step(const struct blx__service *before, const struct blx__service *after);
void blx__job_assert_step(const struct blx__job *before, const struct blx__job *after);

#endif
