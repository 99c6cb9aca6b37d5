/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of links that half work: "link_faults" of the status. */
#ifndef BLX_OPS_FINDINGS_LINKS_H
#define BLX_OPS_FINDINGS_LINKS_H

#include "ops/doctor/exam.h"

/* Returns the fault of the link in that direction. NULL: it has none. */
const json_t *blx__link_fault_of(const json_t *status, const char *from, const char *to);

/* In either direction. */
bool blx__link_drops_large(const json_t *status, const char *a, const char *b);

void blx__findings_check_link_faults(struct exam *exam);

#endif
