/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the delivered programs that hosts lack, in their reports. Pure. */
#ifndef BLX_OPS_FINDINGS_PROGRAMS_H
#define BLX_OPS_FINDINGS_PROGRAMS_H

#include "ops/doctor/exam.h"

void blx__findings_check_programs(struct exam *exam);

#endif
