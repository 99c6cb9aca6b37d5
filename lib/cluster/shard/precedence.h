/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps readers from starving a writer. Loop thread only.
 *
 * Transactions over groups share the lock of a shard key that they only read. If they overlap, that
 * lock never ends. So the leader notes the writes that meet such a lock. When they have met it for
 * a while, it prepares no more readers of that shard key, until the writes no longer meet it.
 *
 * Nothing of this is replicated. The locks alone keep transactions apart.
 */
#ifndef BLX_SHARD_PRECEDENCE_H
#define BLX_SHARD_PRECEDENCE_H

#include <stdbool.h>
#include <stdint.h>

struct blx__replica;
struct blx__request;

#define BLX__PRECEDENCE_MAX 64

/* A shard key at which writes meet the locks of readers. */
struct blx__contended {
	uint64_t hash;
	uint64_t since_ns;
	uint64_t until_ns; /* from then on, the place is free */
};

struct blx__precedence {
	struct blx__contended keys[BLX__PRECEDENCE_MAX];
	uint64_t until_ns; /* the latest of all */
};

/* Call at the leader of a group other than the system group, for each write. Returns false if it
 * has refused the request for now. */
bool blx__precedence_admits(struct blx__replica *replica, struct blx__request *request);

#endif
