/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/tls.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/tls/openssl.h"
#include "core/os/tls/openssl_gate.h"
#include "core/os/tls/tls_context.h"
#include "core/os/tls/tls_impl.h"

#include <openssl/ssl.h>
#include <string.h>
#include <time.h>

struct blx__listener {
	struct blx__tls *tls;
	struct blx__listener *below;
	bool is_local; /* unix streams stay plain */
	blx__accept_cb cb;
	void *data;
};

static void on_below_accept(struct blx__listener *below, struct blx__stream *accepted, void *data)
{
	struct blx__listener *listener = data;
	struct blx__stream *stream =
		blx__tls_stream_accepted(listener->tls, accepted, listener->is_local);

	(void)below;
	if (stream == NULL) {
		listener->tls->below->ops->close(accepted);
		return;
	}
	listener->cb(listener, stream, listener->data);
}

/* ---- the table ---- */

static int on_listen(struct blx__net *net, const char *address, blx__accept_cb cb, void *data,
	struct blx__listener **ret_listener, blx_error *error)
{
	struct blx__tls *tls = net->impl;
	struct blx__listener *listener = blx__calloc(1, sizeof *listener);
	int rv;

	if (listener == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "listen at %s: out of memory", address);
	}
	*listener = (struct blx__listener){
		.tls = tls, .is_local = strncmp(address, "unix:", 5) == 0, .cb = cb, .data = data};
	rv = tls->below->ops->listen(
		tls->below, address, on_below_accept, listener, &listener->below, error);
	if (rv != 0) {
		blx__free(listener);
		return rv;
	}
	*ret_listener = listener;
	return 0;
}

static const char *on_listener_address(struct blx__listener *listener)
{
	return listener->tls->below->ops->listener_address(listener->below);
}

static void on_listener_close(struct blx__listener *listener)
{
	listener->tls->below->ops->listener_close(listener->below);
	blx__free(listener);
}

static void on_set_trust(struct blx__net *net, const struct blx__trust *trust)
{
	((struct blx__tls *)net->impl)->trust = *trust;
}

static const struct blx__net_ops ops = {
	.listen = on_listen,
	.listener_address = on_listener_address,
	.set_trust = on_set_trust,
	.listener_close = on_listener_close,
	.connect = blx__tls_connect,
	.accept = blx__tls_accept,
	.write = blx__tls_write,
	.read_pause = blx__tls_read_pause,
	.far_end = blx__tls_far_end,
	.trip_ns = blx__tls_trip_ns,
	.stats = blx__tls_stats,
	.tune_far = blx__tls_tune_far,
	.close = blx__tls_close,
};

/* ---- the whole ---- */

int blx__tls_create(struct blx__env *env, const struct blx__tls_texts *texts,
	struct blx__tls **ret_tls, blx_error *error)
{
	struct blx__tls *tls = blx__calloc(1, sizeof *tls);
	int rv;

	if (tls == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "encrypt: out of memory");
	}
	*tls = (struct blx__tls){.net = {.ops = &ops, .impl = tls}, .below = env->net, .env = env};
	blx__buf_init(&tls->plain);
	env->net = &tls->net;
	rv = texts != NULL ? blx__tls_set(tls, texts, error) : 0;
	if (rv != 0) {
		blx__tls_destroy(tls);
		return rv;
	}
	*ret_tls = tls;
	return 0;
}

/* 0: the time is not valid, so OpenSSL refuses what has it. NULL is a list without an end. */
static int64_t seconds_of(const ASN1_TIME *time)
{
	struct tm end;

	if (time == NULL) {
		return INT64_MAX;
	}
	return ASN1_TIME_to_tm(time, &end) == 1 ? (int64_t)timegm(&end) : 0;
}

/* Once a CA or its list has expired, OpenSSL refuses every certificate of that CA. */
static void expiries_read(struct blx__net *net, const SSL_CTX *context)
{
	STACK_OF(X509_OBJECT) *trusted = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
	int i;

	net->expires_s = seconds_of(X509_get0_notAfter(SSL_CTX_get0_certificate(context)));
	net->crl_expires_s = INT64_MAX;
	net->ca_expires_s = INT64_MAX;
	for (i = 0; i < sk_X509_OBJECT_num(trusted); i++) {
		const X509_CRL *list = X509_OBJECT_get0_X509_CRL(sk_X509_OBJECT_value(trusted, i));
		const X509 *ca = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i));
		int64_t list_s = seconds_of(list != NULL ? X509_CRL_get0_nextUpdate(list) : NULL);
		int64_t ca_s = seconds_of(ca != NULL ? X509_get0_notAfter(ca) : NULL);

		net->crl_expires_s = list_s < net->crl_expires_s ? list_s : net->crl_expires_s;
		net->ca_expires_s = ca_s < net->ca_expires_s ? ca_s : net->ca_expires_s;
	}
}

int blx__tls_use(struct blx__tls *tls, SSL_CTX *context, bool has_ca)
{
	BLX__OPENSSL_ENTER(is_entered);
	struct blx__pin key;

	if (!is_entered) {
		return BLX_ENOMEM;
	}
	if (blx__pin_of_cert(blx__openssl(), SSL_CTX_get0_certificate(context), &key) != 0) {
		SSL_CTX_free(context);
		return BLX_ENOMEM;
	}
	SSL_CTX_free(tls->context); /* streams that use it keep it */
	tls->context = context;
	tls->net.has_key = true;
	tls->net.key = key;
	tls->net.has_ca = has_ca;
	expiries_read(&tls->net, context);
	return 0;
}

int blx__tls_set(struct blx__tls *tls, const struct blx__tls_texts *texts, blx_error *error)
{
	SSL_CTX *context;
	int rv = blx__tls_context_create(texts, &context, error);

	if (rv == 0 && blx__tls_use(tls, context, texts->ca != NULL) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "encrypt: out of memory");
	}
	return rv;
}

static void context_free(SSL_CTX *context)
{
	BLX__OPENSSL_ENTER(is_entered);

	if (is_entered) {
		SSL_CTX_free(context);
	}
}

void blx__tls_destroy(struct blx__tls *tls)
{
	if (tls == NULL) {
		return;
	}
	PRE(tls->streams == 0);

	tls->env->net = tls->below;
	if (tls->context != NULL) {
		context_free(tls->context);
	}
	blx__buf_finish(&tls->plain);
	blx__free(tls);
}
