/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/tls_codec.h"

#include "core/base/assert.h"
#include "core/os/tls/openssl.h"
#include "core/os/tls/openssl_gate.h"
#include "core/os/tls/tls_context.h"

#include <limits.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <string.h>

#define RECORD_MAX 16384 /* plain bytes of one TLS record (RFC 8446, 5.1) */

/* Maximum overhead of a record. */
#define RECORD_MORE 64

/* Maximum size of the output. Without it, the other end could make OpenSSL answer for ever, without
 * reading the answers. */
#define OUT_MAX ((size_t)1024 * 1024)

/* OpenSSL handles all records that it has read, so it gets this much at a time. It gets the body
 * of a longer record at once, which brings at most this much of the following records. */
#define FEED_MAX 1024

/* ---- what OpenSSL reads and writes ---- */

static void on_message(
	int is_sent, int version, int type, const void *bytes, size_t len, SSL *ssl, void *data)
{
	struct blx__tls_codec *codec = data;
	const uint8_t *header = bytes;

	(void)version;
	(void)ssl;
	if (is_sent || !codec->is_open) {
		return;
	}
	codec->records += type == SSL3_RT_HEADER;
	codec->updates += type == SSL3_RT_HANDSHAKE;
	if (type == SSL3_RT_HEADER && len == SSL3_RT_HEADER_LENGTH) {
		codec->body_left = (size_t)header[3] << 8 | header[4]; /* RFC 8446, 5.2 */
	}
}

static int on_bio_read(BIO *bio, char *ret_bytes, int max)
{
	struct blx__tls_codec *codec = BIO_get_data(bio);
	size_t len = codec->in_len < (size_t)max ? codec->in_len : (size_t)max;
	size_t feed = codec->body_left > FEED_MAX ? codec->body_left : FEED_MAX;

	BIO_clear_retry_flags(bio);
	if (len == 0 || codec->records >= BLX__TLS_RECORDS_MAX ||
		codec->updates > BLX__TLS_UPDATES_MAX) {
		BIO_set_retry_read(bio);
		return -1;
	}
	len = len < feed ? len : feed;
	codec->body_left -= len < codec->body_left ? len : codec->body_left;
	memcpy(ret_bytes, codec->in, len);
	codec->in += len;
	codec->in_len -= len;
	return (int)len;
}

static int on_bio_write(BIO *bio, const char *bytes, int len)
{
	struct blx__tls_codec *codec = BIO_get_data(bio);

	BIO_clear_retry_flags(bio);
	if (codec->out.len + (size_t)len > OUT_MAX) {
		return -1;
	}
	blx__buf_append(&codec->out, bytes, (size_t)len);
	return blx__buf_ok(&codec->out) ? len : -1;
}

static long on_bio_ctrl(BIO *bio, int command, long number, void *pointer)
{
	(void)bio;
	(void)number;
	(void)pointer;
	return command == BIO_CTRL_FLUSH; /* all other commands are for other kinds */
}

static int bio_set(struct blx__tls_codec *codec)
{
	BIO *bio;

	codec->method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "blixard");
	if (codec->method == NULL || BIO_meth_set_read(codec->method, on_bio_read) != 1 ||
		BIO_meth_set_write(codec->method, on_bio_write) != 1 ||
		BIO_meth_set_ctrl(codec->method, on_bio_ctrl) != 1) {
		return BLX_ENOMEM;
	}
	bio = BIO_new(codec->method);
	if (bio == NULL) {
		return BLX_ENOMEM;
	}
	BIO_set_data(bio, codec);
	BIO_set_init(bio, 1);
	SSL_set_bio(codec->ssl, bio, bio); /* takes it */
	return 0;
}

/* ---- why it fails ---- */

#define ALERT(name) (SSL_AD_REASON_OFFSET + SSL_AD_##name)

/* The errors for alerts of the other end and for OpenSSL's own errors. */
static const struct {
	int reason;
	int code;
	const char *text;
} failures[] = {
	{ALERT(BAD_CERTIFICATE), BLX_EPERM,
		"the other end does not accept the key of this one: it may have been removed or "
		"replaced"},
	{ALERT(UNKNOWN_CA), BLX_EPERM,
		"the other end does not know the CA of this end's certificate"},
	{ALERT(CERTIFICATE_EXPIRED), BLX_EPERM,
		"the certificate of this end has expired, or its CA or revocation list at the "
		"other "
		"end has"},
	{ALERT(CERTIFICATE_REVOKED), BLX_EPERM, "the certificate of this end was revoked"},
	{ALERT(NO_APPLICATION_PROTOCOL), BLX_EVERSION,
		"the other end does not know this kind of connection: upgrade it"},
	{ALERT(PROTOCOL_VERSION), BLX_EVERSION, "the other end has no TLS 1.3: upgrade it"},
	{SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE, BLX_EPERM, "the other end shows no key"},
	{SSL_R_UNSUPPORTED_PROTOCOL, BLX_EVERSION, "the other end offers no TLS 1.3"},
	{SSL_R_NO_APPLICATION_PROTOCOL, BLX_EVERSION,
		"the other end asks for a kind of connection that this version does not know"},
	{SSL_R_EXCESSIVE_MESSAGE_SIZE, BLX_EPROTO,
		"the certificates of the other end take more than 8 KiB"},
	{SSL_R_WRONG_VERSION_NUMBER, BLX_EPROTO, "the other end does not encrypt"},
	{SSL_R_DECRYPTION_FAILED_OR_BAD_RECORD_MAC, BLX_ECORRUPT,
		"the received data was changed on its way"},
};

