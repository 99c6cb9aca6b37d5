/* SPDX-License-Identifier: Apache-2.0 */
/* The findings about other clusters with the same history. */
#ifndef BLX_OPS_FINDINGS_RELATED_H
#define BLX_OPS_FINDINGS_RELATED_H

#include "ops/doctor/exam.h"

/* Adds one finding for each related cluster that any member has met. */
void blx__findings_check_related(struct exam *exam);

#endif
