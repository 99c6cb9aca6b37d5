/* SPDX-License-Identifier: Apache-2.0 */
/* The delay between attempts that keep failing. */
#ifndef BLX_BASE_BACKOFF_H
#define BLX_BASE_BACKOFF_H

#include <stdint.h>

/* Returns the delay to wait now, and doubles *delay_ms for the next attempt, up to max_ms. */
static inline uint32_t blx__backoff_next(uint32_t *delay_ms, uint32_t max_ms)
{
	uint32_t ms = *delay_ms;

	*delay_ms = ms <= max_ms / 2 ? 2 * ms : max_ms;
	return ms;
}

#endif
