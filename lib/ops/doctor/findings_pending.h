/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of what an operator has ordered and the cluster has not carried out. */
#ifndef BLX_OPS_FINDINGS_PENDING_H
#define BLX_OPS_FINDINGS_PENDING_H

#include "ops/doctor/exam.h"

void blx__findings_check_drain(struct exam *exam, const char *name, const json_t *node);
void blx__findings_check_definition(struct exam *exam, const char *name, const json_t *service);
void blx__findings_check_left(struct exam *exam, const char *name, const json_t *service);

#endif
