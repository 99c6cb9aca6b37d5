/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's check that some voter can run the schedulers. */
#ifndef BLX_OPS_FINDINGS_MODULES_H
#define BLX_OPS_FINDINGS_MODULES_H

#include "ops/doctor/exam.h"

/* Returns whether each voter is known to lack the module "migration". */
bool blx__survey_lacks_scheduler(const json_t *survey);

void blx__findings_check_modules(struct exam *exam);

#endif
