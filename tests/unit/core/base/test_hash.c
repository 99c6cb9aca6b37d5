/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/hash.h"

#include "support/test.h"

/* Appendix A of "SipHash: a fast short-input PRF", and the first values of its reference.
 */
Test(hash, is_siphash)
{
	static const struct blx__hash_key key = {
		{UINT64_C(0x0706050403020100), UINT64_C(0x0f0e0d0c0b0a0908)}};
	uint8_t data[15];
	uint8_t i;

	for (i = 0; i < sizeof data; i++) {
		data[i] = i;
	}
	cr_assert_eq(blx__hash(&key, data, 15), UINT64_C(0xa129ca6149be45e5));
	cr_assert_eq(blx__hash(&key, data, 0), UINT64_C(0x726fdb47dd0e0e31));
	cr_assert_eq(blx__hash(&key, data, 1), UINT64_C(0x74f839c593dc67fd));
	cr_assert_eq(blx__hash(&key, data, 8), UINT64_C(0x93f5f5799a932462));
}
