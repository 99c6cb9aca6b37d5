/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the group of a request by its keys, and the way to that group. Loop thread only, except for
 * what is marked.
 *
 * A group refuses a key that it does not hold now, or that is locked (base/groups.h). The member
 * that accepted the request then repeats it after a short pause, until its deadline. During a move
 * it tries both groups in turn.
 */
#ifndef BLX_SHARD_ROUTE_H
#define BLX_SHARD_ROUTE_H

#include "cluster/shard/shards.h"

struct blx__item;

void blx__route_init(struct blx__shards *shards);

/* Returns the replica here that takes the next step, and sets request->group. NULL: the request has
 * been sent on, waits, or has ended. */
struct blx__replica *blx__route(struct blx__shards *shards, struct blx__request *request);

/* Takes back a request that a group has refused for now. */
void blx__route_again(struct blx__shards *shards, struct blx__request *request, int code);

/* Ends a request at its deadline, if it waits for another group than the system group, or for a
 * retry. Returns whether it has. */
bool blx__route_expire(struct blx__shards *shards, struct blx__request *request);

/* Call for a read whose replica is current enough. Returns whether the replica may answer it now.
 * Otherwise it waits for a lock, or is refused for now. */
bool blx__route_may_read(struct blx__replica *replica, struct blx__request *request);

/* Ends a request whose group has no leader. */
void blx__route_fail_without_quorum(struct blx__shards *shards, struct blx__request *request);

/* Ends the requests that wait for a retry. */
void blx__route_fail(struct blx__shards *shards, int code, const char *text);

/* Returns the age of the group's value of that key. The target of a move may change a value that is
 * frozen here, so the target's replica counts too. Another thread than the loop's holds the lock.
 */
uint64_t blx__route_age_ms(
	const struct blx__shards *shards, struct blx__group *group, const uint8_t *key, size_t len);

/* ANY THREAD. Reads a value from the replica here that has it, like blx__machine_get(). Also
 * returns its age. BLX__EMOVED: there is none, so the read needs a request. So does a key in a slot
 * unless is_local is set: how current the system group is says nothing about it. */
struct blx__got_here {
	struct blx__item *item;
	uint64_t revision;
	uint64_t age_ms;
};
int blx__route_get(struct blx__shards *shards, const uint8_t *key, size_t len, bool is_local,
	struct blx__got_here *ret_got);

#endif
