/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/health_limits.h"

#include "core/base/assert.h"
#include "store/record/cluster/settings.h"

#include <blixard/record.h>

struct blx__health_limits blx__health_limits_of(const struct blx__tree *tree)
{
	struct blx__health_limits limits = {
		.degraded_ns = (int64_t)blx__setting_of(tree, BLX__SETTING_DEGRADED_AFTER),
		.failed_ns = (int64_t)blx__setting_of(tree, BLX__SETTING_FAILED_AFTER)};

	if (limits.degraded_ns <= 0 || limits.failed_ns < limits.degraded_ns) {
		limits.degraded_ns = (int64_t)blx__setting_default(BLX__SETTING_DEGRADED_AFTER);
		limits.failed_ns = (int64_t)blx__setting_default(BLX__SETTING_FAILED_AFTER);
	}
	POST(limits.degraded_ns > 0);
	POST(limits.degraded_ns <= limits.failed_ns);
	return limits;
}

int blx__health_of(const struct blx__health_limits *limits, int64_t age_ns)
{
	PRE(limits->degraded_ns <= limits->failed_ns);

	if (age_ns < limits->degraded_ns) {
		return BLX_HEALTH_HEALTHY;
	}
	return age_ns < limits->failed_ns ? BLX_HEALTH_DEGRADED : BLX_HEALTH_FAILED;
}
