/* SPDX-License-Identifier: Apache-2.0 */
/* Ids that are unique without coordination, for migrations and calls. */
#include "core/base/clock.h"

#include <blixard/call.h>

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/random.h>

/* 12 hexadecimal digits of the time in ms, 4 of a count, and 16 that are random. */
void blx_id_make(char ret_id[BLX_ID_SIZE])
{
	static _Atomic uint32_t count;
	uint64_t chance = 0;
	uint64_t ms;

	if (ret_id == NULL) {
		return;
	}
	ms = (uint64_t)blx__read_clock_ms(CLOCK_REALTIME);
	if (getrandom(&chance, sizeof chance, GRND_NONBLOCK) != (ssize_t)sizeof chance) {
		chance = ms * UINT64_C(0x9e3779b97f4a7c15); /* the count keeps the ids unique */
	}
	(void)snprintf(ret_id, BLX_ID_SIZE, "%012" PRIx64 "%04x%016" PRIx64,
		ms & UINT64_C(0xffffffffffff), (unsigned)(atomic_fetch_add(&count, 1) & 0xffff),
		chance);
}
