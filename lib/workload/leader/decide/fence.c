/* SPDX-License-Identifier: Apache-2.0 */
/* The time after which an exclusive service of a silent host can run elsewhere. */
#include "core/base/assert.h"
#include "core/base/failover.h"
#include "core/base/time.h"
#include "workload/leader/decide/scene/scene.h"

int64_t blx__fence_ns(int64_t lease_ms, int64_t stop_ms, int64_t margin_ns)
{
	int64_t host_ns = (lease_ms + 2 * stop_ms) * BLX__NS_PER_MS;
	int64_t fence_ns = BLX__FENCE_WAIT(host_ns, margin_ns);

	PRE(lease_ms >= 0);
	PRE(stop_ms >= 0);
	PRE(margin_ns >= 0);
	POST(fence_ns >= host_ns); /* the old host must be done first */
	return fence_ns;
}

bool blx__scene_has_lapsed(
	const struct blx__scene_service *service, const struct blx__scene_node *node)
{
	return service->lease_epoch < node->lease_epoch && service->fence_ms <= node->fenced_stop;
}
