/* SPDX-License-Identifier: Apache-2.0 */
/* When a silent member or node counts as Degraded, and when as Failed. Pure. */
#ifndef BLX_RECORD_HEALTH_LIMITS_H
#define BLX_RECORD_HEALTH_LIMITS_H

#include "store/kv/tree.h"

#include <stdint.h>

struct blx__health_limits {
	int64_t degraded_ns;
	int64_t failed_ns;
};

/* Reads /:config/health.degraded_after and health.failed_after ("5s", "500ms", or a number of
 * ms). If one is invalid, or degraded_after is the larger one, the defaults apply. */
struct blx__health_limits blx__health_limits_of(const struct blx__tree *tree);

int blx__health_of(const struct blx__health_limits *limits, int64_t age_ns);

#endif
