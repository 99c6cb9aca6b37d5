/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells the holder of a lock that its value was deleted or overwritten. While the watch does not
 * work, it reads the value from time to time instead. If the member's replica is stalled, it asks
 * the leader. A holder that may not read the value would never learn of a loss, so it counts as
 * lost too.
 */
#ifndef BLX_KIT_LOCK_WATCH_H
#define BLX_KIT_LOCK_WATCH_H

#include "client/kit/lock_wait.h"

struct blx__lock_watch_opts {
	const struct blx__lock_spec *lock; /* borrowed until cb */
	uint64_t fence;
	uint32_t check_ms; /* between two checks of the watch */
	blx_async_cb cb;   /* always gets an error. BLX_ENOENT: the lock is lost */
	void *data;
};

/* cb fires once on the loop thread, unless this returns an error. */
int blx__lock_watch_start(blx_client *client, const struct blx__lock_watch_opts *opts,
	blx_op **ret_op, blx_error *error);

#endif
