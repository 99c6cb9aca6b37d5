/* SPDX-License-Identifier: Apache-2.0 */
/* Findings about services that stay, and about maintenance. */
#ifndef BLX_OPS_FINDINGS_STAY_H
#define BLX_OPS_FINDINGS_STAY_H

#include "ops/doctor/exam.h"

void blx__findings_check_stay(struct exam *exam, const char *name, const json_t *service);
void blx__findings_check_maintenance(struct exam *exam, const char *name, const json_t *node);

#endif
