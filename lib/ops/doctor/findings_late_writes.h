/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of whether a former owner can write to shared or DRBD data. */
#ifndef BLX_OPS_FINDINGS_LATE_WRITES_H
#define BLX_OPS_FINDINGS_LATE_WRITES_H

#include "ops/doctor/exam.h"

void blx__findings_check_late_writes(struct exam *exam, const char *name, const json_t *service);
void blx__findings_check_late_disks(struct exam *exam, const char *name, const json_t *vm);
void blx__findings_check_reset(struct exam *exam, const char *node, const json_t *report);

#endif
