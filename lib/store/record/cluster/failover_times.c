/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/failover_times.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/time.h"

/*
 * The shares of failover.time T. The leader waits (lease + fence timeout) * 5/4 + margin, which is
 * 0.74 T. If the lost host was the leader, an election of at most 1.5 timeouts, or 0.13 T, comes
 * first. The rest is for the start of the service. A host that has just missed a renewal still has
 * 3/4 of its lease, which is time for three elections.
 */
#define LEASE_PARTS         2
#define FENCE_TIMEOUT_PARTS 15
#define MARGIN_PARTS        30
#define DEGRADED_PARTS      3 /* a node is Failed after twice that, just before the fence ends */

static uint64_t share(uint64_t failover_ns, unsigned parts)
{
	return failover_ns / BLX__NS_PER_MS / parts * BLX__NS_PER_MS;
}

static uint64_t own_or(
	const struct blx__stored_settings *stored, enum blx__setting setting, uint64_t otherwise)
{
	return stored->is_set[setting] ? stored->value[setting] : otherwise;
}

static uint64_t own_or_default(const struct blx__stored_settings *stored, enum blx__setting setting)
{
	return own_or(stored, setting, blx__setting_default(setting));
}

static struct blx__failover_times without_setting(const struct blx__stored_settings *stored)
{
	struct blx__failover_times times = {
		.lease_ns = own_or_default(stored, BLX__SETTING_HOST_LEASE),
		.degraded_ns = own_or_default(stored, BLX__SETTING_DEGRADED_AFTER),
		.failed_ns = own_or_default(stored, BLX__SETTING_FAILED_AFTER),
		.margin_ns = own_or_default(stored, BLX__SETTING_FENCE_MARGIN)};

	if (times.failed_ns < times.degraded_ns) {
		times.degraded_ns = blx__setting_default(BLX__SETTING_DEGRADED_AFTER);
		times.failed_ns = blx__setting_default(BLX__SETTING_FAILED_AFTER);
	}
	return times;
}

static struct blx__failover_times with_setting(
	const struct blx__stored_settings *stored, uint64_t all_ns)
{
	uint64_t election_max_ns = BLX__FAILOVER_ELECTION_MAX_MS * BLX__NS_PER_MS;
	uint64_t election_ns = share(all_ns, BLX__FAILOVER_ELECTIONS);
	uint64_t degraded_ns = share(all_ns, DEGRADED_PARTS);
	struct blx__failover_times times = {.failover_ns = all_ns,
		.lease_ns = own_or(stored, BLX__SETTING_HOST_LEASE, share(all_ns, LEASE_PARTS)),
		.degraded_ns = own_or(stored, BLX__SETTING_DEGRADED_AFTER, degraded_ns),
		.failed_ns = own_or(stored, BLX__SETTING_FAILED_AFTER, 2 * degraded_ns),
		.margin_ns = own_or(stored, BLX__SETTING_FENCE_MARGIN, share(all_ns, MARGIN_PARTS)),
		.election_ns = election_ns < election_max_ns ? election_ns : election_max_ns,
		.fence_timeout_ns = share(all_ns, FENCE_TIMEOUT_PARTS)};

	/* A share yields to a setting. */
	if (times.failed_ns < times.degraded_ns && stored->is_set[BLX__SETTING_FAILED_AFTER]) {
		times.degraded_ns = times.failed_ns;
	} else if (times.failed_ns < times.degraded_ns) {
		times.failed_ns = times.degraded_ns;
	}
	return times;
}

struct blx__failover_times blx__failover_times(const struct blx__stored_settings *stored)
{
	/* Earlier members have stored any value there, and do not act on it. */
	uint64_t all_ns = own_or_default(stored, BLX__SETTING_VERSION) >= BLX__FORMAT_FAILOVER_TIME
				  ? own_or_default(stored, BLX__SETTING_FAILOVER_TIME)
				  : 0;
	struct blx__failover_times times =
		all_ns != 0 ? with_setting(stored, all_ns) : without_setting(stored);

	POST(times.degraded_ns > 0 && times.degraded_ns <= times.failed_ns);
	POST(times.lease_ns > 0 && times.lease_ns <= BLX__SETTING_LEASE_MAX_MS * BLX__NS_PER_MS);
	return times;
}

struct blx__failover_times blx__failover_times_of(const struct blx__tree *tree)
{
	static const enum blx__setting used[] = {BLX__SETTING_VERSION, BLX__SETTING_FAILOVER_TIME,
		BLX__SETTING_HOST_LEASE, BLX__SETTING_DEGRADED_AFTER, BLX__SETTING_FAILED_AFTER,
		BLX__SETTING_FENCE_MARGIN};
	struct blx__stored_settings stored = {.is_set = {false}};

	for (size_t i = 0; i < sizeof used / sizeof used[0]; i++) {
		stored.is_set[used[i]] = blx__setting_find(tree, used[i], &stored.value[used[i]]);
	}
	return blx__failover_times(&stored);
}

const uint64_t *blx__failover_time_for(
	const struct blx__failover_times *times, enum blx__setting setting)
{
	switch (setting) {
	case BLX__SETTING_HOST_LEASE:
		return &times->lease_ns;
	case BLX__SETTING_DEGRADED_AFTER:
		return &times->degraded_ns;
	case BLX__SETTING_FAILED_AFTER:
		return &times->failed_ns;
	case BLX__SETTING_FENCE_MARGIN:
		return &times->margin_ns;
	default:
		return NULL;
	}
}
