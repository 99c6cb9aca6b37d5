/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of one deployment that run as different users. */
#ifndef BLX_OPS_FINDINGS_USERS_H
#define BLX_OPS_FINDINGS_USERS_H

#include "ops/doctor/exam.h"

/* Compares the summaries of two copies that have a user. Two local accounts of one name count as
 * the same, because packages give them an id on each host. */
bool blx__findings_users_differ(const json_t *a, const json_t *b);

void blx__findings_check_users(struct exam *exam);

#endif
