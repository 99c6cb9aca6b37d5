/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/crypto.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/os/tls/openssl.h"
#include "core/os/tls/openssl_gate.h"

#include <blixard/error.h>
#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <string.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ENTROPY_MAX 256 /* of one getentropy() */

int blx__random_check(blx_error *error)
{
	uint8_t byte;

	/* From glibc 2.41 on, getrandom() may answer without the system call that getentropy()
	 * needs. */
	if (syscall(SYS_getrandom, &byte, (size_t)0, 0U) == 0 || errno == EINTR) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"get random numbers: %s; allow getrandom() in the sandbox of this process",
		strerror(errno));
}

void blx__random_bytes(void *ret_bytes, size_t len)
{
	uint8_t *bytes = ret_bytes;

	while (len > 0) {
		size_t part = len < ENTROPY_MAX ? len : ENTROPY_MAX;

		if (getentropy(bytes, part) != 0) {
			IMPOSSIBLE("getentropy() fails only on kernels older than 3.17");
		}
		bytes += part;
		len -= part;
	}
}

void blx__wipe(void *bytes, size_t len)
{
	explicit_bzero(bytes, len);
}

void *blx__secret_alloc(size_t len)
{
	return OPENSSL_secure_zalloc(len);
}

void blx__secret_free(void *secret, size_t len)
{
	OPENSSL_secure_clear_free(secret, len);
}

int blx__mac(const void *key, size_t key_len, const void *bytes, size_t len,
	uint8_t ret_mac[BLX__MAC_LEN])
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	uint8_t mac[BLX__MAC_LEN];
	size_t mac_len = 0;
	bool is_done = lib != NULL && EVP_Q_mac(lib, "HMAC", NULL, "SHA256", NULL, key, key_len,
					      bytes, len, mac, sizeof mac, &mac_len) != NULL;

	if (!is_done) {
		return BLX_ENOMEM;
	}
	POST(mac_len == sizeof mac);
	memcpy(ret_mac, mac, sizeof mac);
	return 0;
}

bool blx__mac_equal(const uint8_t a[BLX__MAC_LEN], const uint8_t b[BLX__MAC_LEN])
{
	return CRYPTO_memcmp(a, b, BLX__MAC_LEN) == 0;
}

/* NULL: out of memory. */
static EVP_PKEY *pair_of(OSSL_LIB_CTX *lib, const uint8_t seed[BLX__SEED_LEN])
{
	return lib != NULL
		       ? EVP_PKEY_new_raw_private_key_ex(lib, "ED25519", NULL, seed, BLX__SEED_LEN)
		       : NULL;
}

int blx__sign_public(const uint8_t seed[BLX__SEED_LEN], uint8_t ret_public[BLX__PUBLIC_LEN])
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	EVP_PKEY *key = pair_of(lib, seed);
	size_t len = BLX__PUBLIC_LEN;
	bool is_done = key != NULL && EVP_PKEY_get_raw_public_key(key, ret_public, &len) == 1;

	EVP_PKEY_free(key);
	return is_done ? 0 : BLX_ENOMEM;
}

int blx__sign(const uint8_t seed[BLX__SEED_LEN], const void *bytes, size_t len,
	uint8_t ret_signature[BLX__SIGNATURE_LEN])
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	EVP_PKEY *key = pair_of(lib, seed);
	EVP_MD_CTX *ctx = key != NULL ? EVP_MD_CTX_new() : NULL;
	size_t signature_len = BLX__SIGNATURE_LEN;
	bool is_done = key != NULL && ctx != NULL &&
		       EVP_DigestSignInit_ex(ctx, NULL, NULL, lib, NULL, key, NULL) == 1 &&
		       EVP_DigestSign(ctx, ret_signature, &signature_len, bytes, len) == 1;

	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(key);
	return is_done ? 0 : BLX_ENOMEM;
}

bool blx__signed_by(const uint8_t public[BLX__PUBLIC_LEN], const void *bytes, size_t len,
	const uint8_t signature[BLX__SIGNATURE_LEN])
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	EVP_PKEY *key = lib != NULL ? EVP_PKEY_new_raw_public_key_ex(
					      lib, "ED25519", NULL, public, BLX__PUBLIC_LEN)
				    : NULL;
	EVP_MD_CTX *ctx = key != NULL ? EVP_MD_CTX_new() : NULL;
	bool is_valid = key != NULL && ctx != NULL &&
			EVP_DigestVerifyInit_ex(ctx, NULL, NULL, lib, NULL, key, NULL) == 1 &&
			EVP_DigestVerify(ctx, signature, BLX__SIGNATURE_LEN, bytes, len) == 1;

	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(key);
	return is_valid;
}
