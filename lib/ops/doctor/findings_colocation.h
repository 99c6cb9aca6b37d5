/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of colocations. */
#ifndef BLX_OPS_FINDINGS_COLOCATION_H
#define BLX_OPS_FINDINGS_COLOCATION_H

#include "ops/doctor/exam.h"

void blx__findings_check_colocations(struct exam *exam);

#endif
