/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The budget of a member's disk: the next snapshot must always fit, because only a snapshot renews
 * the log, in which deletes, terms and votes are stored. io/space.h has the arithmetic.
 *
 * The capacity is the free space plus all files of the member. The member's own writes do not
 * change it, so a measurement stays good while the state grows. As the snapshots need more of it:
 *
 *	1. older snapshots are removed at once, and the groups write theirs one after the other;
 *	2. the log gives segments back, down to two, and snapshots come more often;
 *	3. the member reports that it is full, which stops puts.
 *
 * A snapshot can still fail: another program may take its space while it is written. The member
 * then spends the reserve on segments, because deletes make the next snapshot smaller.
 */
#ifndef BLX_GROUP_DISK_BUDGET_H
#define BLX_GROUP_DISK_BUDGET_H

#include "cluster/group/io/space.h"
#include "core/base/list.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* What a member can still store. These numbers are sent to other members. */
enum blx__disk_level {
	BLX__DISK_OK = 0,
	BLX__DISK_FULL = 1,     /* no puts */
	BLX__DISK_RENEWING = 2, /* no deletes either, until a snapshot has renewed the log */
	BLX__DISK_EXHAUSTED = 3 /* no deletes, and no snapshot is expected to help */
};

/* The part of one group. */
struct blx__budget_share {
	struct blx__list link; /* in the budget from the group's first tick on */
	struct blx__space_state state;
	uint64_t pinned_content; /* of the snapshot that is being written */
	uint64_t sessions;
	bool has_failed; /* its last snapshot found no space */
};

/* Of the system group only. */
struct blx__budget {
	struct blx__list shares;
	struct blx__space_need need;
	uint64_t capacity;  /* 0: the disk has plenty of space, so it was not measured */
	bool is_tight;      /* step 1 */
	bool is_short;      /* step 3 */
	bool is_starved;    /* the log needs a segment, even if the next snapshot then cannot fit */
	uint64_t snapshots; /* that any group has recorded */
	uint64_t exhausted_ns; /* since when deletes have no place; 0: they have */
};

void blx__budget_init(struct blx__group *group);
void blx__budget_finish(struct blx__group *group);

/* Joins the budget. For the system group, also tells the log its part. */
void blx__budget_tick(struct blx__group *group);

/* Updates the budget from the state of this group. */
void blx__budget_count(struct blx__group *group);

/* Returns the level of a member that is full. */
enum blx__disk_level blx__budget_level(struct blx__group *system);

/* Returns below how many free bytes the capacity must be measured. */
uint64_t blx__budget_plenty(const struct blx__group *system);
/* Returns the size that the reserve should have. */
uint64_t blx__budget_reserve(const struct blx__group *system);

/* The state of the group was pinned for a snapshot, or was restored from one. */
void blx__budget_on_pinned(struct blx__group *group);
/* The log has recorded the snapshot of that state. */
void blx__budget_on_recorded(struct blx__group *group);
/* The snapshot found no space. */
void blx__budget_on_failed(struct blx__group *group);

#endif
