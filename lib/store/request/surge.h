/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that a member gets far more requests than usual, and who sends most of them. Limits do
 * not show that: administrators have none, and others can do harm below theirs. Pure.
 */
#ifndef BLX_REQUEST_SURGE_H
#define BLX_REQUEST_SURGE_H

#include "core/base/subject.h"
#include "core/base/time.h"

/* A surge has at least this many requests a second, and this many times the usual rate. */
#define BLX__SURGE_RATE_MIN  1000
#define BLX__SURGE_FACTOR    10

#define BLX__SURGE_PERIOD_NS (2 * BLX__NS_PER_S)

/* A rate that lasts this long becomes the usual one. */
#define BLX__SURGE_MAX_NS (600 * BLX__NS_PER_S)

/* The subject of one in this many requests is looked at. A prime follows no client's rhythm. */
#define BLX__SURGE_SAMPLE 61

/* All zero is an empty one. */
struct blx__surge {
	/* Of this period. */
	uint64_t from_ns;
	unsigned skipped;
	uint64_t samples;
	uint64_t lead; /* of the suspect over all others: Boyer and Moore's majority vote */
	struct blx__subject suspect;

	bool has_usual;
	uint64_t usual;    /* requests a second */
	uint64_t rate;     /* likewise, in the last period; 0: there is no surge */
	uint64_t began_ns; /* of the surge */
	bool has_suspect;  /* the suspect has sent most requests of the last period */
};

void blx__surge_sample(struct blx__surge *surge, const struct blx__subject *subject);

static inline void blx__surge_count(struct blx__surge *surge, const struct blx__subject *subject)
{
	if (++surge->skipped == BLX__SURGE_SAMPLE) {
		blx__surge_sample(surge, subject);
	}
}

/* Returns whether a surge has begun. suspect is valid until the next request is counted. */
bool blx__surge_tick(struct blx__surge *surge, uint64_t now_ns);

#endif
