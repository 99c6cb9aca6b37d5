/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/surge.h"

/* The usual rate follows that of a period by this part. */
#define FOLLOW_PART 16

void blx__surge_sample(struct blx__surge *surge, const struct blx__subject *subject)
{
	surge->skipped = 0;
	surge->samples++;
	if (surge->lead == 0 || blx__subject_equal(&surge->suspect, subject)) {
		surge->suspect = *subject;
		surge->lead++;
	} else {
		surge->lead--;
	}
}

static void take_rate(struct blx__surge *surge, uint64_t rate, uint64_t now_ns)
{
	bool is_high = rate >= BLX__SURGE_RATE_MIN && rate >= BLX__SURGE_FACTOR * surge->usual;

	if (surge->rate == 0) {
		surge->began_ns = now_ns;
	}
	surge->rate = 0;
	if (!surge->has_usual || now_ns - surge->began_ns > BLX__SURGE_MAX_NS) {
		surge->has_usual = true;
		surge->usual = rate;
	} else if (is_high) {
		surge->rate = rate;
	} else {
		surge->usual = (surge->usual * (FOLLOW_PART - 1) + rate) / FOLLOW_PART;
	}
}

bool blx__surge_tick(struct blx__surge *surge, uint64_t now_ns)
{
	uint64_t took_ns = now_ns - surge->from_ns;
	bool was_calm = surge->rate == 0;

	if (surge->from_ns != 0 && took_ns < BLX__SURGE_PERIOD_NS) {
		return false;
	}
	if (surge->from_ns != 0) {
		take_rate(surge,
			surge->samples * BLX__SURGE_SAMPLE * 1000 / (took_ns / BLX__NS_PER_MS),
			now_ns);
	}
	surge->has_suspect = surge->lead * 2 > surge->samples;
	surge->from_ns = now_ns;
	surge->samples = 0;
	surge->lead = 0;
	return was_calm && surge->rate != 0;
}
