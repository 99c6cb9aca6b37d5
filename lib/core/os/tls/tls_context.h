/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The settings and the key of TLS connections, as an SSL_CTX. It does not change after it was
 * made. A new key makes a new one, and connections keep theirs.
 */
#ifndef BLX_SYS_TLS_CONTEXT_H
#define BLX_SYS_TLS_CONTEXT_H

#include "core/base/error.h"
#include "core/os/stream.h"
#include "core/os/tls/tls.h"

#include <openssl/types.h>
#include <stdbool.h>

/* Decides whether to accept the other end. Called during the handshake, before the other end has
 * proved that it owns the key. */
struct blx__tls_judge {
	bool (*accepts)(const struct blx__far_end *claim, void *data);
	void *data;
};

/* Free it with SSL_CTX_free(). Errors as for blx__tls_create(). Any thread. */
int blx__tls_context_create(
	const struct blx__tls_texts *texts, SSL_CTX **ret_context, blx_error *error);

/* Sets the judge that decides about the other end. The judge must live as long as the
 * connection. */
void blx__tls_set_judge(SSL *ssl, struct blx__tls_judge *judge);

/* Dialing side: names the protocol to ask for. BLX_ENOMEM. */
int blx__tls_ask_protocol(SSL *ssl, enum blx__protocol protocol);

/* Returns the protocol that both ends agreed on; 0: none. */
enum blx__protocol blx__tls_protocol(const SSL *ssl);

#endif
