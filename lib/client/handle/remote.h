/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The handle of a member in another process or on another host, or of several that replace each
 * other. It has its own loop, which its own thread or the host runs, and reconnects by itself. If
 * the connection breaks, it sends unanswered requests again. Repeated reads do no harm, and
 * repeated writes are applied only once because of their session.
 */
#ifndef BLX_CLIENT_REMOTE_H
#define BLX_CLIENT_REMOTE_H

#include "core/base/error.h"

#include <blixard/client.h>
#include <stdbool.h>
#include <stdint.h>

/* Opens the handle; opts must have a timeout. address may be NULL if it has credentials. Without
 * flags, blocks until a connection is established, or has failed at each address. */
int blx__client_remote_open(const char *address, const blx_client_opts *opts,
	blx_client **ret_client, blx_error *error);

/* Takes a turn of a handle in the host's loop. BLX_EINVAL: this is one of its callbacks. */
int blx__client_remote_process(blx_client *client);

/* A loop that runs already, in place of the handle's own. Test clusters provide it. */
struct blx__remote_loop {
	struct blx__env *env; /* borrowed */
	/* Returns 0, or an error if the calling thread may not use the handle. */
	int (*check)(struct blx__remote_loop *loop, blx_error *error);
	/* Returns whether the calling thread runs the loop now. */
	bool (*is_inside)(struct blx__remote_loop *loop);
	/* The handle is closed and has no connection. Loop thread. */
	void (*stop)(struct blx__remote_loop *loop);
	/* Waits for stop(), and for what was posted until then. */
	void (*join)(struct blx__remote_loop *loop);
	/* The last call, also if opening fails. */
	void (*release)(struct blx__remote_loop *loop);
};

/* Like blx__client_remote_open(), on that loop. opts has no credentials. */
int blx__client_remote_open_on(const char *address, const blx_client_opts *opts,
	struct blx__remote_loop *loop, blx_client **ret_client, blx_error *error);

/* The owner of a thread that moves the handle. Closing calls stop() first, and free() last. */
struct blx__remote_mover {
	void (*stop)(void *data);
	void (*free)(void *data);
	void *data;
};

/* From then on, linearizable reads go only to a primary (handle/role_check.h). */
void blx__client_remote_attach(blx_client *client, const struct blx__remote_mover *mover);

/* Makes a handle with credentials use the cluster of these. The path is borrowed until free().
 * Sessions are not replicated, so writes that were sent fail with an unknown outcome. Other
 * requests go to the new cluster. ANY THREAD. */
void blx__client_remote_move(blx_client *client, const char *credentials);

#endif
