/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Functions for the files of this layer that use OpenSSL. Any thread, within os/tls/openssl_gate.h.
 */
#ifndef BLX_SYS_OPENSSL_H
#define BLX_SYS_OPENSSL_H

#include "core/base/pin.h"

#include <openssl/types.h>

/* Returns the library context of all our uses of OpenSSL. It is not the default one, which the
 * process may configure for other purposes. NULL: out of memory. */
OSSL_LIB_CTX *blx__openssl(void);

/* A private key and the certificate for it. */
struct blx__credentials {
	EVP_PKEY *pair; /* owned */
	X509 *cert;     /* owned */
	BIO *rest;      /* owned; what follows the certificate */
};

/* Reads both from a text (PEM), in any order. The text must stay until the end. BLX_ECORRUPT: one
 * is missing, or they do not belong together. */
int blx__credentials_read(
	OSSL_LIB_CTX *lib, const char *text, struct blx__credentials *ret_credentials);
void blx__credentials_finish(struct blx__credentials *credentials);

/* Returns the next certificate. The caller frees it. NULL: there is none, or it is damaged. */
X509 *blx__cert_read(OSSL_LIB_CTX *lib, BIO *bio);

/* Returns the pin of the certificate's key. BLX_ENOMEM. */
int blx__pin_of_cert(OSSL_LIB_CTX *lib, X509 *cert, struct blx__pin *ret_pin);

#endif
