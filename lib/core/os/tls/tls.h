/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Encrypted streams: a net (os/stream.h) that speaks TLS 1.3 over the net of an env and takes its
 * place there. Both ends prove that they own a key. The dialing side knows which keys or which name
 * the other end may have. The accepting side asks its owner (struct blx__trust). Neither side sends
 * data or passes it on before it has accepted the key of the other end.
 *
 * Unix streams, and those that are dialed without a channel, stay plain. A listener accepts
 * plain TCP streams only if its owner allows them. Loop thread only.
 *
 * Memory: a stream has at most BLX__TLS_CHUNK bytes encrypted that are not sent yet.
 */
#ifndef BLX_SYS_TLS_H
#define BLX_SYS_TLS_H

#include "core/base/error.h"
#include "core/base/pin.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <stddef.h>

#define BLX__TLS_CHUNK ((size_t)64 * 1024)

/* Maximum number of accepted handshakes, at once and per second. A handshake takes 1 to 3 ms of a
 * thread, and strangers can begin many. Further connections are closed, and must be tried
 * again. Handshakes that this end begins are not limited. */
#define BLX__TLS_ACCEPT_BURST 256
#define BLX__TLS_ACCEPT_PER_S 400

/* Maximum bytes of the certificates of one end. OpenSSL parses all of them before it checks any, in
 * about 1 ms per KiB. */
#define BLX__TLS_CHAIN_MAX 8192

struct blx__tls;

/* The key and the certificates of a net, as texts (PEM). */
struct blx__tls_texts {
	const char *key; /* a private key, its certificate (os/tls/keys.h), and those that lead to
			  * the CA, if there is one */
	/* certificates of CAs. Other ends may then also be known by names that a CA has signed.
	 * NULL: by their pins only. */
	const char *ca;
	const char *crl; /* lists of revoked certificates; NULL: none are revoked */
};

/* Wraps env->net. The texts are borrowed until return. NULL: there is no key yet, and all streams
 * are plain until blx__tls_set(). BLX_ECORRUPT: one of the texts is invalid; error names it. */
int blx__tls_create(struct blx__env *env, const struct blx__tls_texts *texts,
	struct blx__tls **ret_tls, blx_error *error);

/* Uses other texts for new streams. Errors as for blx__tls_create(); the previous texts then
 * stay in use. */
int blx__tls_set(struct blx__tls *tls, const struct blx__tls_texts *texts, blx_error *error);

/* Gives the wrapped net back to the env. Call when all streams and listeners are closed. NULL
 * is allowed. */
void blx__tls_destroy(struct blx__tls *tls);

#endif
