/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watches the speed of this member's disk (disk_speed.h), and exchanges the result with the other
 * members. A member that is away stays as slow or hung as it was. Members with fast disks
 * send nothing. All groups of a member share one monitor. Loop thread only.
 *
 * The monitor also bounds the entries that wait in memory for the disk. A member that is backlogged
 * proposes no entries, and its leaders send it only heartbeats. It thus costs them no more than a
 * member that is away.
 */
#ifndef BLX_GROUP_DISK_MONITOR_H
#define BLX_GROUP_DISK_MONITOR_H

#include "cluster/group/io/disk_speed.h"
#include "cluster/raft/guard.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Zeroed: all disks are fast. */
struct blx__disk_monitor {
	struct blx__speed own;
	struct blx__speed_report sent; /* what the connected members have */
	uint64_t sent_ns;
	bool is_unsent; /* one of them may lack even that */
	struct blx__speed_table others;
	struct blx__guard_shared guards;
	uint64_t sampled_ns;
	uint64_t probed_ns;
	uint64_t refused_ns; /* when entries last had to wait for the disk; 0: never */
};

/* Call at each tick. */
void blx__disk_monitor_tick(struct blx__group *system);

/* Call after entries were stored. */
void blx__disk_monitor_poll(struct blx__group *group);

/* Returns whether the group may take further entries into memory. */
bool blx__disk_monitor_admits(struct blx__group *group);

/* Notes that entries have to wait until the disk has done other work. */
void blx__disk_monitor_note_refusal(struct blx__group *group);

/* Handles BLX__KIND_DISK_SPEED. */
void blx__disk_monitor_on_frame(
	struct blx__group *system, uint64_t from, struct blx__reader *reader);

/* The connection to a member was made or lost. */
void blx__disk_monitor_on_link(struct blx__group *system, uint64_t id, bool connected);

/* Returns the report of a member, which may be this one. */
struct blx__speed_report blx__disk_speed_of(const struct blx__group *group, uint64_t id);

/* Returns whether the member's disk is slow or hangs. */
bool blx__disk_is_impaired(const struct blx__group *group, uint64_t id);

/* Returns the time within which a majority of the group's voters syncs, without those that are
 * away. 0: they are fast, or too many are away. */
uint32_t blx__disk_election_sync_ms(struct blx__group *group);

/* Returns whether each majority has a disk with slow syncs. An election then costs so much that
 * leadership moves neither for a preference nor for the balance. */
bool blx__disk_majority_is_slow(struct blx__group *group);

/* Returns "ok", "slow" or "hung". */
const char *blx__disk_speed_name(const struct blx__group *group, uint64_t id);

#endif
