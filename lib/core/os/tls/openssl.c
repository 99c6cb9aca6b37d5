/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/openssl.h"

#include <blixard/error.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdatomic.h>
#include <string.h>

/* It is global and stays until the process ends. OpenSSL keeps numbers for each thread that has
 * used a context, and frees them when the thread ends. If the context were gone by then, the
 * process would crash, and a host program may run a member on any of its threads. */
static _Atomic(OSSL_LIB_CTX *) shared;

OSSL_LIB_CTX *blx__openssl(void)
{
	OSSL_LIB_CTX *lib = atomic_load(&shared);
	OSSL_LIB_CTX *made;

	if (lib != NULL) {
		return lib;
	}
	made = OSSL_LIB_CTX_new();
	if (made != NULL && !atomic_compare_exchange_strong(&shared, &lib, made)) {
		OSSL_LIB_CTX_free(made); /* another thread was faster */
		return lib;
	}
	return made;
}

/* Gives no password to OpenSSL, which would ask at the terminal. */
static int on_password(char *buf, int size, int is_write, void *data)
{
	(void)buf;
	(void)size;
	(void)is_write;
	(void)data;
	return -1;
}

X509 *blx__cert_read(OSSL_LIB_CTX *lib, BIO *bio)
{
	X509 *cert = X509_new_ex(lib, NULL);

	if (PEM_read_bio_X509(bio, &cert, on_password, NULL) == NULL) {
		X509_free(cert); /* not always; then it is NULL now */
		return NULL;
	}
	return cert;
}

/* ---- private keys --------------------------------------------------------------------
 *
 * OpenSSL's own reader leaves copies of a private key in memory that it has freed. A key of the
 * kind that keys.c makes is therefore taken apart here. */

#define SCALAR_LEN 32
#define POINT_LEN  65

/* A P-256 key in DER (RFC 5915), as OpenSSL writes it in PKCS #8. */
struct __attribute__((packed)) ec_key {
	uint8_t head[7];
	uint8_t scalar[SCALAR_LEN];
	uint8_t between[5];
	uint8_t point[POINT_LEN];
};

static const struct ec_key *ec_key_of(const PKCS8_PRIV_KEY_INFO *info)
{
	static const uint8_t head[] = {0x30, 0x6b, 0x02, 0x01, 0x01, 0x04, SCALAR_LEN};
	static const uint8_t between[] = {0xa1, 0x44, 0x03, 0x42, 0x00};
	const ASN1_OBJECT *algorithm;
	const uint8_t *der;
	const struct ec_key *key;
	int len;

	if (PKCS8_pkey_get0(&algorithm, &der, &len, NULL, info) != 1 ||
		OBJ_obj2nid(algorithm) != NID_X9_62_id_ecPublicKey || len != sizeof *key) {
		return NULL;
	}
	key = (const struct ec_key *)der;
	return memcmp(key->head, head, sizeof head) == 0 &&
			       memcmp(key->between, between, sizeof between) == 0
		       ? key
		       : NULL;
}

static EVP_PKEY *pair_of(OSSL_LIB_CTX *lib, const struct ec_key *key)
{
	OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(lib, "EC", NULL);
	BIGNUM *scalar = BN_secure_new();
	OSSL_PARAM *params = NULL;
	EVP_PKEY *pair = NULL;

	if (build != NULL && scalar != NULL && BN_bin2bn(key->scalar, SCALAR_LEN, scalar) != NULL &&
		OSSL_PARAM_BLD_push_utf8_string(
			build, OSSL_PKEY_PARAM_GROUP_NAME, SN_X9_62_prime256v1, 0) == 1 &&
		OSSL_PARAM_BLD_push_octet_string(
			build, OSSL_PKEY_PARAM_PUB_KEY, key->point, POINT_LEN) == 1 &&
		OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_PRIV_KEY, scalar) == 1) {
		params = OSSL_PARAM_BLD_to_param(build);
	}
	if (params != NULL && context != NULL && EVP_PKEY_fromdata_init(context) == 1) {
		(void)EVP_PKEY_fromdata(context, &pair, EVP_PKEY_KEYPAIR, params);
	}
	OSSL_PARAM_free(params);
	OSSL_PARAM_BLD_free(build);
	BN_clear_free(scalar);
	EVP_PKEY_CTX_free(context);
	return pair;
}

/* Returns NULL if the text has no such key. */
static EVP_PKEY *own_pair_read(OSSL_LIB_CTX *lib, BIO *bio)
{
	uint8_t *der = NULL;
	long len = 0;
	const uint8_t *at;
	PKCS8_PRIV_KEY_INFO *info;
	const struct ec_key *key;
	EVP_PKEY *pair;

	if (PEM_bytes_read_bio_secmem(
		    &der, &len, NULL, PEM_STRING_PKCS8INF, bio, on_password, NULL) != 1) {
		return NULL;
	}
	at = der;
	info = d2i_PKCS8_PRIV_KEY_INFO(NULL, &at, len);
	key = info != NULL ? ec_key_of(info) : NULL;
	pair = key != NULL ? pair_of(lib, key) : NULL;
	PKCS8_PRIV_KEY_INFO_free(info); /* wipes it */
	OPENSSL_secure_clear_free(der, (size_t)len);
	return pair;
}

static EVP_PKEY *pair_read(OSSL_LIB_CTX *lib, BIO *bio)
{
	EVP_PKEY *pair = own_pair_read(lib, bio);

	(void)BIO_reset(bio);
	return pair != NULL ? pair
			    : PEM_read_bio_PrivateKey_ex(bio, NULL, on_password, NULL, lib, NULL);
}

int blx__credentials_read(
	OSSL_LIB_CTX *lib, const char *text, struct blx__credentials *ret_credentials)
{
	BIO *bio = BIO_new_mem_buf(text, -1);
	struct blx__credentials read = {
		.pair = bio != NULL ? pair_read(lib, bio) : NULL, .rest = bio};

	(void)BIO_reset(bio);
	read.cert = blx__cert_read(lib, bio);
	if (read.pair == NULL || read.cert == NULL ||
		X509_check_private_key(read.cert, read.pair) != 1) {
		blx__credentials_finish(&read);
		ERR_clear_error();
		return BLX_ECORRUPT;
	}
	*ret_credentials = read;
	return 0;
}

void blx__credentials_finish(struct blx__credentials *credentials)
{
	X509_free(credentials->cert);
	EVP_PKEY_free(credentials->pair);
	BIO_free(credentials->rest);
	*credentials = (struct blx__credentials){.pair = NULL};
}

int blx__pin_of_cert(OSSL_LIB_CTX *lib, X509 *cert, struct blx__pin *ret_pin)
{
	uint8_t *der = NULL;
	int len = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(cert), &der);
	struct blx__pin pin;
	int is_done = len > 0 &&
		      EVP_Q_digest(lib, "SHA256", NULL, der, (size_t)len, pin.bytes, NULL) == 1;

	OPENSSL_free(der);
	if (!is_done) {
		return BLX_ENOMEM;
	}
	*ret_pin = pin;
	return 0;
}
