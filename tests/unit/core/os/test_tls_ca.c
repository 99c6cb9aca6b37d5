/* SPDX-License-Identifier: Apache-2.0 */
/* Two ends that know each other by names that a CA has signed. */
#include "core/os/tls/tls_codec.h"

#include "core/base/mem.h"
#include "core/os/tls/openssl.h"
#include "core/os/tls/tls_context.h"
#include "support/test.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <string.h>

#define DAY    86400L
#define MEMBER "serverAuth,clientAuth"
#define CLIENT "clientAuth"

struct ca {
	EVP_PKEY *pair;
	X509 *cert;
	char *text;
};

static OSSL_LIB_CTX *lib;
static struct ca ca;
static struct ca other_ca;
static char *crl; /* NULL: none */
static struct blx__far_end seen;
static blx_error dials_why;
static blx_error listens_why;

/* ---- certificates ---- */

static char *text_of(BIO *bio)
{
	char *data;
	long len = BIO_get_mem_data(bio, &data);
	char *text = blx__strndup(data, (size_t)len);

	BIO_free(bio);
	return text;
}

/* Makes a certificate that is valid until the given time from now. uses NULL: it is a CA's. */
static X509 *cert_make(
	EVP_PKEY *pair, const char *name, const char *uses, long serial, long until, struct ca *by)
{
	X509 *cert = X509_new_ex(lib, NULL);
	X509_NAME *owner = X509_get_subject_name(cert);
	X509_EXTENSION *ext = X509V3_EXT_conf_nid(NULL, NULL,
		uses != NULL ? NID_ext_key_usage : NID_basic_constraints,
		uses != NULL ? uses : "critical,CA:TRUE");

	(void)X509_set_version(cert, X509_VERSION_3);
	(void)ASN1_INTEGER_set(X509_get_serialNumber(cert), serial);
	(void)X509_gmtime_adj(X509_getm_notBefore(cert), -DAY);
	(void)X509_gmtime_adj(X509_getm_notAfter(cert), until);
	(void)X509_NAME_add_entry_by_txt(
		owner, "CN", MBSTRING_UTF8, (const uint8_t *)name, -1, -1, 0);
	(void)X509_set_issuer_name(
		cert, by->cert != NULL ? X509_get_subject_name(by->cert) : owner);
	(void)X509_set_pubkey(cert, pair);
	(void)X509_add_ext(cert, ext, -1);
	X509_EXTENSION_free(ext);
	cr_assert_gt(X509_sign(cert, by->pair, EVP_sha256()), 0);
	return cert;
}

static void ca_make(struct ca *to, const char *name)
{
	BIO *bio = BIO_new(BIO_s_mem());

	to->pair = EVP_PKEY_Q_keygen(lib, NULL, "EC", "P-256");
	to->cert = cert_make(to->pair, name, NULL, 1, DAY, to);
	cr_assert_eq(PEM_write_bio_X509(bio, to->cert), 1);
	to->text = text_of(bio);
}

static void ca_free(struct ca *of)
{
	EVP_PKEY_free(of->pair);
	X509_free(of->cert);
	blx__free(of->text);
	*of = (struct ca){.pair = NULL};
}

static void revoke(long serial)
{
	X509_CRL *list = X509_CRL_new();
	X509_REVOKED *entry = X509_REVOKED_new();
	ASN1_INTEGER *number = ASN1_INTEGER_new();
	ASN1_TIME *now = X509_gmtime_adj(NULL, -DAY);
	ASN1_TIME *next = X509_gmtime_adj(NULL, DAY);
	BIO *bio = BIO_new(BIO_s_mem());

	(void)ASN1_INTEGER_set(number, serial);
	(void)X509_REVOKED_set_serialNumber(entry, number);
	(void)X509_REVOKED_set_revocationDate(entry, now);
	(void)X509_CRL_set_version(list, X509_CRL_VERSION_2);
	(void)X509_CRL_set_issuer_name(list, X509_get_subject_name(ca.cert));
	(void)X509_CRL_set1_lastUpdate(list, now);
	(void)X509_CRL_set1_nextUpdate(list, next);
	(void)X509_CRL_add0_revoked(list, entry);
	cr_assert_gt(X509_CRL_sign(list, ca.pair, EVP_sha256()), 0);
	cr_assert_eq(PEM_write_bio_X509_CRL(bio, list), 1);
	crl = text_of(bio);
	ASN1_INTEGER_free(number);
	ASN1_TIME_free(now);
	ASN1_TIME_free(next);
	X509_CRL_free(list);
}

