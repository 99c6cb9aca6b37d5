/* SPDX-License-Identifier: Apache-2.0 */
/* Findings about the fence agent of a node. */
#ifndef BLX_OPS_FINDINGS_FENCE_AGENT_H
#define BLX_OPS_FINDINGS_FENCE_AGENT_H

#include "ops/doctor/exam.h"

void blx__findings_check_fence_agent(struct exam *exam, const char *name, const json_t *node);

#endif
