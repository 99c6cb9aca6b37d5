/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the services with ports that the name server cannot serve. */
#ifndef BLX_OPS_FINDINGS_DNS_H
#define BLX_OPS_FINDINGS_DNS_H

#include "ops/doctor/exam.h"

void blx__findings_check_dns(struct exam *exam);

#endif
