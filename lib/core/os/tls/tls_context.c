/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/tls_context.h"

#include "core/base/assert.h"
#include "core/os/tls/openssl.h"
#include "core/os/tls/openssl_gate.h"

#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <string.h>

/* Each name follows its length, as RFC 7301 has them. */
static const char *const protocols[] = {
	[BLX__PROTOCOL_PEER] = "\x0e"
			       "blixard-peer/1",
	[BLX__PROTOCOL_CLIENT] = "\x10"
				 "blixard-client/1",
	[BLX__PROTOCOL_JOIN] = "\x0e"
			       "blixard-join/1",
};

#define PROTOCOLS_COUNT (sizeof protocols / sizeof protocols[0])

int blx__tls_ask_protocol(SSL *ssl, enum blx__protocol protocol)
{
	const char *name = protocols[protocol];

	PRE(protocol > 0 && protocol < PROTOCOLS_COUNT);

	/* This function returns 0 on success, unlike the others. */
	return SSL_set_alpn_protos(ssl, (const uint8_t *)name, (unsigned)strlen(name)) == 0
		       ? 0
		       : BLX_ENOMEM;
}

static enum blx__protocol protocol_of(const uint8_t *name, unsigned len)
{
	unsigned i;

	for (i = 1; i < PROTOCOLS_COUNT; i++) {
		if (strlen(protocols[i]) - 1 == len && memcmp(protocols[i] + 1, name, len) == 0) {
			return (enum blx__protocol)i;
		}
	}
	return 0;
}

enum blx__protocol blx__tls_protocol(const SSL *ssl)
{
	const uint8_t *name;
	unsigned len;

	SSL_get0_alpn_selected(ssl, &name, &len);
	return protocol_of(name, len);
}

/* Accepting side. The dialing side asks for one protocol. */
static int on_protocols(SSL *ssl, const uint8_t **ret_name, uint8_t *ret_len, const uint8_t *names,
	unsigned len, void *data)
{
	(void)ssl;
	(void)data;
	if (len < 1 || names[0] != len - 1 || protocol_of(names + 1, names[0]) == 0) {
		return SSL_TLSEXT_ERR_ALERT_FATAL;
	}
	*ret_name = names + 1;
	*ret_len = names[0];
	return SSL_TLSEXT_ERR_OK;
}

void blx__tls_set_judge(SSL *ssl, struct blx__tls_judge *judge)
{
	(void)SSL_set_app_data(ssl, judge); /* fails only for other indexes */
}

/* Returns whether a CA has signed the certificate and not revoked it, and it has not expired. */
static bool is_signed(X509_STORE_CTX *store)
{
	STACK_OF(X509_OBJECT) *trusted = X509_STORE_get0_objects(X509_STORE_CTX_get0_store(store));

	return sk_X509_OBJECT_num(trusted) > 0 && X509_verify_cert(store) == 1;
}

/* Clients have certificates of the same CA. To keep a client from posing as a member, the
 * certificates of members must be marked for servers. */
static bool is_for_members(X509 *cert)
{
	uint32_t uses = X509_get_extended_key_usage(cert);

	return uses != UINT32_MAX && (uses & XKU_SSL_SERVER) != 0;
}

static void name_get(X509 *cert, char ret_name[BLX__FAR_NAME_SIZE])
{
	int len = X509_NAME_get_text_by_NID(
		X509_get_subject_name(cert), NID_commonName, ret_name, BLX__FAR_NAME_SIZE);

	if (len <= 0 || (size_t)len != strlen(ret_name)) {
		ret_name[0] = '\0'; /* there is none, or it has a NUL inside */
	}
}

/* Replaces OpenSSL's check of the certificate. After this, OpenSSL checks that the other end owns
 * the key. The error that is set here determines the alert that the other end gets. */
static int on_certificate(X509_STORE_CTX *store, void *data)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
	struct blx__tls_judge *judge = SSL_get_app_data(ssl);
	X509 *cert = X509_STORE_CTX_get0_cert(store);
	struct blx__far_end claim = {.kind = BLX__FAR_KEY, .protocol = blx__tls_protocol(ssl)};

	if (claim.protocol != 0 && blx__pin_of_cert(data, cert, &claim.pin) == 0) {
		if (is_signed(store) &&
			(claim.protocol != BLX__PROTOCOL_PEER || is_for_members(cert))) {
			name_get(cert, claim.name);
		}
		if (judge->accepts(&claim, judge->data)) {
			X509_STORE_CTX_set_error(store, X509_V_OK);
			return 1;
		}
	}
	if (X509_STORE_CTX_get_error(store) == X509_V_OK) {
		X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_UNTRUSTED);
	}
	return 0;
}

