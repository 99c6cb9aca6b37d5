/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of disks that are slow or hang, and of a cluster that cannot commit. */
#ifndef BLX_OPS_FINDINGS_DISKS_H
#define BLX_OPS_FINDINGS_DISKS_H

#include "ops/doctor/exam.h"

/* Returns whether the member's disk stores nothing at present. */
bool blx__disk_hangs(const struct exam *exam, const char *name);

/* Returns whether it hangs, or is so slow at present that the member cannot keep up. */
bool blx__disk_holds_back(const struct exam *exam, const char *name);

/* Returns whether the cluster has a leader, and yet commits nothing. */
bool blx__commit_is_stalled(const struct exam *exam);

void blx__findings_check_commit(struct exam *exam);

/* Checks all members. Of one whose metrics are missing, the status may still know. */
void blx__findings_check_disk_speeds(struct exam *exam);

#endif
