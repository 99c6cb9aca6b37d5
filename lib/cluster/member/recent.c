/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/recent.h"

#include "core/base/time.h"

void blx__recent_note(struct blx__recent *recent, const struct blx__moment *now)
{
	const struct blx__moment *last =
		&recent->moments[(recent->count - 1) % BLX__RECENT_MINUTES];

	if (recent->count == 0 || now->at_ns - last->at_ns >= 60 * BLX__NS_PER_S) {
		recent->moments[recent->count++ % BLX__RECENT_MINUTES] = *now;
	}
}

void blx__recent_metrics(
	const struct blx__recent *recent, const struct blx__moment *now, struct blx__metrics *out)
{
	uint64_t oldest =
		recent->count < BLX__RECENT_MINUTES ? 0 : recent->count % BLX__RECENT_MINUTES;
	const struct blx__moment *then = recent->count > 0 ? &recent->moments[oldest] : now;

	blx__metric_gauge(out, "recent_window_seconds", now->at_ns - then->at_ns,
		"The time that the following gauges cover: up to ten minutes.");
	blx__metric_gauge(out, "recent_log_sync_p99_seconds",
		blx__histogram_p99_ns(&now->syncs, &then->syncs),
		"Upper bound for 99 of 100 writes to the log in that time.");
	blx__metric_gauge(out, "recent_leader_changes", now->leader_changes - then->leader_changes,
		"Changes of the leader in that time.");
	blx__metric_gauge(out, "recent_requests_limited", now->limited - then->limited,
		"Calls and requests that were refused for a limit in that time.");
	blx__metric_gauge(out, "recent_disk_used_bytes",
		then->free_bytes > now->free_bytes ? then->free_bytes - now->free_bytes : 0,
		"How much the free disk space has shrunk in that time.");
}
