/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The services of a colocation, in one step. The step is one transaction that requires the records
 * of all of them to be as they were read. So no two steps give them to different nodes, even if the
 * services are in different raft groups, whose leaders decide from replicas of any age. Pure.
 */
#ifndef BLX_PLAN_COLOCATION_MEMBERS_H
#define BLX_PLAN_COLOCATION_MEMBERS_H

#include "workload/leader/decide/hand.h"

/* The size of all records that one step changes. They grow with it, and it has other records. */
#define BLX__COLOCATION_BYTES_MAX (BLX_TXN_RECORDS_MAX * 3 / 4)

struct blx__colocated {
	const struct blx__scene_service *entry;
	struct blx__hand hand;
	unsigned rank; /* greater than that of the members in its "after" */
	bool is_changed;
};

struct blx__colocation {
	const struct blx__scene *scene;
	size_t count;
	struct blx__colocated members[BLX__COLOCATION_MAX]; /* by rank */
};

#define BLX__COLOCATION_FOREACH(member, colocation)                                                \
	for (struct blx__colocated * (member) = (colocation)->members;                             \
		(member) < (colocation)->members + (colocation)->count; (member)++)

static inline bool blx__colocated_is_wanted(const struct blx__colocated *member)
{
	return member->entry->wanted == BLX_SERVICE_RUNNING;
}

/* True if the service of that name is this one, or is of its colocation. */
bool blx__colocation_has(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *name);

/* How far the migrations of such services have come. */
enum blx__colocation_migration {
	BLX__COLOCATION_STAYS,
	BLX__COLOCATION_ASKS, /* no target has answered, which may take 30 s */
	BLX__COLOCATION_MOVES
};
enum blx__colocation_migration blx__colocation_migration_of(
	const struct blx__scene *scene, const struct blx__scene_service *service);

static inline bool blx__colocation_is_migrating(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return blx__colocation_migration_of(scene, service) != BLX__COLOCATION_STAYS;
}

/* Notes that this look requests one. */
void blx__colocation_note_planned(
	const struct blx__scene *scene, const struct blx__scene_service *service);

/* Begin a step for the service's colocation, or for these services. False: out of memory. Otherwise
 * end or drop the step. */
bool blx__colocation_begin(struct blx__colocation *colocation, const struct blx__scene *scene,
	const struct blx__scene_service *service);
bool blx__colocation_begin_with(struct blx__colocation *colocation, const struct blx__scene *scene,
	const struct blx__scene_service *const *entries, size_t count);
void blx__colocation_drop(struct blx__colocation *colocation);
/* Adds the changed records to the hand's transaction, and guards for the others. */
void blx__colocation_end(struct blx__colocation *colocation, struct blx__hand *hand);

/* True if a migration or another move of this look changes a member. */
bool blx__colocation_is_busy(struct blx__colocation *colocation);

/* Which nodes and members count for a fit. */
struct blx__colocation_fit {
	const char *only;  /* NULL: any node */
	const char *avoid; /* NULL: none */
	bool with_stopped;
	bool ignores_units;
};

/* Chooses a node for the members that are to run. False: none fits, and ret_why says why. */
bool blx__colocation_fits(struct blx__colocation *colocation, struct blx__colocation_fit fit,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why);

/* Returns the node that is not lost and has a member; among several, one that fits all. NULL: there
 * is none. */
const char *blx__colocation_home(struct blx__colocation *colocation);

/* True if the members on the node may leave it, and another node fits all. */
bool blx__colocation_may_leave(
	struct blx__colocation *colocation, const char *node, char ret_other[BLX_NAME_SIZE]);

/* True if the service's owner is not the home of its colocation. */
bool blx__colocation_is_astray(
	const struct blx__scene *scene, const struct blx__scene_service *service);

/* Chooses another node than the owner for the service, and for its colocation if it has one. */
bool blx__choose_other(const struct blx__scene *scene, const struct blx__scene_service *service,
	char ret_node[BLX_NAME_SIZE]);

/* True if the node could take the place of that choice: it fits, and neither a preferred node nor
 * the rest of the colocation has decided the choice. */
bool blx__is_alternative(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node);

#endif
