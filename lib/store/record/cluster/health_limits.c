/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/health_limits.h"

#include "core/base/assert.h"
#include "store/record/cluster/failover_times.h"

#include <blixard/record.h>

struct blx__health_limits blx__health_limits_of(const struct blx__tree *tree)
{
	struct blx__failover_times times = blx__failover_times_of(tree);

	return (struct blx__health_limits){
		.degraded_ns = (int64_t)times.degraded_ns, .failed_ns = (int64_t)times.failed_ns};
}

int blx__health_of(const struct blx__health_limits *limits, int64_t age_ns)
{
	PRE(limits->degraded_ns <= limits->failed_ns);

	if (age_ns < limits->degraded_ns) {
		return BLX_HEALTH_HEALTHY;
	}
	return age_ns < limits->failed_ns ? BLX_HEALTH_DEGRADED : BLX_HEALTH_FAILED;
}
