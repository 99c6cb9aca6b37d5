/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The election timeout and the heartbeat of a running member, in all its groups. An election
 * timeout in the member's options always applies. Without one, the member follows failover.time as
 * its own replica has it (record/cluster/failover_times.h). Members may differ for a while: the
 * safety of Raft depends on no time.
 *
 * The setting only shortens the default. That keeps the promises of group/read_lease.h: after a
 * restart a member is silent for the default time, whatever it has promised before.
 *
 * Only a leader can undo a setting that is too short for the network or the disks. So a member
 * that hears a majority, and yet stays without a leader, falls back to the default until it has had
 * one leader for a while. The member keeps the heartbeat of the setting meanwhile: members that
 * have not fallen back expect its heartbeats and beats (shard/beat.h) at that pace. Loop thread
 * only.
 */
#ifndef BLX_MEMBER_TIMEOUTS_H
#define BLX_MEMBER_TIMEOUTS_H

#include "core/base/metric.h"
#include "store/record/cluster/failover_times.h"

#include <stdbool.h>
#include <stdint.h>

#define BLX__HEARTBEATS_PER_TIMEOUT 10

struct blx__node;
struct json_t;

struct blx__timeouts {
	bool has_own; /* the options have an election timeout */
	struct blx__failover_times times;
	uint64_t revision;      /* of the replica when it had these times */
	uint64_t leaderless_ms; /* in elections that could have succeeded, since the last calm */
	uint64_t led_ms;        /* since the last tick without a leader */
	bool has_fallen_back;
};

/* Call at the end of the start, and at each tick. */
void blx__timeouts_tick(struct blx__node *node);

/* Adds "times": each effective time of a failover, and where it comes from. */
void blx__timeouts_add_status(struct blx__node *node, struct json_t *root);
void blx__timeouts_metrics(const struct blx__timeouts *timeouts, struct blx__metrics *out);

#endif
