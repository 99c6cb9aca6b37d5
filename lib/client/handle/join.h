/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Uses a token: asks a running cluster to let this process become a member or a client. Blocks, and
 * runs a loop of its own meanwhile.
 */
#ifndef BLX_CLIENT_JOIN_H
#define BLX_CLIENT_JOIN_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/os/tls/keys.h"
#include "core/rpc/hello.h"
#include "store/request/invite.h"

#include <stdbool.h>
#include <stdint.h>

/* All pointers are borrowed until return. */
struct blx__join_opts {
	const struct blx__invite *invite;
	const struct blx__keypair *key; /* NULL: the cluster does not encrypt */
	const char *address;            /* of the new member for the others; empty: a client */
	const char *pair;               /* request/pair.h; NULL: this process joins itself */
	bool is_made;                   /* report that the data directory is complete */
	uint32_t timeout_ms;
	/* Not NULL: use no token, and end with the hello of the member, which is stored here. */
	struct blx__hello *ret_hello;
};

/*
 * Asks the members of the invitation, one after the other, until one gives a definite answer.
 * Appends it to ret_answer, for blx__joined_get(). If a hello came too late, it begins again while
 * there is time. It is safe to ask again with the same key: the token is used only once.
 *
 * BLX_EPERM: the token is not valid. BLX_EEXIST: a member has that name. BLX_ECONNECT: none of the
 * members answers. Also BLX_ETIMEOUT and BLX_ENOQUORUM. The outcome is unknown if any of the asked
 * members may have used the token.
 */
int blx__join(const struct blx__join_opts *opts, struct blx__buf *ret_answer, blx_error *error);

#endif
