/* SPDX-License-Identifier: Apache-2.0 */
/* The finding about exclusive services that hosts report as beyond the gate or the guard. */
#ifndef BLX_OPS_FINDINGS_UNFENCEABLE_H
#define BLX_OPS_FINDINGS_UNFENCEABLE_H

#include "ops/doctor/exam.h"

void blx__findings_check_unfenceable(struct exam *exam);

#endif
