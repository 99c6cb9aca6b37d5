/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When each member was last heard, in seconds since 1970. The leader measures this and sends
 * it to the others once a second, in a frame and not through the log. Each member keeps the
 * latest times, so they do not go back after a change of leader. Any member can therefore
 * answer a read of a node's record with them. Loop thread only.
 */
#ifndef BLX_HOST_HEARD_H
#define BLX_HOST_HEARD_H

#include "cluster/raft/members.h"
#include "core/base/codec.h"

#include <stdint.h>

struct blx__group;

struct blx__heard {
	struct blx__group *group; /* borrowed */
	struct {
		uint64_t id;
		int64_t at_s;
	} list[BLX__MEMBERS_MAX];
	unsigned count;
	uint64_t told_ns; /* when this leader last sent the times */
};

void blx__heard_init(struct blx__heard *heard, struct blx__group *group);

/* Call on each tick. */
void blx__heard_tick(struct blx__heard *heard);

/* Handles a BLX__KIND_HEARD frame. Ignores it if the sender is not the leader. */
void blx__heard_hear(struct blx__heard *heard, uint64_t from, struct blx__reader *reader);

/* Returns when the member was last heard. 0: unknown. */
int64_t blx__heard_at_s(const struct blx__heard *heard, uint64_t id);

#endif
