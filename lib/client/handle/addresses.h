/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The members that a client may connect to: "unix:PATH" or "tls://HOST:PORT", or several of one
 * kind with commas between them. They are tried in turn; after the last comes the first. For
 * members of other hosts, the members that the client knows follow (handle/hosts.h).
 */
#ifndef BLX_CLIENT_ADDRESSES_H
#define BLX_CLIENT_ADDRESSES_H

#include "client/handle/hosts.h"
#include "core/base/buf.h"
#include "core/base/error.h"

#include <stdbool.h>
#include <stddef.h>

struct blx__addresses {
	struct blx__buf texts; /* as connections need them, each with a NUL at its end */
	size_t given_len;      /* of those that the caller gave; the known ones follow */
	size_t at;             /* where the current one begins */
	unsigned count;
	bool is_encrypted; /* they are of other hosts */
};

/* text NULL: only members of other hosts, which blx__addresses_know() adds later. BLX_EINVAL: not a
 * list of addresses. BLX_ENOMEM. */
int blx__addresses_init(struct blx__addresses *addresses, const char *text, blx_error *error);
void blx__addresses_finish(struct blx__addresses *addresses);

/* Replaces the known members. The current address stays. BLX_ENOMEM: nothing has changed. */
int blx__addresses_know(struct blx__addresses *addresses, const struct blx__hosts *hosts);

/* Borrowed until the next change. There must be one. */
const char *blx__addresses_current(const struct blx__addresses *addresses);
void blx__addresses_next(struct blx__addresses *addresses);

/* These take the position at which an address begins. texts.len is after the last one. */
const char *blx__addresses_text(const struct blx__addresses *addresses, size_t at);
size_t blx__addresses_after(const struct blx__addresses *addresses, size_t at);

#endif
