/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a handle needs to use members of other hosts: its credentials, and TLS. Members come and go.
 * The handle therefore requests the list of members, at each new connection and then at intervals,
 * and writes it into the file of the credentials for the next handle. Loop thread only.
 */
#ifndef BLX_CLIENT_SECURE_H
#define BLX_CLIENT_SECURE_H

#include "client/handle/enrolled.h"
#include "core/base/error.h"
#include "core/os/stream.h"
#include "core/os/tls/tls.h"
#include "store/request/request.h"

#include <stdbool.h>

#define BLX__SECURE_ASK_MS 15000

struct blx__secure_cbs {
	/* The list of known members has changed. */
	void (*on_hosts)(void *data);
	/* A member with a leader has listed the members; see blx__hosts_read(). */
	void (*on_members)(const json_t *members, void *data);
	/* The file is written. blx__secure_idle() may have waited for that. */
	void (*on_idle)(void *data);
};

struct blx__secure {
	struct blx__desk *desk; /* borrowed; sends the requests */
	const struct blx__secure_cbs *cbs;
	void *data;
	struct blx__tls *tls;        /* owned; NULL: the handle does not encrypt */
	char *path;                  /* owned; of the credentials */
	struct blx__enrolled client; /* without the text of its key */
	bool is_enrolled;            /* path is a file of credentials, not a directory with a CA */
	bool wants_members;          /* on_members is needed even if not enrolled */
	struct blx__channel channel; /* for connections */
	struct blx__timer timer;     /* until the next request */
	struct blx__request question;
	bool is_asking;
	struct blx__work work; /* writes the file; nothing else changes the client meanwhile */
	bool is_writing;
	bool is_read_only; /* the file could not be written */
};

/* Reads the credentials: a file (handle/enrolled.h), or a directory with key.pem and ca.pem. Wraps
 * the net of the desk's env. Before the loop runs. Errors of blx__enrolled_read(). After an error
 * there is nothing to finish. */
int blx__secure_init(struct blx__secure *secure, struct blx__desk *desk, const char *path,
	const struct blx__secure_cbs *cbs, void *data, blx_error *error);

/* Uses another file of credentials for new connections. Call when blx__secure_idle() is true. After
 * an error nothing has changed. */
int blx__secure_change(struct blx__secure *secure, const char *path, blx_error *error);

/* Returns whether the credentials name the cluster and its members. Otherwise they are those of a
 * CA, and the caller must know an address. */
bool blx__secure_knows(const struct blx__secure *secure);

/* Requests the list of members. Call when a connection is open. */
void blx__secure_ask(struct blx__secure *secure);

/* Stops the requests. */
void blx__secure_stop(struct blx__secure *secure);

/* Returns whether the file is not being written. */
bool blx__secure_idle(const struct blx__secure *secure);

/* Call when blx__secure_idle() is true and all connections are closed. Zeroed memory is allowed. */
void blx__secure_finish(struct blx__secure *secure);

#endif
