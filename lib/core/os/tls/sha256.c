/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/sha256.h"

#include "core/base/hex.h"
#include "core/os/tls/openssl.h"
#include "core/os/tls/openssl_gate.h"

#include <blixard/error.h>
#include <openssl/evp.h>

void blx__sha256_init(struct blx__sha256 *hash)
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	EVP_MD *type = lib != NULL ? EVP_MD_fetch(lib, "SHA256", NULL) : NULL;

	*hash = (struct blx__sha256){.has_failed = true};
	if (type != NULL) {
		hash->context = EVP_MD_CTX_new();
		hash->has_failed =
			hash->context == NULL || EVP_DigestInit_ex(hash->context, type, NULL) != 1;
		EVP_MD_free(type);
	}
}

void blx__sha256_add(struct blx__sha256 *hash, const void *bytes, size_t len)
{
	BLX__OPENSSL_ENTER(is_entered);

	hash->has_failed =
		hash->has_failed || !is_entered || EVP_DigestUpdate(hash->context, bytes, len) != 1;
}

int blx__sha256_finish(struct blx__sha256 *hash, char ret_digest[BLX__DIGEST_SIZE])
{
	BLX__OPENSSL_ENTER(is_entered);
	uint8_t sum[BLX__DIGEST_SIZE / 2];
	bool is_done = is_entered && !hash->has_failed &&
		       EVP_DigestFinal_ex(hash->context, sum, NULL) == 1;

	if (is_entered) {
		EVP_MD_CTX_free(hash->context);
	}
	hash->context = NULL;
	if (!is_done) {
		return BLX_ENOMEM;
	}
	blx__hex_encode(sum, sizeof sum, ret_digest);
	return 0;
}
