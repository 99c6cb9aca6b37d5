/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/backup_stats.h"

#include "core/base/time.h"

static void add_time(
	struct blx__metrics *out, const char *name, bool has, int64_t ms, const char *help)
{
	blx__metric_begin(out, BLX__GAUGE, name, help);
	if (has) {
		blx__metric_value(out, NULL, ms * (int64_t)BLX__NS_PER_MS);
	}
}

void blx__backup_stats_metrics(
	const struct blx__backup_stats *stats, uint64_t now_ns, struct blx__metrics *out)
{
	uint32_t every_ms = atomic_load(&stats->every_ms);
	int64_t newest_ms = atomic_load(&stats->newest_ms);
	int64_t age_ms = (int64_t)(now_ns / BLX__NS_PER_MS) - newest_ms;

	add_time(out, "backup_interval_seconds", every_ms != 0, every_ms,
		"Time between two scheduled backups of this member. Only with a schedule.");
	add_time(out, "backup_age_seconds", newest_ms != 0, age_ms > 0 ? age_ms : 0,
		"Age of this member's newest verified backup. Only once its schedule has made "
		"one.");
	blx__metric_counter(out, "backup_failures_total", atomic_load(&stats->failures),
		"Failed attempts to make or to ship a scheduled backup.");
	blx__metric_gauge(out, "backup_is_failing", atomic_load(&stats->is_failing),
		"1 if the last attempt to make a scheduled backup has failed.");
	blx__metric_gauge(out, "backup_is_unshipped", atomic_load(&stats->is_unshipped),
		"1 if the command that ships backups has failed, or still runs when the next "
		"backup is "
		"ready.");
}