/* Returns whether the other member may refuse this one because it was removed from the cluster
 * (group/membership/removed.h). */
static bool is_removed(const struct blx__tls_codec *codec, int reason)
{
	return codec->is_dialing && codec->channel.protocol == BLX__PROTOCOL_PEER &&
	       reason == ALERT(BAD_CERTIFICATE);
}

static int explain(const struct blx__tls_codec *codec, blx_error *error)
{
	unsigned long cause = ERR_peek_error();
	const char *text = ERR_reason_error_string(cause);
	size_t i;

	if (is_removed(codec, ERR_GET_REASON(cause))) {
		return blx__error_set(error, BLX_ENOTMEMBER,
			"the other end does not know the key of this member");
	}

	if (codec->is_stranger && SSL_get_verify_result(codec->ssl) != X509_V_ERR_CERT_UNTRUSTED) {
		return blx__error_set(error, BLX_EPERM, "the certificate of the other end: %s",
			X509_verify_cert_error_string(SSL_get_verify_result(codec->ssl)));
	}
	if (codec->is_stranger) {
		return blx__error_set(error, BLX_EPERM,
			codec->is_dialing ? "the other end has another key than the one expected"
					  : "the key of the other end is not known here");
	}
	for (i = 0; i < sizeof failures / sizeof failures[0]; i++) {
		if (ERR_GET_REASON(cause) == failures[i].reason) {
			return blx__error_set(error, failures[i].code, "%s", failures[i].text);
		}
	}
	return blx__error_set(error, blx__buf_ok(&codec->out) ? BLX_EPROTO : BLX_ENOMEM,
		"encryption failed: %s", text != NULL ? text : "out of memory");
}

/* ---- the other end ---- */

/* Called during the handshake. */
static bool is_expected(const struct blx__far_end *claim, const struct blx__channel *channel)
{
	if (claim->protocol != channel->protocol) {
		return false;
	}
	return blx__pins_have(&channel->pins, &claim->pin) ||
	       (channel->is_trusted != NULL && channel->is_trusted(claim, channel->data)) ||
	       (claim->name[0] != '\0' &&
		       (channel->name[0] == '\0' || strcmp(channel->name, claim->name) == 0));
}

static bool accepts(const struct blx__far_end *claim, void *data)
{
	struct blx__tls_codec *codec = data;
	bool is_accepted;

	codec->far_end = *claim;
	if (codec->is_dialing) {
		is_accepted = is_expected(claim, &codec->channel);
	} else {
		is_accepted = codec->trust.is_trusted != NULL &&
			      codec->trust.is_trusted(claim, codec->trust.data);
	}
	codec->is_stranger = !is_accepted;
	return is_accepted;
}

