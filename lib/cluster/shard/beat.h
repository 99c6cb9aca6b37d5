/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Beats, and the sleep of idle groups. Loop thread only.
 *
 * A member with replicas sends every other member one frame each few ticks, whatever the number of
 * groups. It says which replicas the member runs, and has a report of each group that it leads. So
 * every member knows where to send a request.
 *
 * The beat also stands in for raft's heartbeats. A leader whose followers have all entries falls
 * asleep after a few idle ticks (group/io/io.h), and says so. A follower sleeps only while the
 * beats of its leader keep coming and keep saying that. A leader wakes at a write, at a message,
 * when a connection changes, and when it does not hear a majority. A follower that has missed the
 * last commit takes it from the beat.
 */
#ifndef BLX_SHARD_BEAT_H
#define BLX_SHARD_BEAT_H

#include "cluster/shard/shards.h"

void blx__beat_init(struct blx__shards *shards);

/* Call at each tick: the first one unless the member is calm (shard/calm.h), then the second. */
void blx__beat_tick_groups(struct blx__shards *shards);
void blx__beat_tick(struct blx__shards *shards);

/* Returns whether the beats of a member have stopped or come back since the last call. */
bool blx__beat_note_overdue(struct blx__shards *shards);

/* Sends a beat at the end of this turn of the loop. */
void blx__beat_soon(struct blx__shards *shards);

/* Call after the replica may have changed. */
void blx__beat_poll(struct blx__replica *replica);

/* Returns the report that this member would give as the leader of the group. */
struct blx__group_report blx__beat_report(struct blx__replica *replica);

void blx__beat_hear(struct blx__shards *shards, uint64_t from, struct blx__reader *reader);

/* The connection to a member was made or lost. */
void blx__beat_on_link(struct blx__shards *shards, uint64_t id, bool connected);

#endif
