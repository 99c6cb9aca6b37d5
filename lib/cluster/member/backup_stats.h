/* SPDX-License-Identifier: Apache-2.0 */
/* What the thread of a member's backup schedule tells its metrics. ANY THREAD. */
#ifndef BLX_NODE_BACKUP_STATS_H
#define BLX_NODE_BACKUP_STATS_H

#include "core/base/metric.h"

#include <stdatomic.h>
#include <stdbool.h>

/* Zeroed: no schedule. */
struct blx__backup_stats {
	_Atomic uint32_t every_ms;
	/* The monotonic time at which the newest backup began. It may be before the boot. 0: none.
	 */
	_Atomic int64_t newest_ms;
	_Atomic uint64_t failures;
	atomic_bool is_failing;   /* the last attempt to make one */
	atomic_bool is_unshipped; /* the last run of the command has failed, or is late */
};

void blx__backup_stats_metrics(
	const struct blx__backup_stats *stats, uint64_t now_ns, struct blx__metrics *out);

#endif
