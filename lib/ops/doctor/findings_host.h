/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of what members get from their hosts: time, names, files and a CA. */
#ifndef BLX_OPS_FINDINGS_HOST_H
#define BLX_OPS_FINDINGS_HOST_H

#include "ops/doctor/exam.h"

void blx__findings_check_hosts(struct exam *exam);

#endif
