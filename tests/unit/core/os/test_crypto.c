/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/crypto.h"

#include "support/test.h"

#include <blixard/error.h>
#include <stdio.h>
#include <string.h>

static void hex_read(const char *text, uint8_t *ret_bytes, size_t len)
{
	size_t i;

	cr_assert_eq(strlen(text), 2 * len);
	for (i = 0; i < len; i++) {
		unsigned byte;

		cr_assert_eq(sscanf(text + 2 * i, "%2x", &byte), 1);
		ret_bytes[i] = (uint8_t)byte;
	}
}

Test(crypto, random_bytes_fill_all_and_differ)
{
	uint8_t a[1000] = {0};
	uint8_t b[1000] = {0};
	uint8_t tail[16] = {0};

	blx__random_bytes(a, sizeof a);
	blx__random_bytes(b, sizeof b);

	cr_assert_neq(memcmp(a, b, sizeof a), 0);
	cr_assert_neq(memcmp(a + sizeof a - sizeof tail, tail, sizeof tail), 0);
}

Test(crypto, mac_is_that_of_rfc_4231)
{
	/* test case 2 */
	const char *bytes = "what do ya want for nothing?";
	uint8_t expected[BLX__MAC_LEN];
	uint8_t mac[BLX__MAC_LEN];

	hex_read("5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843", expected,
		sizeof expected);
	cr_assert_eq(blx__mac("Jefe", 4, bytes, strlen(bytes), mac), 0);
	cr_assert(blx__mac_equal(mac, expected));
	mac[BLX__MAC_LEN - 1] ^= 1;
	cr_assert_not(blx__mac_equal(mac, expected));
}

Test(crypto, signature_is_that_of_rfc_8032)
{
	/* 7.1, test 2 */
	uint8_t seed[BLX__SEED_LEN];
	uint8_t public[BLX__PUBLIC_LEN];
	uint8_t expected[BLX__SIGNATURE_LEN];
	uint8_t made[BLX__SIGNATURE_LEN];

	hex_read("4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb", seed,
		sizeof seed);
	hex_read("92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da"
		 "085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00",
		expected, sizeof expected);
	cr_assert_eq(blx__sign(seed, "\x72", 1, made), 0);
	cr_assert_arr_eq(made, expected, sizeof made);

	hex_read("3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c", expected,
		sizeof public);
	cr_assert_eq(blx__sign_public(seed, public), 0);
	cr_assert_arr_eq(public, expected, sizeof public);
}

Test(crypto, signature_holds_for_its_bytes_and_its_key_only)
{
	uint8_t seed[BLX__SEED_LEN];
	uint8_t public[BLX__PUBLIC_LEN];
	uint8_t signature[BLX__SIGNATURE_LEN];

	blx__random_bytes(seed, sizeof seed);
	cr_assert_eq(blx__sign_public(seed, public), 0);
	cr_assert_eq(blx__sign(seed, "join n4", 7, signature), 0);
	cr_assert(blx__signed_by(public, "join n4", 7, signature));

	cr_assert_not(blx__signed_by(public, "join n5", 7, signature));
	cr_assert_not(blx__signed_by(public, "join n4", 6, signature));
	seed[0] ^= 1;
	cr_assert_eq(blx__sign_public(seed, public), 0);
	cr_assert_not(blx__signed_by(public, "join n4", 7, signature));
	memset(public, 0xff, sizeof public); /* not a point of the curve */
	cr_assert_not(blx__signed_by(public, "join n4", 7, signature));
}
