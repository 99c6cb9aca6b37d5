/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for a lock: puts its value, bound to a lease, as soon as the path has none. */
#ifndef BLX_KIT_LOCK_WAIT_H
#define BLX_KIT_LOCK_WAIT_H

#include <blixard/lease.h>
#include <stdbool.h>

#define BLX__NO_DEADLINE UINT64_MAX

/* A lock or an election, as one contender wants it. All pointers are borrowed. */
struct blx__lock_spec {
	const char *what; /* "lock", "elect" */
	const char *name;
	const char *path;
	const void *value;
	size_t len;
	const char *holder;
	bool is_fair;
};

struct blx__lock_wait_opts {
	const struct blx__lock_spec *lock; /* borrowed until cb */
	uint64_t lease_id;
	uint64_t until_ns;
	/* After an error, a put may still be applied. The revocation of the lease removes it. */
	void (*cb)(const blx_error *error, uint64_t fence, void *data);
	void *data;
};

/* cb fires once on the loop thread, unless this returns an error. */
int blx__lock_wait_start(blx_client *client, const struct blx__lock_wait_opts *opts,
	blx_op **ret_op, blx_error *error);

#endif
