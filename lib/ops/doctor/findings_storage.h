/* SPDX-License-Identifier: Apache-2.0 */
/* Findings about VMs that their state ties to a node. */
#ifndef BLX_OPS_FINDINGS_STORAGE_H
#define BLX_OPS_FINDINGS_STORAGE_H

#include "ops/doctor/exam.h"

void blx__findings_check_storage(struct exam *exam, const char *name, const json_t *vm);

#endif
