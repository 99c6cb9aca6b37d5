/* SPDX-License-Identifier: Apache-2.0 */
/* Findings about services that do not serve, by their verdicts. */
#ifndef BLX_OPS_FINDINGS_SERVING_H
#define BLX_OPS_FINDINGS_SERVING_H

#include "ops/doctor/exam.h"

/* Reports that the replica of the asked member is outdated. */
void blx__findings_check_replica(struct exam *exam);

/* Returns whether that finding says all that is known of the service. */
bool blx__findings_is_only_outdated(const struct exam *exam, const json_t *service);

void blx__findings_check_service(struct exam *exam, const char *name, const json_t *service);

#endif
