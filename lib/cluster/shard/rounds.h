/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Group commit across the groups that a member leads.
 *
 * Writes that are spread over many groups make small entries, and each entry has its own messages
 * and steps of raft. So while many groups have writes, a small entry waits for the previous entry
 * of its group. It also waits for the log, which could not write it yet. The groups then propose
 * together, in one round. Loop thread only.
 */
#ifndef BLX_SHARD_ROUNDS_H
#define BLX_SHARD_ROUNDS_H

#include "core/base/groups.h"
#include "core/os/env.h"

#include <stdbool.h>

/* With fewer groups that have writes, none waits. */
#define BLX__ROUND_GROUPS_MIN 8

/* The entries of other leaders may keep the log busy. A round then begins after this time. */
#define BLX__ROUND_WAIT_MS 4

struct blx__replica;
struct blx__shards;

struct blx__rounds {
	bool has_writes[BLX__GROUPS_MAX]; /* queued or proposed, at the group's last poll */
	unsigned writing;                 /* the number of such groups */
	bool is_due;                      /* a group waits for the next round; the timer runs */
	struct blx__timer timer;
};

void blx__rounds_init(struct blx__shards *shards);
void blx__rounds_stop(struct blx__shards *shards);

/* Proposes the queued writes of the replica, or leaves them for the next round. */
void blx__rounds_pump(struct blx__replica *replica);

/* Begins a round that is due, unless the log is busy. */
void blx__rounds_poll(struct blx__shards *shards);

#endif
