/* SPDX-License-Identifier: Apache-2.0 */
/* Findings about data of which only one node has a current copy. */
#ifndef BLX_OPS_FINDINGS_DATA_H
#define BLX_OPS_FINDINGS_DATA_H

#include "ops/doctor/exam.h"

void blx__findings_check_data(struct exam *exam, const char *name, const json_t *service);

#endif
