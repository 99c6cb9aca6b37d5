/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's check of a deployment, as blx_deployment_status() describes it. */
#ifndef BLX_OPS_FINDINGS_COPIES_H
#define BLX_OPS_FINDINGS_COPIES_H

#include "ops/doctor/exam.h"

void blx__findings_check_deployment(struct exam *exam, const char *name, const json_t *status);

#endif
