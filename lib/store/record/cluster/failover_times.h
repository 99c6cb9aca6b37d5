/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The times that decide how long a failover takes. Each is the value of its own setting if that is
 * set, else a share of failover.time if that is set, else its default. Pure.
 *
 * Safety never depends on two members having the same times: a host publishes the length of its
 * lease, and the leader waits for what is published. So the settings may change at any moment.
 */
#ifndef BLX_RECORD_FAILOVER_TIMES_H
#define BLX_RECORD_FAILOVER_TIMES_H

#include "core/base/failover.h"
#include "store/record/cluster/settings.h"

#include <stdint.h>

struct blx__failover_times {
	uint64_t failover_ns; /* failover.time; 0: it is not set, or has no effect yet */
	uint64_t lease_ns;
	uint64_t degraded_ns; /* at most failed_ns */
	uint64_t failed_ns;
	uint64_t margin_ns;
	/* For members without an election timeout of their own. 0: their default. */
	uint64_t election_ns;
	/* For services without one of their own: from the end of the lease until all their
	 * processes are dead. 0: none. */
	uint64_t fence_timeout_ns;
};

/* All results are whole milliseconds. */
struct blx__failover_times blx__failover_times(const struct blx__stored_settings *stored);
struct blx__failover_times blx__failover_times_of(const struct blx__tree *tree);

/* Returns the effective value of a setting that follows failover.time. NULL: it is no such one. */
const uint64_t *blx__failover_time_for(
	const struct blx__failover_times *times, enum blx__setting setting);

#endif
