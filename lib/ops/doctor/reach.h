/* SPDX-License-Identifier: Apache-2.0 */
/* Which members answer, and how many of them may still fail. */
#ifndef BLX_OPS_REACH_H
#define BLX_OPS_REACH_H

#include "ops/doctor/exam.h"

/* Returns why a member of the status cannot be reached; NULL: it can. */
const char *blx__reach_absence(const struct exam *exam, const json_t *member);

/* Returns the quorum margin (core/base/margin.h) of the group with the voters of these names. NULL:
 * of the cluster's voters. */
int blx__reach_margin(const struct exam *exam, const json_t *names);

#endif
