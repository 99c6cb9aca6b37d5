/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that the host program has dropped root since it created the member. The member's open
 * files would still work, so it would fail only at its next new file, perhaps days later. Instead
 * it stops at once, unless the new user can write its log and its snapshots.
 *
 * A program that can become root again is left alone: it may only be acting for one of its users.
 */
#ifndef BLX_EMBED_ROOT_DROP_H
#define BLX_EMBED_ROOT_DROP_H

#include "cluster/member/node.h"

#include <stdatomic.h>

struct blx__root_drop {
	struct blx__node *node; /* borrowed */
	struct blx__env *env;   /* borrowed */
	atomic_bool is_root;    /* the process was root at the last check */
	struct blx__post post;  /* checks on the loop */
	struct blx__timer timer;
	bool is_running; /* loop thread, once it runs */
};

void blx__root_drop_init(struct blx__root_drop *drop, struct blx__node *node, struct blx__env *env);

/* Call before the loop runs. BLX_EPERM: the process has lost access already. */
int blx__root_drop_start(struct blx__root_drop *drop, blx_error *error);

/* ANY THREAD. If the user has changed, the loop checks that before requests that follow. */
void blx__root_drop_poll(struct blx__root_drop *drop);

/* Loop thread, or before the loop runs. Also takes zeroed memory. */
void blx__root_drop_stop(struct blx__root_drop *drop);

#endif
