/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Random numbers, HMAC-SHA256 and Ed25519 signatures (RFC 8032), by the system and OpenSSL.
 * Any thread. Unless stated, functions that return int fail with BLX_ENOMEM only.
 */
#ifndef BLX_SYS_CRYPTO_H
#define BLX_SYS_CRYPTO_H

#include <blixard/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__MAC_LEN       32
#define BLX__SEED_LEN      32 /* the secret half of a key pair */
#define BLX__PUBLIC_LEN    32
#define BLX__SIGNATURE_LEN 64

/* BLX_EPERM: a sandbox forbids random numbers. The other functions have no way to report that. */
int blx__random_check(blx_error *error);

/* Fills bytes that nobody can guess. */
void blx__random_bytes(void *ret_bytes, size_t len);

/* Overwrites a secret. The compiler does not leave this out. */
void blx__wipe(void *bytes, size_t len);

/* Returns zeroed memory for a secret. Core dumps leave it out if the program has initialized
 * OpenSSL's secure heap (CRYPTO_secure_malloc_init()). NULL: out of memory. */
void *blx__secret_alloc(size_t len);

/* Wipes it, too. Allows NULL. */
void blx__secret_free(void *secret, size_t len);

int blx__mac(const void *key, size_t key_len, const void *bytes, size_t len,
	uint8_t ret_mac[BLX__MAC_LEN]);

/* Takes the same time wherever the first difference is. */
bool blx__mac_equal(const uint8_t a[BLX__MAC_LEN], const uint8_t b[BLX__MAC_LEN]);

/* Any random 32 bytes are a seed. */
int blx__sign_public(const uint8_t seed[BLX__SEED_LEN], uint8_t ret_public[BLX__PUBLIC_LEN]);
int blx__sign(const uint8_t seed[BLX__SEED_LEN], const void *bytes, size_t len,
	uint8_t ret_signature[BLX__SIGNATURE_LEN]);

/* Returns whether the owner of the seed has signed these bytes. */
bool blx__signed_by(const uint8_t public[BLX__PUBLIC_LEN], const void *bytes, size_t len,
	const uint8_t signature[BLX__SIGNATURE_LEN]);

#endif