static int shake(struct blx__tls_codec *codec, blx_error *error)
{
	static const char label[] = "EXPORTER-Channel-Binding"; /* RFC 9266 */
	struct blx__far_end *far_end = &codec->far_end;
	int rv = SSL_do_handshake(codec->ssl);

	if (rv != 1) {
		return SSL_get_error(codec->ssl, rv) == SSL_ERROR_WANT_READ ? 0
									    : explain(codec, error);
	}
	INVARIANT(far_end->kind == BLX__FAR_KEY && !codec->is_stranger); /* accepts() was asked */
	if (SSL_export_keying_material(codec->ssl, far_end->binding, sizeof far_end->binding, label,
		    strlen(label), NULL, 0, 0) != 1) {
		return explain(codec, error);
	}
	if (blx__pin_of_cert(blx__openssl(), SSL_get_certificate(codec->ssl), &far_end->own) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	codec->is_open = true;
	return 0;
}

/* ---- public functions ---- */

int blx__tls_codec_init(struct blx__tls_codec *codec, SSL_CTX *context,
	const struct blx__channel *channel, const struct blx__trust *trust)
{
	BLX__OPENSSL_ENTER(is_entered);

	PRE((channel == NULL) != (trust == NULL));

	*codec = (struct blx__tls_codec){
		.ssl = is_entered ? SSL_new(context) : NULL, .is_dialing = channel != NULL};
	blx__buf_init(&codec->out);
	codec->judge = (struct blx__tls_judge){.accepts = accepts, .data = codec};
	if (codec->ssl == NULL || bio_set(codec) != 0) {
		return BLX_ENOMEM;
	}
	SSL_set_msg_callback(codec->ssl, on_message);
	(void)SSL_set_msg_callback_arg(codec->ssl, codec);
	blx__tls_set_judge(codec->ssl, &codec->judge);
	if (channel == NULL) {
		codec->trust = *trust;
		SSL_set_accept_state(codec->ssl);
		return 0;
	}
	codec->channel = *channel;
	SSL_set_connect_state(codec->ssl);
	return blx__tls_ask_protocol(codec->ssl, channel->protocol);
}

static void ssl_free(struct blx__tls_codec *codec)
{
	BLX__OPENSSL_ENTER(is_entered);

	if (is_entered) {
		SSL_free(codec->ssl);
		BIO_meth_free(codec->method);
	}
}

void blx__tls_codec_finish(struct blx__tls_codec *codec)
{
	if (codec->ssl != NULL) {
		ssl_free(codec);
	}
	blx__buf_finish(&codec->out);
	blx__buf_finish(&codec->rest);
	*codec = (struct blx__tls_codec){.ssl = NULL};
}

/* Returns 0 when there is nothing more to read. Asking OpenSSL once more, just to learn that, would
 * take a quarter of the time that a small message takes. */
static int decrypt(struct blx__tls_codec *codec, struct blx__buf *plain, blx_error *error)
{
	int len = 1;

	while (len > 0 && (codec->in_len > 0 || SSL_has_pending(codec->ssl) == 1)) {
		if (!blx__buf_reserve(plain, RECORD_MAX)) {
			return blx__error_set(error, BLX_ENOMEM, "out of memory");
		}
		len = SSL_read(codec->ssl, plain->data + plain->len, RECORD_MAX);
		plain->len += len > 0 ? (size_t)len : 0;
	}
	if (codec->updates > BLX__TLS_UPDATES_MAX) {
		return blx__error_set(
			error, BLX_EPROTO, "the other end updates its keys too often");
	}
	if (len > 0) {
		return 0;
	}
	switch (SSL_get_error(codec->ssl, len)) {
	case SSL_ERROR_WANT_READ:
		return 0;
	case SSL_ERROR_ZERO_RETURN:
		codec->is_ended = true;
		return 0;
	default:
		return explain(codec, error);
	}
}

static int keep_rest(struct blx__tls_codec *codec, blx_error *error)
{
	if (!codec->is_open) {
		return blx__error_set(error, BLX_EPROTO, "the handshake has left input unread");
	}
	if (codec->rest.len == 0) {
		blx__buf_append(&codec->rest, codec->in, codec->in_len);
		codec->in = codec->rest.data;
	}
	return blx__buf_ok(&codec->rest) ? 0 : blx__error_set(error, BLX_ENOMEM, "out of memory");
}

int blx__tls_receive(struct blx__tls_codec *codec, const uint8_t *bytes, size_t len,
	struct blx__buf *plain, blx_error *error)
{
	BLX__OPENSSL_ENTER(is_entered);
	int rv = 0;

	PRE(!codec->is_ended);

	if (blx__tls_has_rest(codec)) {
		PRE(len == 0);
	} else {
		codec->in = bytes;
		codec->in_len = len;
	}
	codec->records = 0;
	if (!is_entered) {
		rv = blx__error_set(error, BLX_ECANCELED, "the host has shut OpenSSL down");
	} else if (!codec->is_open) {
		rv = shake(codec, error);
	}
	if (rv == 0 && codec->is_open) {
		rv = decrypt(codec, plain, error);
	}
	if (rv == 0 && !codec->is_ended && blx__tls_has_rest(codec)) {
		return keep_rest(codec, error);
	}
	blx__buf_finish(&codec->rest);
	codec->in = NULL;
	codec->in_len = 0;
	return rv;
}

int blx__tls_send(struct blx__tls_codec *codec, const uint8_t *bytes, size_t len)
{
	BLX__OPENSSL_ENTER(is_entered);

	PRE(codec->is_open);
	PRE(len > 0 && len <= INT_MAX);

	if (!is_entered ||
		!blx__buf_reserve(&codec->out, len + (len / RECORD_MAX + 1) * RECORD_MORE)) {
		return BLX_ENOMEM;
	}
	return SSL_write(codec->ssl, bytes, (int)len) == (int)len ? 0 : BLX_ENOMEM;
}

void blx__tls_send_end(struct blx__tls_codec *codec)
{
	BLX__OPENSSL_ENTER(is_entered);

	PRE(codec->is_open);

	if (is_entered) {
		/* Without memory the other end sees a closed stream. */
		(void)SSL_shutdown(codec->ssl);
	}
}
