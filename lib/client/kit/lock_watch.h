/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells the holder of a lock that its value was deleted or overwritten, by abandoning its lease.
 * While the watch does not work, the lease's thread reads the value after each renewal instead.
 * If the member's replica is stalled, that thread asks the leader.
 * A holder that may not read the value would never learn of a loss, so it counts as lost too.
 */
#ifndef BLX_KIT_LOCK_WATCH_H
#define BLX_KIT_LOCK_WATCH_H

#include <blixard/lease.h>
#include <blixard/watch.h>
#include <stdatomic.h>
#include <stdbool.h>

struct blx__lock_watch {
	blx_client *client; /* borrowed, like the next two */
	blx_lease *lease;
	const char *path;
	uint64_t fence;
	blx_watch *watch; /* owned; may be NULL. The lease's thread replaces it */
	atomic_int end;   /* the code with which the watch has ended; 0: it runs */
	bool was_refused; /* the watch before this one has ended with BLX_EPERM */
};

void blx__lock_watch_init(struct blx__lock_watch *watch, blx_client *client, blx_lease *lease,
	const char *path, uint64_t fence);

/* Also ends the renewals of the lease. Call before blx_lease_free(). */
void blx__lock_watch_finish(struct blx__lock_watch *watch);

#endif
