/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/keys.h"

#include "core/base/assert.h"
#include "core/base/hex.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"
#include "core/os/tls/crypto.h"
#include "core/os/tls/openssl.h"
#include "core/os/tls/openssl_gate.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define CERT_NAME "blixard"

/* ---- the text ---- */

/* The certificate is valid at any time (RFC 5280, 4.1.2.5), so that a wrong clock locks nobody
 * out. To revoke a key, its pin is removed. */
static bool cert_fill(X509 *cert, EVP_PKEY *pair)
{
	X509_NAME *owner = X509_get_subject_name(cert);
	uint64_t serial;

	blx__random_bytes(&serial, sizeof serial);
	return X509_set_version(cert, X509_VERSION_3) == 1 &&
	       ASN1_INTEGER_set_uint64(X509_get_serialNumber(cert), serial >> 1 | 1) == 1 &&
	       ASN1_TIME_set_string(X509_getm_notBefore(cert), "20000101000000Z") == 1 &&
	       ASN1_TIME_set_string(X509_getm_notAfter(cert), "99991231235959Z") == 1 &&
	       X509_NAME_add_entry_by_txt(
		       owner, "CN", MBSTRING_UTF8, (const uint8_t *)CERT_NAME, -1, -1, 0) == 1 &&
	       X509_set_issuer_name(cert, owner) == 1 && X509_set_pubkey(cert, pair) == 1 &&
	       X509_sign(cert, pair, EVP_sha256()) > 0;
}

/* Returns the text, or NULL without memory. */
static char *text_of(EVP_PKEY *pair, X509 *cert)
{
	BIO *bio = BIO_new(BIO_s_secmem());
	char *text = NULL;
	char *data;

	if (bio != NULL && PEM_write_bio_PKCS8PrivateKey(bio, pair, NULL, NULL, 0, NULL, NULL) &&
		PEM_write_bio_X509(bio, cert)) {
		long len = BIO_get_mem_data(bio, &data);

		text = blx__strndup(data, (size_t)len);
	}
	BIO_free(bio);
	return text;
}

static int keypair_generate(struct blx__keypair *ret_key, blx_error *error)
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	EVP_PKEY *pair = lib != NULL ? EVP_PKEY_Q_keygen(lib, NULL, "EC", "P-256") : NULL;
	X509 *cert = lib != NULL ? X509_new_ex(lib, NULL) : NULL;
	struct blx__keypair key = {0};

	if (pair != NULL && cert != NULL && cert_fill(cert, pair) &&
		blx__pin_of_cert(lib, cert, &key.pin) == 0) {
		key.text = text_of(pair, cert);
	}
	X509_free(cert);
	EVP_PKEY_free(pair);
	if (key.text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "make a key: out of memory");
	}
	*ret_key = key;
	return 0;
}

int blx__keypair_make(struct blx__keypair *ret_key, blx_error *error)
{
	int rv = blx__random_check(error);

	return rv != 0 ? rv : keypair_generate(ret_key, error);
}

/* Returns the pin of the certificate if it belongs to the private key. */
static int pin_of_text(OSSL_LIB_CTX *lib, const char *text, struct blx__pin *ret_pin)
{
	struct blx__credentials credentials;
	int rv = blx__credentials_read(lib, text, &credentials);

	if (rv != 0) {
		return rv;
	}
	rv = blx__pin_of_cert(lib, credentials.cert, ret_pin);
	blx__credentials_finish(&credentials);
	return rv;
}

int blx__keypair_parse(const char *text, struct blx__keypair *ret_key, blx_error *error)
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	struct blx__keypair key = {0};
	int rv = lib != NULL ? pin_of_text(lib, text, &key.pin) : BLX_ENOMEM;

	if (rv == 0) {
		key.text = blx__strdup(text);
		rv = key.text != NULL ? 0 : BLX_ENOMEM;
	}
	if (rv != 0) {
		return blx__error_set(error, rv, "read a key: %s",
			rv == BLX_ENOMEM ? "out of memory"
					 : "not a private key and the certificate for it (PEM)");
	}
	*ret_key = key;
	return 0;
}

void blx__keypair_finish(struct blx__keypair *key)
{
	if (key->text != NULL) {
		blx__wipe(key->text, strlen(key->text));
	}
	blx__free(key->text);
	*key = (struct blx__keypair){0};
}

/* ---- the file ---- */

int blx__keypair_write(const struct blx__files *files, const char *dir,
	const struct blx__keypair *key, blx_error *error)
{
	PRE(key->text != NULL);

	return blx__private_write(files, dir, BLX__KEY_FILE, key->text, error);
}

int blx__keypair_read(const struct blx__files *files, const char *dir, struct blx__keypair *ret_key,
	blx_error *error)
{
	char *text;
	int rv = blx__private_read(files, dir, BLX__KEY_FILE, &text, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__keypair_parse(text, ret_key, NULL);
	blx__private_free(text);
	if (rv == BLX_ECORRUPT) {
		return blx__error_set(error, rv,
			"read %s/" BLX__KEY_FILE ": not a private key and the certificate for it; "
			"restore the file from a copy, or make a new key",
			dir);
	}
	return rv == 0 ? 0
		       : blx__error_set(error, rv, "read %s/" BLX__KEY_FILE ": out of memory", dir);
}

int blx__keypair_create(
	const struct blx__files *files, const char *dir, struct blx__pin *ret_pin, blx_error *error)
{
	struct blx__keypair key;
	int rv = blx__keypair_pin(files, dir, &key.pin, error);

	if (rv == 0 || rv == BLX_ECORRUPT) {
		return blx__error_set(error, BLX_EINUSE,
			"make a key in %s: " BLX__KEY_FILE " exists already", dir);
	}
	if (rv != BLX_ENOENT) {
		return rv; /* there may be a key */
	}
	(void)blx__error_leave(0, error);
	rv = blx__keypair_make(&key, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__keypair_write(files, dir, &key, error);
	if (rv == 0) {
		*ret_pin = key.pin;
	}
	blx__keypair_finish(&key);
	return rv;
}

int blx__keypair_pin(
	const struct blx__files *files, const char *dir, struct blx__pin *ret_pin, blx_error *error)
{
	struct blx__keypair key;
	int rv = blx__keypair_read(files, dir, &key, error);

	if (rv == 0) {
		*ret_pin = key.pin;
		blx__keypair_finish(&key);
	}
	return rv;
}

/* ---- the secret of the cluster ---- */

int blx__secret_write(const struct blx__files *files, const char *dir,
	const uint8_t secret[BLX__SECRET_LEN], blx_error *error)
{
	char text[2 * BLX__SECRET_LEN + 1];
	int rv;

	blx__hex_encode(secret, BLX__SECRET_LEN, text);
	rv = blx__private_write(files, dir, BLX__SECRET_FILE, text, error);
	blx__wipe(text, sizeof text);
	return rv;
}

int blx__secret_read(const struct blx__files *files, const char *dir,
	uint8_t ret_secret[BLX__SECRET_LEN], blx_error *error)
{
	char *text;
	int rv = blx__private_read(files, dir, BLX__SECRET_FILE, &text, error);

	if (rv != 0) {
		return rv;
	}
	if (!blx__hex_decode(text, ret_secret, BLX__SECRET_LEN)) {
		rv = blx__error_set(error, BLX_ECORRUPT,
			"read %s/" BLX__SECRET_FILE ": damaged; copy the file from another member",
			dir);
	}
	blx__private_free(text);
	return rv;
}
