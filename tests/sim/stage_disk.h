/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs of stories about disks that go back, and replicas that diverge. */
#ifndef SIM_STAGE_DISK_H
#define SIM_STAGE_DISK_H

#include "stage.h"

/* Does "disk VERB MEMBER", and returns its answer. NULL: it is not understood. */
const char *sim_stage_disk(struct sim_stage *stage, const char *verb, struct sim_member *member);

#endif
