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

/* Returns the effective health.degraded_after and health.failed_after (failover_times.h). */
struct blx__health_limits blx__health_limits_of(const struct blx__tree *tree);

int blx__health_of(const struct blx__health_limits *limits, int64_t age_ns);

#endif
