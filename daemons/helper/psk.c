/* SPDX-License-Identifier: Apache-2.0 */
#include "psk.h"

#include "files.h"

#include "core/base/base64.h"
#include "core/base/mem.h"

#include <inttypes.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_FILE "blixard-key"
#define TLS_DIR  "blixard-tls"
#define DH_FILE  TLS_DIR "/dh-params.pem"
#define KEY_SIZE 32

static bool parse_key(const char *text, uint8_t ret_key[KEY_SIZE])
{
	return text != NULL && strlen(text) == BLX__BASE64_LEN(KEY_SIZE) &&
	       blx__base64_get(text, KEY_SIZE, ret_key);
}

static int make_key(struct request *request)
{
	uint8_t key[KEY_SIZE];
	char text[PSK_PUBLIC_SIZE];

	if (RAND_priv_bytes(key, sizeof key) != 1) {
		return request_fail(request, BLX_EFAILED, "make a key: no random bytes");
	}
	blx__base64_put(key, sizeof key, text);
	return file_write(request, KEY_FILE, text, true);
}

static int load_key(struct request *request, const char *dir, EVP_PKEY **ret_key)
{
	int rv = file_exists(".", KEY_FILE) ? 0 : make_key(request);
	BLX__CLEANUP_FREE char *text = file_read(".", KEY_FILE);
	uint8_t key[KEY_SIZE];

	if (rv != 0) {
		return rv;
	}
	if (!parse_key(text, key)) {
		return request_fail(request, BLX_ECORRUPT,
			"read %s/" KEY_FILE ": unreadable or damaged; remove it", dir);
	}
	*ret_key = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, key, sizeof key);
	return *ret_key != NULL ? 0 : BLX_ENOMEM;
}

int psk_public_key(struct request *request, const char *dir, char ret_text[PSK_PUBLIC_SIZE])
{
	uint8_t bytes[KEY_SIZE];
	size_t len = sizeof bytes;
	EVP_PKEY *key = NULL;
	int rv = load_key(request, dir, &key);

	if (rv == 0 && EVP_PKEY_get_raw_public_key(key, bytes, &len) != 1) {
		rv = BLX_ENOMEM;
	}
	if (rv == 0) {
		blx__base64_put(bytes, sizeof bytes, ret_text);
	}
	EVP_PKEY_free(key);
	return rv;
}

/* OpenSSL refuses a peer's key of small order, which would give a known secret. */
static bool agree(EVP_PKEY *own, const uint8_t peer_bytes[KEY_SIZE], uint8_t ret_secret[KEY_SIZE])
{
	EVP_PKEY *peer = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, peer_bytes, KEY_SIZE);
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(own, NULL);
	size_t len = KEY_SIZE;
	bool is_agreed = peer != NULL && context != NULL && EVP_PKEY_derive_init(context) == 1 &&
			 EVP_PKEY_derive_set_peer(context, peer) == 1 &&
			 EVP_PKEY_derive(context, ret_secret, &len) == 1;

	EVP_PKEY_CTX_free(context);
	EVP_PKEY_free(peer);
	return is_agreed;
}

int psk_derive(
	struct request *request, const char *dir, const char *label, uint8_t ret_psk[PSK_SIZE])
{
	uint8_t peer[KEY_SIZE];
	uint8_t secret[KEY_SIZE];
	EVP_PKEY *own = NULL;
	int rv = load_key(request, dir, &own);

	if (rv == 0 &&
		(!parse_key(request_text(request, "key"), peer) || !agree(own, peer, secret))) {
		rv = request_fail(request, BLX_EINVAL,
			"read request: \"key\" must be the other host's key from \"inspect\"");
	} else if (rv == 0 && HMAC(EVP_sha256(), secret, KEY_SIZE, (const uint8_t *)label,
				      strlen(label), ret_psk, NULL) == NULL) {
		rv = BLX_ENOMEM;
	}
	EVP_PKEY_free(own);
	return rv;
}

static int write_psk(struct qemu *qemu)
{
	struct request *request = qemu->vm->request;
	uint8_t psk[PSK_SIZE] = {0};
	char text[128];
	int len;
	int rv;

	(void)snprintf(text, sizeof text, "blixard migration %" PRId64, qemu->epoch);
	rv = psk_derive(request, qemu->vm->dir, text, psk);
	if (rv != 0) {
		return rv;
	}
	len = snprintf(text, sizeof text, "qemu:");
	for (size_t i = 0; i < KEY_SIZE; i++) {
		len += snprintf(text + len, 4, i + 1 < KEY_SIZE ? "%02x" : "%02x\n", psk[i]);
	}
	return file_write(request, TLS_DIR "/keys.psk", text, false);
}

static int write_dh_group(struct request *request)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "DH", NULL);
	BIO *pem = BIO_new(BIO_s_mem());
	EVP_PKEY *group = NULL;
	char text[1024] = "";
	bool is_made = context != NULL && pem != NULL && EVP_PKEY_paramgen_init(context) == 1 &&
		       EVP_PKEY_CTX_set_group_name(context, "ffdhe3072") == 1 &&
		       EVP_PKEY_paramgen(context, &group) == 1 &&
		       PEM_write_bio_Parameters(pem, group) == 1 &&
		       BIO_read(pem, text, sizeof text - 1) > 0;

	EVP_PKEY_free(group);
	BIO_free(pem);
	EVP_PKEY_CTX_free(context);
	return is_made ? file_write(request, DH_FILE, text, false) : BLX_ENOMEM;
}

/* Without the file, an older QEMU searches for a prime, which takes seconds. A newer one lets TLS
 * negotiate the group, and warns of the file. */
static int provide_dh_group(struct qemu *qemu)
{
	int rv = qmp_call(&qemu->qmp, "query-version", NULL);
	const json_t *version = json_object_get(qemu->qmp.result, "qemu");

	if (rv == 0 && json_integer_value(json_object_get(version, "major")) >= 11) {
		(void)unlink(DH_FILE);
		return 0;
	}
	return rv != 0 ? rv : write_dh_group(qemu->vm->request);
}

static int write_files(struct qemu *qemu, bool is_server)
{
	int rv;

	(void)mkdir(TLS_DIR, 0700); /* the next write reports a failure */
	rv = write_psk(qemu);
	return rv == 0 && is_server ? provide_dh_group(qemu) : rv;
}

int psk_install(struct qemu *qemu, bool is_server)
{
	int rv = write_files(qemu, is_server);

	if (rv == 0) {
		rv = qmp_optional(qmp_call(&qemu->qmp, "object-del", "{s:s}", "id", PSK_ID));
	}
	if (rv == 0) {
		rv = qmp_call(&qemu->qmp, "object-add", "{s:s,s:s,s:s,s:s+}", "qom-type",
			"tls-creds-psk", "id", PSK_ID, "endpoint", is_server ? "server" : "client",
			"dir", qemu->vm->dir, "/" TLS_DIR);
	}
	if (rv == 0) {
		rv = qmp_call(&qemu->qmp, "migrate-set-parameters", "{s:s}", "tls-creds", PSK_ID);
	}
	return rv;
}
