/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of discovery, floating addresses and the key for secrets. */
#ifndef BLX_OPS_FINDINGS_SITE_H
#define BLX_OPS_FINDINGS_SITE_H

#include "ops/doctor/exam.h"

void blx__findings_check_endpoints(struct exam *exam);

/* answer is that of the node's examiner. */
void blx__findings_check_lacks(struct exam *exam, const char *node, const json_t *answer);

#endif
