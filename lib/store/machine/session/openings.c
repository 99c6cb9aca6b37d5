/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/session/openings.h"

#include <stddef.h>

#define PLACES (sizeof((struct blx__openings *)NULL)->paid_ms / sizeof(int64_t))

void blx__openings_add(struct blx__openings *openings, uint64_t subject, int64_t time_ms)
{
	int64_t *paid_ms = &openings->paid_ms[subject % PLACES];

	*paid_ms = (*paid_ms > time_ms ? *paid_ms : time_ms) + BLX__OPENING_MS;
}

bool blx__openings_allow(const struct blx__openings *openings, uint64_t subject, int64_t time_ms)
{
	return openings->paid_ms[subject % PLACES] - time_ms <
	       BLX__OPENINGS_BURST * BLX__OPENING_MS;
}
