/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member leaves in two phases: every group gives it up, and only then the cluster does. So no
 * group keeps or gets a voter that can never return. docs/models/leave.pml has the model. Pure.
 *
 * 1. The map lists the member as leaving, so the planner wants it in no group.
 * 2. Each group commits its new voters. After each change of its wanted voters, the group also
 *    commits the version of the map as its floor. No leader of the group follows an older map.
 * 3. A leader without a pending change acknowledges its voters and the floor. That stays true after
 *    any crash or election: only a map from the floor on can give the group another voter.
 * 4. The leader of the system group removes the member when every group has released it, and no
 *    map is pending. The system group's log orders the removal among the maps.
 *
 * Safety rests on the steps 2 to 4 alone, so the list of step 1 may change at any time.
 */
#ifndef BLX_PLAN_LEAVING_H
#define BLX_PLAN_LEAVING_H

#include "cluster/plan/report.h"

/* A member stays in the list for this long after a request to remove it. */
#define BLX__LEAVING_MS (INT64_C(10) * 60 * 1000)

/* Zeroed: the group has acknowledged nothing. */
struct blx__group_ack {
	uint64_t map_floor;
	struct blx__replicas voters; /* committed */
};

/* Replaces the acknowledgement if the report is one. */
void blx__group_ack_update(struct blx__group_ack *ack, const struct blx__group_report *report);

/* Returns whether the member is no voter of the group, and cannot become one unless a later map
 * wants it. The acknowledgement may be of any age. */
bool blx__group_has_released(
	const struct blx__map_group *group, const struct blx__group_ack *ack, uint64_t id);

/* Returns whether blx__leaving_begin() would add the member, or prolong its time notably. */
bool blx__leaving_is_due(const struct blx__shard_map *map, uint64_t id, int64_t now_ms);

/* Lists the member as leaving from now on. Only if that is due. */
void blx__leaving_begin(struct blx__shard_map *map, uint64_t id, int64_t now_ms);

/* Takes the member out of the list, if it is there. */
void blx__leaving_end(struct blx__shard_map *map, uint64_t id);

#endif
