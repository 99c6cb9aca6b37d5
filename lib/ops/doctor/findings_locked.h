/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's check of keys that undecided transactions over groups keep locked. */
#ifndef BLX_OPS_FINDINGS_LOCKED_H
#define BLX_OPS_FINDINGS_LOCKED_H

#include "ops/doctor/exam.h"

/* shards: the shard status of the member that was asked; may be NULL. */
void blx__findings_check_locked(struct exam *exam, const json_t *shards);

#endif
