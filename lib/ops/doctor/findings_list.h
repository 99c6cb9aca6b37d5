/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of the hosts' lists of allowed units, by the hosts' own reports. */
#ifndef BLX_OPS_FINDINGS_LIST_H
#define BLX_OPS_FINDINGS_LIST_H

#include "ops/doctor/exam.h"

void blx__findings_check_lists(struct exam *exam);

#endif
