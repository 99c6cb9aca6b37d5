/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Resolves host names, each on a thread of its own. A resolver that hangs thus delays neither
 * other names nor the destruction of the env. Requests for a name that is in flight share its
 * thread. libuv's thread pool is not used: the host's work can fill the pool, and its destructor
 * crashes a forked child that calls exit(). For the loop's thread.
 */
#ifndef BLX_SYS_UV_LOOKUP_H
#define BLX_SYS_UV_LOOKUP_H

#include "core/base/list.h"
#include "core/os/address.h"
#include "core/os/env.h"

#include <netdb.h>

struct blx__lookup;

/* The lookups of an env that are in flight. */
struct blx__lookups {
	struct blx__env *env; /* borrowed */
	struct blx__list list;
};

struct blx__lookup_req {
	/* Exactly one of found and failure is NULL. found is borrowed until the release. */
	void (*cb)(struct blx__lookup_req *req, const struct addrinfo *found, const char *failure);
	void *data;
	struct blx__lookup *lookup; /* a reference; NULL: not started, or released */
	struct blx__list link;
};

void blx__lookups_init(struct blx__lookups *lookups, struct blx__env *env);

/* Detaches the threads that still wait for the resolver. All requests must be released, and the
 * env must run its posts afterwards. */
void blx__lookups_abandon(struct blx__lookups *lookups);

/* Set cb and data first. Returns 0 or an errno. */
int blx__lookup_start(struct blx__lookups *lookups, const struct blx__address *address,
	struct blx__lookup_req *req);

/* Ends the use of the result, or of the wait for it; cb is not called afterwards. Is idempotent. */
void blx__lookup_release(struct blx__lookup_req *req);

#endif
