/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the services with ports that the name server cannot serve. */
#ifndef BLX_OPS_FINDINGS_DNS_H
#define BLX_OPS_FINDINGS_DNS_H

#include "ops/doctor/exam.h"

void blx__findings_check_dns(struct exam *exam);

/* Such a name has a finding only together with one that is not plain. */
bool blx__findings_is_plain_name(const char *name);

#endif
