/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a service may be moved from its node to another one. Pure. */
#ifndef BLX_RECORD_MOVABLE_H
#define BLX_RECORD_MOVABLE_H

#include "store/record/table/structs.h"

#include <stdbool.h>

enum blx__obstacle {
	BLX__OBSTACLE_JOB = 1 << 0,
	BLX__OBSTACLE_COPY = 1 << 1,
	BLX__OBSTACLE_MAINTENANCE = 1 << 2,
	BLX__OBSTACLE_MIGRATION = 1 << 3,
	BLX__OBSTACLE_UNPLACED = 1 << 4, /* it has no owner, or is to stop */
	BLX__OBSTACLE_DOWN = 1 << 5      /* its state is not Running */
};

/* Such a service is never moved. Its decider starts another one instead. */
#define BLX__OBSTACLES_LASTING (BLX__OBSTACLE_JOB | BLX__OBSTACLE_COPY)

/* Each kind of move, as the obstacles that prevent it. */
enum blx__move_kind {
	BLX__MOVE_PLANNED = 0x3f, /* a migration for a drain, a rebalance or a restore */
	BLX__MOVE_REQUESTED = BLX__MOVE_PLANNED & ~BLX__OBSTACLE_MAINTENANCE, /* by an operator */
	BLX__MOVE_REPLACED = BLX__MOVE_PLANNED & ~BLX__OBSTACLE_DOWN /* it gets a new place */
};

/* Returns bits of enum blx__obstacle. */
unsigned blx__service_obstacles(const struct blx__service *service);

/* Returns whether the leader has planned the migration, and no operator has requested it. */
bool blx__migration_is_planned(const struct blx__migration *migration);

/* Returns the first reason against that kind of move; NULL: the service may be moved. */
const char *blx__move_refusal(unsigned obstacles, enum blx__move_kind kind);

#endif
