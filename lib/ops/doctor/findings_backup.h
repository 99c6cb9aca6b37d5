/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's check of a member's backup schedule. */
#ifndef BLX_OPS_FINDINGS_BACKUP_H
#define BLX_OPS_FINDINGS_BACKUP_H

#include "ops/doctor/exam.h"

void blx__findings_check_backup(struct exam *exam, const char *name, const json_t *scrape);

#endif
