/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts that cannot do their job: the doctor's findings from their records and reports. */
#ifndef BLX_OPS_FINDINGS_FITNESS_H
#define BLX_OPS_FINDINGS_FITNESS_H

#include "ops/doctor/exam.h"

/* Names each link without a carrier that a service needs, and a guard that does not start. */
void blx__findings_check_fitness(struct exam *exam, const char *node, const json_t *report);

#endif
