/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of the unit files that the hosts have. */
#ifndef BLX_OPS_FINDINGS_UNITS_H
#define BLX_OPS_FINDINGS_UNITS_H

#include "ops/doctor/exam.h"

void blx__findings_check_units(struct exam *exam, const char *name, const json_t *service);

/* Returns whether the node reports this fault, such as "NoCarrier", for the service. */
bool blx__findings_has_fault(
	const struct exam *exam, const char *node, const char *name, const char *fault);

#endif
