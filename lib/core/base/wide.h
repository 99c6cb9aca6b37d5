/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Integers of 128 bits, as far as they are needed here. Compilers have none for targets of 32 bits,
 * and the results must be the same on every member.
 */
#ifndef BLX_BASE_WIDE_H
#define BLX_BASE_WIDE_H

#include <stdbool.h>
#include <stdint.h>

/* The product of two integers: its low half is returned, its high half is in *ret_high. */
static inline uint64_t blx__multiply_by_parts(uint64_t a, uint64_t b, uint64_t *ret_high)
{
	uint64_t low = (a & UINT32_MAX) * (b & UINT32_MAX);
	/* Neither sum overflows: (2^32 - 1)^2 + 2 (2^32 - 1) is 2^64 - 1. */
	uint64_t middle = (a >> 32) * (b & UINT32_MAX) + (low >> 32);
	uint64_t other = (a & UINT32_MAX) * (b >> 32) + (middle & UINT32_MAX);

	*ret_high = (a >> 32) * (b >> 32) + (middle >> 32) + (other >> 32);
	return other << 32 | (low & UINT32_MAX);
}

static inline uint64_t blx__multiply(uint64_t a, uint64_t b, uint64_t *ret_high)
{
#ifdef __SIZEOF_INT128__
	unsigned __int128 product = (unsigned __int128)a * b;

	*ret_high = (uint64_t)(product >> 64);
	return (uint64_t)product;
#else
	return blx__multiply_by_parts(a, b, ret_high);
#endif
}

/* A sum of integers of 64 bits, in two's complement. All zero is the empty sum. */
struct blx__sum {
	uint64_t high;
	uint64_t low;
};

static inline void blx__sum_add(struct blx__sum *sum, int64_t number)
{
	sum->low += (uint64_t)number;
	sum->high += (uint64_t)(sum->low < (uint64_t)number) - (uint64_t)(number < 0);
}

static inline void blx__sum_subtract(struct blx__sum *sum, int64_t number)
{
	sum->high -= (uint64_t)(sum->low < (uint64_t)number) - (uint64_t)(number < 0);
	sum->low -= (uint64_t)number;
}

static inline bool blx__sum_is_zero(const struct blx__sum *sum)
{
	return sum->high == 0 && sum->low == 0;
}

/* The sum, or the nearest integer of 64 bits if it is none. */
static inline int64_t blx__sum_clamp(const struct blx__sum *sum)
{
	bool is_negative = sum->high >> 63 != 0;

	if (sum->high != (sum->low >> 63 != 0 ? UINT64_MAX : 0)) {
		return is_negative ? INT64_MIN : INT64_MAX;
	}
	return (int64_t)sum->low;
}

#endif
