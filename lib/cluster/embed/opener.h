/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opens a member while its loop runs, for BLX_NODE_NO_WAIT. An attempt has three steps:
 *
 * 1. On the loop: wait until no other process holds the directory.
 * 2. Beside the loop: make the first start (first_start.h), on a worker or, without threads, in a
 *    fiber. So the first start has only one form, which blocks.
 * 3. On the loop: load the data.
 *
 * An attempt that fails with a temporary error is repeated without limit. Loop thread, unless a
 * function says otherwise. The functions without an error accept NULL.
 */
#ifndef BLX_EMBED_OPENER_H
#define BLX_EMBED_OPENER_H

#include "core/os/env.h"

#include <blixard/node.h>
#include <stdbool.h>

struct blx__opener;

struct blx__opener_cbs {
	/* Step 3. May be called again after a failure. */
	int (*load)(const blx_node_opts *opts, void *data, blx_error *error);
	/* Follows a load that has succeeded. A failure is final. */
	int (*on_loaded)(const blx_node_opts *opts, void *data, blx_error *error);
	void (*on_failed)(void *data);
};

/* Copies opts. env and cbs are borrowed. BLX_ENOMEM. */
int blx__opener_create(struct blx__env *env, const blx_node_opts *opts,
	const struct blx__opener_cbs *cbs, void *data, struct blx__opener **ret_opener,
	blx_error *error);

/* The opener must be idle. */
void blx__opener_destroy(struct blx__opener *opener);

/* Call before the loop runs. BLX_ENOMEM. */
int blx__opener_start(struct blx__opener *opener, blx_error *error);

/* Cancels the attempt. No callback follows, and the opener is idle soon. */
void blx__opener_stop(struct blx__opener *opener);

/* Returns whether step 2 is not running. */
bool blx__opener_is_idle(const struct blx__opener *opener);

/* ANY THREAD. Returns 0, or why the opener has given up. Accepts NULL. */
int blx__opener_failure(struct blx__opener *opener, blx_error *error);

/* ANY THREAD. Returns what the opener waits for. */
void blx__opener_cause(struct blx__opener *opener, blx_error *ret_cause);

#endif
