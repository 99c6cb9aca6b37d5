/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's time, as estimated from the members' clocks. */
#include "cluster/group/impl.h"
#include "core/base/time.h"

static int64_t later(int64_t a_ms, int64_t b_ms)
{
	return a_ms > b_ms ? a_ms : b_ms;
}

/* Entries carry this time, so it must never go back. */
int64_t blx__group_time_ms(struct blx__group *group)
{
	struct blx__group *system = blx__group_system(group);
	int64_t mono_ms = (int64_t)blx__mono_ms(group->info.env);
	int64_t wall_ms =
		blx__clock_believe(&system->clock, blx__wall_ms(group->info.env), mono_ms);
	int64_t time_ms =
		later(blx__machine_time_ms(group->info.machine), atomic_load(&system->latest_ms));

	return later(wall_ms, later(time_ms, blx__clock_floor(&system->clock, mono_ms)));
}

int64_t blx__group_latest_ms(const struct blx__group *system)
{
	return atomic_load(&system->latest_ms);
}

void blx__group_raise_latest(struct blx__group *system, uint64_t time_ms)
{
	if (time_ms <= (uint64_t)BLX__TIME_MAX_MS &&
		(int64_t)time_ms > blx__group_latest_ms(system)) {
		atomic_store(&system->latest_ms, (int64_t)time_ms);
	}
}

uint64_t blx__read_lease_ns(uint32_t promise_ms)
{
	return (uint64_t)promise_ms * BLX__NS_PER_MS * 3 / 4;
}
