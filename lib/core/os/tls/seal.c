/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/seal.h"

#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/os/tls/crypto.h"
#include "core/os/tls/openssl.h"
#include "core/os/tls/openssl_gate.h"

#include <limits.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>

#define KEY_LEN  BLX__SEAL_KEY_LEN
#define TAG_LEN  BLX__SEAL_TAG_LEN
#define OVERHEAD (KEY_LEN + TAG_LEN)

static EVP_PKEY *pair_of(OSSL_LIB_CTX *lib, const uint8_t private[KEY_LEN])
{
	return lib != NULL ? EVP_PKEY_new_raw_private_key_ex(lib, "X25519", NULL, private, KEY_LEN)
			   : NULL;
}

static bool public_of(const EVP_PKEY *pair, uint8_t ret_public[KEY_LEN])
{
	size_t len = KEY_LEN;

	return pair != NULL && EVP_PKEY_get_raw_public_key(pair, ret_public, &len) == 1;
}

int blx__seal_key_complete(struct blx__seal_key *key)
{
	BLX__OPENSSL_ENTER(is_entered);
	EVP_PKEY *pair = pair_of(is_entered ? blx__openssl() : NULL, key->private);
	uint8_t public[KEY_LEN];
	bool is_done = public_of(pair, public);

	EVP_PKEY_free(pair);
	if (is_done) {
		blx__base64_put(public, sizeof public, key->public);
	}
	return is_done ? 0 : BLX_ENOMEM;
}

/* BLX_EINVAL: the other key is of low order, which OpenSSL refuses. */
static int agree(
	OSSL_LIB_CTX *lib, EVP_PKEY *own, const uint8_t other[KEY_LEN], uint8_t ret_shared[KEY_LEN])
{
	EVP_PKEY *peer = EVP_PKEY_new_raw_public_key_ex(lib, "X25519", NULL, other, KEY_LEN);
	EVP_PKEY_CTX *ctx = peer != NULL ? EVP_PKEY_CTX_new_from_pkey(lib, own, NULL) : NULL;
	size_t len = KEY_LEN;
	int rv = BLX_ENOMEM;

	if (ctx != NULL && EVP_PKEY_derive_init(ctx) == 1 &&
		EVP_PKEY_derive_set_peer(ctx, peer) == 1) {
		rv = EVP_PKEY_derive(ctx, ret_shared, &len) == 1 ? 0 : BLX_EINVAL;
	}
	EVP_PKEY_CTX_free(ctx);
	EVP_PKEY_free(peer);
	return rv;
}

/* Replaces the shared secret by the cipher's key. publics: the new key, then the recipient's. */
static int derive(OSSL_LIB_CTX *lib, uint8_t publics[2 * KEY_LEN], uint8_t key[KEY_LEN])
{
	char digest[] = "SHA256";
	char info[] = "blixard-secret/1";
	OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, key, KEY_LEN),
		OSSL_PARAM_construct_octet_string(
			OSSL_KDF_PARAM_SALT, publics, (size_t)2 * KEY_LEN),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info, sizeof info - 1),
		OSSL_PARAM_construct_end()};
	EVP_KDF *kdf = EVP_KDF_fetch(lib, "HKDF", NULL);
	EVP_KDF_CTX *ctx = kdf != NULL ? EVP_KDF_CTX_new(kdf) : NULL;
	uint8_t derived[KEY_LEN] = {0};
	bool is_done = ctx != NULL && EVP_KDF_derive(ctx, derived, KEY_LEN, params) == 1;

	memcpy(key, derived, KEY_LEN);
	blx__wipe(derived, sizeof derived);
	EVP_KDF_CTX_free(ctx);
	EVP_KDF_free(kdf);
	return is_done ? 0 : BLX_ENOMEM;
}

/* Encrypts or decrypts len bytes in place. The tag follows them. */
static int run_cipher(OSSL_LIB_CTX *lib, const uint8_t key[KEY_LEN], bool encrypts,
	const char *label, uint8_t *bytes, size_t len)
{
	static const uint8_t nonce[12]; /* each key encrypts only one value */
	EVP_CIPHER *cipher = EVP_CIPHER_fetch(lib, "AES-256-GCM", NULL);
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
	uint8_t *tag = bytes + len;
	int rv = BLX_ENOMEM;
	int done;

	if (cipher != NULL && ctx != NULL &&
		EVP_CipherInit_ex2(ctx, cipher, key, nonce, encrypts, NULL) == 1 &&
		(encrypts || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_LEN, tag) == 1) &&
		EVP_CipherUpdate(ctx, NULL, &done, (const uint8_t *)label, (int)strlen(label)) ==
			1 &&
		EVP_CipherUpdate(ctx, bytes, &done, bytes, (int)len) == 1) {
		rv = EVP_CipherFinal_ex(ctx, tag, &done) == 1 ? 0 : BLX_ECORRUPT;
	}
	if (rv == 0 && encrypts &&
		EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, TAG_LEN, tag) != 1) {
		rv = BLX_ENOMEM;
	}
	EVP_CIPHER_CTX_free(ctx);
	EVP_CIPHER_free(cipher);
	return rv;
}

