/* SPDX-License-Identifier: Apache-2.0 */
/* The monotonic clock in milliseconds, for code that runs without a loop. */
#ifndef BLX_MONOTONIC_H
#define BLX_MONOTONIC_H

#include "core/base/time.h"
#include "core/os/process.h"

static inline int64_t blx__monotonic_ms(void)
{
	return (int64_t)(blx__client_now_ns() / BLX__NS_PER_MS);
}

#endif
