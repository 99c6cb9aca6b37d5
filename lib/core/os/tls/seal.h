/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Public-key encryption of small values. Each value gets a new X25519 key. HKDF-SHA256 derives a
 * key for AES-256-GCM from the shared secret and both public keys. A label is authenticated with
 * the value, which is padded to a multiple of 64 bytes. Keys and sealed values are base64. Any
 * thread.
 *
 *	sealed = new public key | encrypted (u32 length, value, zeros) | tag
 */
#ifndef BLX_SYS_SEAL_H
#define BLX_SYS_SEAL_H

#include "core/base/base64.h"
#include "core/base/error.h"

#define BLX__SEAL_KEY_LEN     32
#define BLX__SEAL_PUBLIC_SIZE (BLX__BASE64_LEN(BLX__SEAL_KEY_LEN) + 1)
#define BLX__SEAL_TAG_LEN     16

#define BLX__SEAL_PADDED(len) (((size_t)(len) + 4 + 63) / 64 * 64)
/* The size of the sealed form of len bytes, with its NUL. */
#define BLX__SEALED_SIZE(len)                                                                      \
	(BLX__BASE64_LEN(BLX__SEAL_KEY_LEN + BLX__SEAL_PADDED(len) + BLX__SEAL_TAG_LEN) + 1)

struct blx__seal_key {
	uint8_t private[BLX__SEAL_KEY_LEN]; /* any random bytes */
	char public[BLX__SEAL_PUBLIC_SIZE];
};

/* Sets key->public. BLX_ENOMEM. */
int blx__seal_key_complete(struct blx__seal_key *key);

/* ret_sealed has BLX__SEALED_SIZE(len) bytes. BLX_EINVAL: public is no usable key. BLX_ENOMEM. */
int blx__seal(
	const char *public, const char *label, const void *value, size_t len, char *ret_sealed);

/* Free *ret_value with blx__unsealed_free(). BLX_ECORRUPT: it was changed, or was sealed with
 * another key or label. BLX_ENOMEM. */
int blx__unseal(const struct blx__seal_key *key, const char *label, const char *sealed,
	uint8_t **ret_value, size_t *ret_len);
/* Wipes the value first. NULL is allowed. */
void blx__unsealed_free(uint8_t *value, size_t len);

/* ---- seal_file.c: a file with a private key on each line, the newest last ---- */

#define BLX__SEAL_KEYS_MAX 32

struct blx__seal_keys {
	size_t count; /* at least 1 */
	struct blx__seal_key keys[BLX__SEAL_KEYS_MAX];
};

/* Errors as for blx__private_read(), and BLX_ECORRUPT. No message has a part of the file. */
int blx__seal_keys_read(const char *path, struct blx__seal_keys **ret_keys, blx_error *error);
/* NULL is allowed. */
void blx__seal_keys_free(struct blx__seal_keys *keys);

/* NULL: there is no such key. */
const struct blx__seal_key *blx__seal_keys_find(
	const struct blx__seal_keys *keys, const char *public);

/* Adds a new key to the file, which need not exist. */
int blx__seal_keys_add(const char *path, char ret_public[BLX__SEAL_PUBLIC_SIZE], blx_error *error);

#endif
