/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the parts of this layer: at each tick, and after each event. Loop thread only. */
#ifndef BLX_SHARD_RUN_H
#define BLX_SHARD_RUN_H

#include "cluster/shard/replica.h"

/* The caller has set the first three fields. */
void blx__shards_init(struct blx__shards *shards);
void blx__shards_finish(struct blx__shards *shards);

/* Call after the system group may have changed. */
void blx__shards_poll(struct blx__shards *shards);

/* Call after another group may have changed. */
void blx__replica_poll(struct blx__replica *replica);

/* A request was dispatched to the replica. The second function continues with all such replicas,
 * so that requests that arrived together are proposed together. */
void blx__replica_touch(struct blx__replica *replica);
void blx__shards_pump(struct blx__shards *shards);

/* The same at the end of this turn of the loop. */
void blx__shards_pump_soon(struct blx__shards *shards);

/* Takes the settings from the system group now. Each tick does so. */
void blx__shards_read_settings(struct blx__shards *shards);

void blx__shards_tick(struct blx__shards *shards);

/* The connection to a member was made or lost; its process has ended. */
void blx__shards_on_link(struct blx__shards *shards, uint64_t id, bool connected);
void blx__shards_on_gone(struct blx__shards *shards, uint64_t id);

/* The member is about to stop. Returns whether it is still handing over groups that it leads. */
bool blx__shards_hand_over(struct blx__shards *shards);

/* The member has failed: no group takes part in anything from now on. */
void blx__shards_on_failure(struct blx__shards *shards);

/* Ends the requests that wait for any group. */
void blx__shards_fail_requests(struct blx__shards *shards, int code, const char *text);

#endif