/* box has the layout of a sealed value. With a recipient this encrypts, and private is the new key.
 */
static int transform(const uint8_t private[KEY_LEN], const uint8_t *recipient, const char *label,
	uint8_t *box, size_t len)
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	EVP_PKEY *own = pair_of(lib, private);
	bool encrypts = recipient != NULL;
	uint8_t publics[2 * KEY_LEN];
	uint8_t key[KEY_LEN] = {0};
	int rv = public_of(own, encrypts ? box : publics + KEY_LEN) ? 0 : BLX_ENOMEM;

	memcpy(publics, box, KEY_LEN);
	if (encrypts) {
		memcpy(publics + KEY_LEN, recipient, KEY_LEN);
	}
	rv = rv != 0 ? rv : agree(lib, own, encrypts ? recipient : box, key);
	rv = rv != 0 ? rv : derive(lib, publics, key);
	rv = rv != 0 ? rv : run_cipher(lib, key, encrypts, label, box + KEY_LEN, len - OVERHEAD);
	blx__wipe(key, sizeof key);
	EVP_PKEY_free(own);
	return rv;
}

int blx__seal(
	const char *public, const char *label, const void *value, size_t len, char *ret_sealed)
{
	size_t box_len = BLX__SEAL_PADDED(len) + OVERHEAD;
	uint8_t recipient[KEY_LEN];
	uint8_t private[KEY_LEN];
	uint8_t *box;
	int rv;

	PRE(len > 0 && len < INT_MAX / 2);

	if (strlen(public) != BLX__SEAL_PUBLIC_SIZE - 1 ||
		!blx__base64_get(public, KEY_LEN, recipient)) {
		return BLX_EINVAL;
	}
	box = blx__calloc(1, box_len);
	if (box == NULL) {
		return BLX_ENOMEM;
	}
	blx__store_u32(box + KEY_LEN, (uint32_t)len);
	memcpy(box + KEY_LEN + sizeof(uint32_t), value, len);
	blx__random_bytes(private, sizeof private);
	rv = transform(private, recipient, label, box, box_len);
	if (rv == 0) {
		blx__base64_put(box, box_len, ret_sealed);
	}
	blx__wipe(private, sizeof private);
	blx__unsealed_free(box, box_len);
	return rv;
}

int blx__unseal(const struct blx__seal_key *key, const char *label, const char *sealed,
	uint8_t **ret_value, size_t *ret_len)
{
	size_t box_len = strlen(sealed) * 3 / 4;
	uint8_t *box;
	size_t len = 0;
	int rv;

	if (box_len < BLX__SEAL_PADDED(0) + OVERHEAD || box_len > INT_MAX ||
		BLX__BASE64_LEN(box_len) != strlen(sealed)) {
		return BLX_ECORRUPT;
	}
	box = blx__malloc(box_len);
	if (box == NULL) {
		return BLX_ENOMEM;
	}
	rv = blx__base64_get(sealed, box_len, box)
		     ? transform(key->private, NULL, label, box, box_len)
		     : BLX_ECORRUPT;
	if (rv == 0) {
		len = blx__load_u32(box + KEY_LEN);
		rv = len <= box_len - OVERHEAD - sizeof(uint32_t) ? 0 : BLX_ECORRUPT;
	}
	if (rv != 0) {
		blx__unsealed_free(box, box_len);
		return rv == BLX_ENOMEM ? rv : BLX_ECORRUPT;
	}
	memmove(box, box + KEY_LEN + sizeof(uint32_t), len);
	blx__wipe(box + len, box_len - len);
	*ret_value = box;
	*ret_len = len;
	return 0;
}

void blx__unsealed_free(uint8_t *value, size_t len)
{
	if (value != NULL) {
		blx__wipe(value, len);
	}
	blx__free(value);
}