/* ---- the ends ---- */

struct who {
	const char *name;
	const char *uses;
	long serial;
	long until;
	struct ca *by;
};

static SSL_CTX *context_of(const struct who *who)
{
	EVP_PKEY *pair = EVP_PKEY_Q_keygen(lib, NULL, "EC", "P-256");
	X509 *cert = cert_make(pair, who->name, who->uses, who->serial, who->until, who->by);
	BIO *bio = BIO_new(BIO_s_mem());
	struct blx__tls_texts texts = {.ca = ca.text, .crl = crl};
	SSL_CTX *context;
	char *key;

	cr_assert(PEM_write_bio_PKCS8PrivateKey(bio, pair, NULL, NULL, 0, NULL, NULL));
	cr_assert(PEM_write_bio_X509(bio, cert));
	key = text_of(bio);
	texts.key = key;
	cr_assert_eq(
		blx__tls_context_create(&texts, &context, &dials_why), 0, "%s", dials_why.message);
	blx__free(key);
	X509_free(cert);
	EVP_PKEY_free(pair);
	return context;
}

/* Trusts whoever has a name. */
static bool is_trusted(const struct blx__far_end *peer, void *data)
{
	seen = *peer;
	return peer->name[0] != '\0';
}

/* Hands over what one end has to say. */
static int pass(struct blx__tls_codec *from, struct blx__tls_codec *to, blx_error *why)
{
	struct blx__buf bytes = from->out;
	struct blx__buf plain;
	int rv;

	blx__buf_init(&from->out);
	blx__buf_init(&plain);
	rv = blx__tls_receive(to, bytes.data, bytes.len, &plain, why);
	blx__buf_finish(&bytes);
	blx__buf_finish(&plain);
	return rv;
}

static enum blx__protocol protocol;

/* Returns whether both accept each other. expected: the name that the dialing side asks for. */
static bool meet(const struct who *dials, const struct who *listens, const char *expected)
{
	struct blx__channel channel = {.protocol = protocol};
	struct blx__trust trust = {.is_trusted = is_trusted};
	SSL_CTX *contexts[2] = {context_of(dials), context_of(listens)};
	struct blx__tls_codec a;
	struct blx__tls_codec b;
	bool is_met;

	strcpy(channel.name, expected);
	cr_assert_eq(blx__tls_codec_init(&a, contexts[0], &channel, NULL), 0);
	cr_assert_eq(blx__tls_codec_init(&b, contexts[1], NULL, &trust), 0);
	cr_assert_eq(blx__tls_receive(&a, NULL, 0, NULL, &dials_why), 0);
	is_met = pass(&a, &b, &listens_why) == 0 && pass(&b, &a, &dials_why) == 0 &&
		 pass(&a, &b, &listens_why) == 0 && b.is_open;
	if (!is_met && b.out.len > 0) {
		cr_assert_neq(pass(&b, &a, &dials_why), 0, "the alert");
	}
	blx__tls_codec_finish(&a);
	blx__tls_codec_finish(&b);
	SSL_CTX_free(contexts[0]);
	SSL_CTX_free(contexts[1]);
	return is_met;
}

