/* SPDX-License-Identifier: Apache-2.0 */
/* The finalizer of SplitMix64. Stored hashes, slots and cluster ids depend on its results. */
#ifndef BLX_BASE_MIX_H
#define BLX_BASE_MIX_H

#include <stdint.h>

/* Every bit of the result depends on all bits of x. */
static inline uint64_t blx__mix64(uint64_t x)
{
	x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
	return x ^ (x >> 31);
}

#endif
