/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/crc32c.h"

#include "core/base/codec.h"

#include <pthread.h>

static uint32_t table[256];
static pthread_once_t table_once = PTHREAD_ONCE_INIT;

static void table_fill(void)
{
	uint32_t i;

	for (i = 0; i < 256; i++) {
		uint32_t crc = i;
		unsigned k;

		for (k = 0; k < 8; k++) {
			crc = (crc >> 1) ^ ((crc & 1) ? 0x82f63b78u : 0);
		}
		table[i] = crc;
	}
}

__attribute__((noinline)) uint32_t blx__crc32c_portable(uint32_t crc, const void *data, size_t len)
{
	const uint8_t *p = data;

	(void)pthread_once(&table_once, table_fill);
	crc = ~crc;
	while (len-- > 0) {
		crc = (crc >> 8) ^ table[(crc ^ *p++) & 0xff];
	}
	return ~crc;
}

/* ---- with the processor's instruction ---- */

#if defined(__x86_64__)
#include <nmmintrin.h>

#define WITH_INSTRUCTION  __attribute__((target("sse4.2")))
#define HAS_INSTRUCTION() __builtin_cpu_supports("sse4.2")
#define ADD_WORD(crc, p)  _mm_crc32_u64(crc, blx__load_u64(p))
#define ADD_HALF(crc, p)  _mm_crc32_u32((uint32_t)(crc), blx__load_u32(p))
#define ADD_BYTE(crc, p)  _mm_crc32_u8((uint32_t)(crc), *(p))
#elif defined(__aarch64__) && !defined(__clang__) /* clang 14 hides the functions */
#include <arm_acle.h>
#include <sys/auxv.h>

#define WITH_INSTRUCTION  __attribute__((target("+crc")))
#define HAS_INSTRUCTION() ((getauxval(AT_HWCAP) & HWCAP_CRC32) != 0)
#define ADD_WORD(crc, p)  __crc32cd((uint32_t)(crc), blx__load_u64(p))
#define ADD_HALF(crc, p)  __crc32cw((uint32_t)(crc), blx__load_u32(p))
#define ADD_BYTE(crc, p)  __crc32cb((uint32_t)(crc), *(p))
#endif

#ifdef WITH_INSTRUCTION
WITH_INSTRUCTION static uint32_t add_bytes(uint64_t crc, const uint8_t *p, size_t len)
{
	size_t blocks;

	for (blocks = len / 32; blocks > 0; blocks--, p += 32) {
		crc = ADD_WORD(ADD_WORD(crc, p), p + 8);
		crc = ADD_WORD(ADD_WORD(crc, p + 16), p + 24);
	}
	if ((len & 16) != 0) {
		crc = ADD_WORD(ADD_WORD(crc, p), p + 8);
		p += 16;
	}
	if ((len & 8) != 0) {
		crc = ADD_WORD(crc, p);
		p += 8;
	}
	if ((len & 4) != 0) {
		crc = ADD_HALF(crc, p);
		p += 4;
	}
	if ((len & 2) != 0) {
		crc = ADD_BYTE(ADD_BYTE(crc, p), p + 1);
		p += 2;
	}
	if ((len & 1) != 0) {
		crc = ADD_BYTE(crc, p);
	}
	return (uint32_t)crc;
}

/* The instruction takes three cycles, and the processor can begin one in each cycle. So long data
 * is cut into lanes of this many bytes, and three lanes are computed side by side. */
#define LANE ((size_t)512)

/* For each byte of a CRC: what it becomes over a lane of zeros. */
static uint32_t skips[4][256];
static pthread_once_t skips_once = PTHREAD_ONCE_INIT;

static void skips_fill(void)
{
	static const uint8_t zeros[LANE];
	uint32_t i;
	unsigned k;

	for (k = 0; k < 4; k++) {
		for (i = 0; i < 256; i++) {
			skips[k][i] = add_bytes(i << (8 * k), zeros, LANE);
		}
	}
}

static uint32_t skip_lane(uint64_t crc)
{
	return skips[0][crc & 0xff] ^ skips[1][(crc >> 8) & 0xff] ^ skips[2][(crc >> 16) & 0xff] ^
	       skips[3][(crc >> 24) & 0xff];
}

/* A CRC is linear: the CRC of two lanes is that of the first lane followed by zeros, XOR that of
 * the second lane begun at 0. Unless to is NULL, the lanes are copied there while the processor
 * waits for the sums. */
WITH_INSTRUCTION __attribute__((always_inline)) static inline uint32_t add_three(
	uint64_t crc, uint8_t *to, const uint8_t *p)
{
	uint64_t second = 0;
	uint64_t third = 0;
	size_t i;

#pragma GCC unroll 4
	for (i = 0; i < LANE; i += 16) {
		crc = ADD_WORD(ADD_WORD(crc, p + i), p + i + 8);
		second = ADD_WORD(ADD_WORD(second, p + LANE + i), p + LANE + i + 8);
		third = ADD_WORD(ADD_WORD(third, p + 2 * LANE + i), p + 2 * LANE + i + 8);
		if (to != NULL) {
			memcpy(to + 3 * i, p + 3 * i, 48);
		}
	}
	return skip_lane(skip_lane(crc) ^ second) ^ (uint32_t)third;
}

WITH_INSTRUCTION __attribute__((noinline)) static uint32_t add_lanes(
	uint64_t crc, const uint8_t *p, size_t len)
{
	(void)pthread_once(&skips_once, skips_fill);
	for (; len >= 3 * LANE; len -= 3 * LANE, p += 3 * LANE) {
		crc = add_three(crc, NULL, p);
	}
	return add_bytes(crc, p, len);
}

WITH_INSTRUCTION static uint32_t copy_lanes(uint64_t crc, uint8_t *to, const uint8_t *p, size_t len)
{
	(void)pthread_once(&skips_once, skips_fill);
	for (; len >= 3 * LANE; len -= 3 * LANE, p += 3 * LANE, to += 3 * LANE) {
		PRE(to != NULL);
		crc = add_three(crc, to, p);
	}
	memcpy(to, p, len);
	return add_bytes(crc, p, len);
}

uint32_t blx__crc32c(uint32_t crc, const void *data, size_t len)
{
	if (!HAS_INSTRUCTION()) {
		return blx__crc32c_portable(crc, data, len);
	}
	return len < 3 * LANE ? ~add_bytes(~crc, data, len) : ~add_lanes(~crc, data, len);
}
#else
uint32_t blx__crc32c(uint32_t crc, const void *data, size_t len)
{
	return blx__crc32c_portable(crc, data, len);
}
#endif

uint32_t blx__crc32c_copy(uint32_t crc, void *to, const void *data, size_t len)
{
	if (len == 0) {
		return crc; /* data may be NULL */
	}
#ifdef WITH_INSTRUCTION
	if (len >= 3 * LANE && HAS_INSTRUCTION()) {
		return ~copy_lanes(~crc, to, data, len);
	}
#endif
	memcpy(to, data, len);
	return blx__crc32c(crc, data, len);
}
