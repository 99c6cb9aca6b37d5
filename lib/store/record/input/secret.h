/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record of a secret, at /:secrets/<name>. A client encrypts the value for the public key at
 * /:secret-key (os/tls/seal.h), so the store never has the plain text or a key that decrypts it.
 * Both exist from cluster version 4 on. Pure.
 */
#ifndef BLX_RECORD_SECRET_H
#define BLX_RECORD_SECRET_H

#include "store/kv/txn.h"
#include "store/record/table/fields.h"

#define BLX__SECRETS_DIR      ":secrets"
#define BLX__SECRET_KEY       ":secret-key"

#define BLX__SECRET_NAME_SIZE 128

/* A public key in base64, with its NUL. */
#define BLX__SECRET_KEY_SIZE 44

/* Holds the sealed form of the longest value. */
#define BLX__SECRET_SEALED_SIZE 44032

struct blx__secret {
	/* These two identify the value. They stay when it is encrypted for another key. */
	int64_t version;
	int64_t updated_at;
	char key[BLX__SECRET_KEY_SIZE];
	char sealed[BLX__SECRET_SEALED_SIZE];
	int is_binary; /* the value cannot be a variable. Earlier clients do not set it */
	char *extra;
};

extern const struct blx__record blx__secret_record;

#define BLX__SECRET_NAME_MUST_BE                                                                   \
	"the name of a secret, such as app/db: up to 127 letters, digits and \"_-./\""

bool blx__secret_name_ok(const char *name);

/* Returns whether the key is that of the public key, or at or below /:secrets. */
bool blx__secret_key_is(const uint8_t *key, size_t key_len);

/* Sets *ret_secret to a record without extra; free it with blx__free(). BLX_EINVAL, BLX_ENOMEM. */
int blx__secret_decode(
	const void *value, size_t len, struct blx__secret **ret_secret, blx_error *error);

/* Refuses a value there that has not the form of a secret, such as its plain text. */
blx__put_check blx__secret_put_check;

#endif