static void begin(void)
{
	lib = blx__openssl();
	ca_make(&ca, "the CA");
	ca_make(&other_ca, "another CA");
	crl = NULL;
	protocol = BLX__PROTOCOL_PEER;
	seen = (struct blx__far_end){.kind = BLX__FAR_UNKNOWN};
	blx_error_init(&dials_why);
	blx_error_init(&listens_why);
}

static void end(void)
{
	ca_free(&ca);
	ca_free(&other_ca);
	blx__free(crl);
}

#define CA_TEST(test_name) Test(tls_ca, test_name, .init = begin, .fini = end, .timeout = 60)

static const struct who member_a = {"a", MEMBER, 10, DAY, &ca};
static const struct who member_b = {"b", MEMBER, 11, DAY, &ca};

CA_TEST(members_know_each_other_by_name)
{
	cr_assert(meet(&member_a, &member_b, "b"), "%s %s", dials_why.message, listens_why.message);
	cr_assert_str_eq(seen.name, "a");
	cr_assert(meet(&member_a, &member_b, ""), "any member will do");
}

CA_TEST(other_member_than_the_expected_one_is_refused)
{
	cr_assert_not(meet(&member_a, &member_b, "c"));
	cr_assert_eq(dials_why.code, BLX_EPERM);
}

CA_TEST(client_with_the_name_of_a_member_is_none)
{
	struct who client = {"a", CLIENT, 12, DAY, &ca};

	cr_assert_not(meet(&client, &member_b, "b"));
	cr_assert_eq(listens_why.code, BLX_EPERM);
	cr_assert_str_eq(seen.name, "");
}

/* All clients of a cluster have certificates of its CA. */
CA_TEST(client_takes_no_other_client_for_a_member)
{
	struct who client = {"a", CLIENT, 12, DAY, &ca};

	protocol = BLX__PROTOCOL_CLIENT;
	cr_assert(meet(&client, &member_b, ""), "%s", listens_why.message);
	cr_assert_str_eq(seen.name, "a");
	cr_assert_not(meet(&client, &client, ""));
	cr_assert_eq(dials_why.code, BLX_EPERM);
}

CA_TEST(certificate_of_another_ca_is_refused)
{
	struct who stranger = {"a", MEMBER, 10, DAY, &other_ca};

	cr_assert_not(meet(&stranger, &member_b, "b"));
	cr_assert_eq(listens_why.code, BLX_EPERM);
	cr_assert_eq(dials_why.code, BLX_EPERM, "%s", dials_why.message);
}

CA_TEST(expired_certificate_is_refused_by_that_word)
{
	struct who late = {"a", MEMBER, 10, -60, &ca};

	cr_assert_not(meet(&late, &member_b, "b"));
	cr_assert_str_eq(
		listens_why.message, "the certificate of the other end: certificate has expired");
	cr_assert_str_eq(dials_why.message, "the certificate of this end has expired, or its CA or "
					    "revocation list at the other "
					    "end has");
}

CA_TEST(revoked_certificate_is_refused_by_that_word)
{
	revoke(10);
	cr_assert_not(meet(&member_a, &member_b, "b"));
	cr_assert_str_eq(
		listens_why.message, "the certificate of the other end: certificate revoked");
	cr_assert_str_eq(dials_why.message, "the certificate of this end was revoked");
}

CA_TEST(file_without_certificates_is_named)
{
	struct blx__tls_texts texts = {.key = NULL, .ca = "nothing"};
	char *key;
	SSL_CTX *context;
	BIO *bio = BIO_new(BIO_s_mem());

	cr_assert(PEM_write_bio_PKCS8PrivateKey(bio, ca.pair, NULL, NULL, 0, NULL, NULL));
	cr_assert(PEM_write_bio_X509(bio, ca.cert));
	key = text_of(bio);
	texts.key = key;
	cr_assert_eq(blx__tls_context_create(&texts, &context, &dials_why), BLX_ECORRUPT);
	cr_assert_str_eq(dials_why.message, "encrypt: the file of the CA has no certificate");
	blx__free(key);
}
