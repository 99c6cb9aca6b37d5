/* SPDX-License-Identifier: Apache-2.0 */
/* What blx_service_obstacles() finds, as far as no other check names it. */
#ifndef BLX_OPS_FINDINGS_OBSTACLES_H
#define BLX_OPS_FINDINGS_OBSTACLES_H

#include "ops/doctor/exam.h"

#include <blixard/client.h>

/* Adds the answer about all definitions to the survey, as "obstacles". */
void blx__survey_add_obstacles(blx_client *client, json_t *survey);

void blx__findings_check_obstacles(struct exam *exam);

#endif
