/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opens, runs and closes the replicas of the groups besides the system group. Loop thread only.
 *
 * A member opens a replica when the map wants it there, or at its start if the log has entries of
 * the group. It drops one when neither the map nor the group's leader has it any more. The log then
 * forgets its entries, but keeps term, vote and floor (group/io/io_meta.h). So dropping is safe
 * even if map and report were old.
 */
#ifndef BLX_SHARD_LIFE_H
#define BLX_SHARD_LIFE_H

#include "cluster/shard/replica.h"

/* Takes what the log has of the groups, before the log is written to. */
int blx__life_open(struct blx__shards *shards, blx_error *error);

/* Starts these replicas, after the member's connections were created. Blocks. */
int blx__life_begin(struct blx__shards *shards, blx_error *error);

/* Opens and drops replicas as the map says, and continues those under way. */
void blx__life_follow(struct blx__shards *shards);

/* A candidate of a group of which this member has no replica asks for its vote. */
void blx__life_called(struct blx__shards *shards, uint64_t number);

/* The member stops. Call the second one until it returns true; then no replica uses the log. */
void blx__life_stop(struct blx__shards *shards);
bool blx__life_close(struct blx__shards *shards);

void blx__life_free(struct blx__shards *shards);

#endif
