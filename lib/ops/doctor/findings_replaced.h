/* SPDX-License-Identifier: Apache-2.0 */
/* The services that run a program or library whose file was replaced. */
#ifndef BLX_OPS_FINDINGS_REPLACED_H
#define BLX_OPS_FINDINGS_REPLACED_H

#include "ops/doctor/exam.h"

/* Takes a host's report on its units. */
void blx__findings_check_replaced(struct exam *exam, const char *node, const json_t *report);

#endif