/* Forbids early data and tickets, because with them a removed member could connect again without a
 * check of its key. TLS 1.3 has no renegotiation; it is forbidden as well. */
static bool context_set(SSL_CTX *context, OSSL_LIB_CTX *lib)
{
	SSL_CTX_set_options(
		context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION);
	(void)SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_security_level(context, 2);
	SSL_CTX_set_read_ahead(context, 1); /* one read instead of two for each record */
	(void)SSL_CTX_set_max_cert_list(context, BLX__TLS_CHAIN_MAX);
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	SSL_CTX_set_cert_verify_callback(context, on_certificate, lib);
	SSL_CTX_set_alpn_select_cb(context, on_protocols, NULL);
	return SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
	       SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) == 1 &&
	       SSL_CTX_set_num_tickets(context, 0) == 1 &&
	       SSL_CTX_set_max_early_data(context, 0) == 1 &&
	       SSL_CTX_set_recv_max_early_data(context, 0) == 1 &&
	       SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:"
						 "TLS_CHACHA20_POLY1305_SHA256") == 1 &&
	       SSL_CTX_set1_groups_list(context, "X25519:P-256") == 1;
}

static bool key_use(SSL_CTX *context, OSSL_LIB_CTX *lib, struct blx__credentials *credentials)
{
	X509 *next;

	if (SSL_CTX_use_certificate(context, credentials->cert) != 1 ||
		SSL_CTX_use_PrivateKey(context, credentials->pair) != 1) {
		return false;
	}
	while ((next = blx__cert_read(lib, credentials->rest)) != NULL) {
		if (SSL_CTX_add0_chain_cert(context, next) != 1) {
			X509_free(next);
			return false;
		}
	}
	return true;
}

/* Returns how many certificates and lists of revoked ones the text has. */
static int trust_add(X509_STORE *store, OSSL_LIB_CTX *lib, const char *text)
{
	BIO *bio = BIO_new_mem_buf(text, -1);
	STACK_OF(X509_INFO) *list = PEM_X509_INFO_read_bio_ex(bio, NULL, NULL, NULL, lib, NULL);
	int count = 0;
	int i;

	for (i = 0; i < sk_X509_INFO_num(list); i++) {
		const X509_INFO *info = sk_X509_INFO_value(list, i);

		if (info->x509 != NULL) {
			count += X509_STORE_add_cert(store, info->x509) == 1;
		}
		if (info->crl != NULL) {
			count += X509_STORE_add_crl(store, info->crl) == 1;
		}
	}
	sk_X509_INFO_pop_free(list, X509_INFO_free);
	BIO_free(bio);
	return count;
}

static int ca_use(
	SSL_CTX *context, OSSL_LIB_CTX *lib, const struct blx__tls_texts *texts, blx_error *error)
{
	X509_STORE *store = SSL_CTX_get_cert_store(context);

	if (texts->ca != NULL && trust_add(store, lib, texts->ca) == 0) {
		return blx__error_set(
			error, BLX_ECORRUPT, "encrypt: the file of the CA has no certificate");
	}
	if (texts->crl != NULL) {
		if (trust_add(store, lib, texts->crl) == 0) {
			return blx__error_set(error, BLX_ECORRUPT,
				"encrypt: the file of revoked certificates has no list");
		}
		(void)X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK);
	}
	return 0;
}

int blx__tls_context_create(
	const struct blx__tls_texts *texts, SSL_CTX **ret_context, blx_error *error)
{
	BLX__OPENSSL_ENTER(is_entered);
	OSSL_LIB_CTX *lib = is_entered ? blx__openssl() : NULL;
	struct blx__credentials credentials;
	SSL_CTX *context;
	int rv = 0;

	if (lib == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "encrypt: out of memory");
	}
	if (blx__credentials_read(lib, texts->key, &credentials) != 0) {
		return blx__error_set(error, BLX_ECORRUPT,
			"encrypt: the key file has no private key, or not the certificate for it");
	}
	context = SSL_CTX_new_ex(lib, NULL, TLS_method());
	if (context == NULL || !context_set(context, lib) || !key_use(context, lib, &credentials)) {
		rv = blx__error_set(error, BLX_ENOMEM, "encrypt: OpenSSL refuses the key");
	}
	blx__credentials_finish(&credentials);
	if (rv == 0) {
		rv = ca_use(context, lib, texts, error);
	}
	if (rv != 0) {
		SSL_CTX_free(context);
		return rv;
	}
	*ret_context = context;
	return 0;
}
