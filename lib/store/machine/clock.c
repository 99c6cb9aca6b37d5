/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/clock.h"

#include "core/base/time.h"

#define DRIFT_PART 4
#define SLOW_PART  8

/* The member's own entries set the line if there is none, but never move it. Otherwise the
 * line would follow the member's own clock. */
void blx__clock_note(struct blx__clock *clock, int64_t time_ms, int64_t mono_ms, bool own)
{
	bool ahead = !own && time_ms - mono_ms > atomic_load(&clock->offset_ms);

	if (!atomic_load(&clock->has_line) || ahead) {
		atomic_store(&clock->since_ms, mono_ms);
		atomic_store(&clock->offset_ms, time_ms - mono_ms);
		atomic_store(&clock->has_line, true);
	}
}

static int64_t slowed(int64_t mono_ms)
{
	return mono_ms - mono_ms / SLOW_PART;
}

void blx__clock_reach(struct blx__clock *clock, int64_t time_ms, int64_t mono_ms)
{
	if (time_ms - slowed(mono_ms) > atomic_load(&clock->floor_ms)) {
		atomic_store(&clock->floor_ms, time_ms - slowed(mono_ms));
	}
}

int64_t blx__clock_floor(const struct blx__clock *clock, int64_t mono_ms)
{
	int64_t floor_ms = atomic_load(&clock->floor_ms);

	floor_ms += floor_ms != 0 ? slowed(mono_ms) : 0;
	return floor_ms < BLX__TIME_MAX_MS ? floor_ms : BLX__TIME_MAX_MS;
}

bool blx__clock_has_line(const struct blx__clock *clock)
{
	return atomic_load(&clock->has_line);
}

void blx__clock_confirm(struct blx__clock *clock, int64_t mono_ms)
{
	atomic_store(&clock->since_ms, mono_ms);
}

int64_t blx__clock_believe(const struct blx__clock *clock, int64_t wall_ms, int64_t mono_ms)
{
	int64_t time_ms = wall_ms;

	if (blx__clock_has_line(clock)) {
		int64_t line_ms = atomic_load(&clock->offset_ms) + mono_ms;
		int64_t drift_ms = (mono_ms - atomic_load(&clock->since_ms)) / DRIFT_PART;

		time_ms = wall_ms > line_ms + BLX__CLOCK_AHEAD_MS + drift_ms ? line_ms : wall_ms;
	}
	return time_ms < BLX__TIME_MAX_MS ? time_ms : BLX__TIME_MAX_MS;
}
