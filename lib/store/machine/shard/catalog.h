/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The system's records in one tree, when services are sharded: the keys below "/:" of the system
 * group, joined with the slots of services that the member's other replicas hold. The items are
 * shared. Without sharded services the tree is that of the system group itself. Pure; applying
 * thread only.
 *
 * The records of one name change together, and never go back. The revisions of a slot only grow,
 * also from group to group, so the tree takes a slot from a replica only if that has no older
 * revision of it. Until one does, the tree keeps what it has. Records of different groups are not
 * of one moment: a transaction over groups appears part by part, in any order.
 */
#ifndef BLX_MACHINE_CATALOG_H
#define BLX_MACHINE_CATALOG_H

#include "store/machine/machine.h"
#include "store/record/service/unit_filter.h"

#define BLX__CATALOG_NOWHERE   BLX__GROUPS_MAX
#define BLX__CATALOG_OBSERVERS 2

struct blx__catalog_source {
	struct blx__catalog *catalog;
	struct blx__machine *machine; /* borrowed; NULL: the member has no replica */
	bool is_confirmed;
	bool is_behind; /* it has an older revision of a slot that follows no replica */
};

/* Zeroed: it has no replicas yet. */
struct blx__catalog {
	struct blx__tree *tree; /* owned; NULL: services are not sharded */
	struct blx__prefix prefix;
	uint64_t revisions[BLX__SLOTS_MAX];
	uint8_t groups[BLX__SLOTS_MAX]; /* whose changes each slot follows, or nowhere */
	struct blx__slots confirmed;
	struct blx__slots torn; /* memory was lacking for a change */
	bool is_system_torn;
	bool is_whole; /* without a tree: the system group had all records when it was confirmed */
	bool is_due;   /* the slots of the replicas must be compared with those of the tree */
	uint64_t doubts; /* counts how often all confirmations were withdrawn */
	bool is_old; /* while observers get a change: it is of a replica that may still catch up */
	bool has_changed; /* for the owner, which clears it */
	struct blx__unit_filter units;
	struct blx__catalog_source sources[BLX__GROUPS_MAX];
	struct blx__machine_observer observers[BLX__CATALOG_OBSERVERS];
	unsigned observers_count;
};

void blx__catalog_finish(struct blx__catalog *catalog);

/* Follows the machine of a group, that of the system group first. Remove it when it applies no more
 * entries. */
void blx__catalog_add(struct blx__catalog *catalog, unsigned group, struct blx__machine *machine);
void blx__catalog_remove(struct blx__catalog *catalog, unsigned group);

/* Notes that the group's replica has all writes that were acknowledged before this run of the
 * member began, and before the last of the doubts. */
void blx__catalog_confirm(struct blx__catalog *catalog, unsigned group);

/* Reports the changes of the tree. changed() gets each change below "/:", with the revision of its
 * group; its result is ignored. replaced() follows when a replica was replaced, or slots have come,
 * gone or were confirmed; it gets no tree. The other functions are not called. */
void blx__catalog_observe(
	struct blx__catalog *catalog, const struct blx__machine_observer *observer);

/* Returns whether the map has the prefix of services, or the tree is still ahead of the system
 * group. That begins before the first slot leaves the system group, and ends after the last is
 * back. */
bool blx__catalog_is_sharded(struct blx__catalog *catalog);

/* Returns an image that has the tree. Its revision and all else are those of the system group. The
 * caller owns the reference. NULL: out of memory. */
struct blx__image *blx__catalog_pin(struct blx__catalog *catalog);

/* Returns the item, borrowed until an entry is applied. NULL: none. */
const struct blx__item *blx__catalog_get(struct blx__catalog *catalog, const struct blx__key *key);

/* What is known about the records of a service, as of the tree now. */
struct blx__catalog_slot {
	/* The group that serves them, by its replica here. Nowhere: they are moving. */
	unsigned group;
	/* No change of them has a greater revision so far, and each later one will, in any group.
	 */
	uint64_t revision;
	/* They are not older than the beginning of this run. Always so without shards, where the
	 * host lease sees to that. They also have all that the system group has done to them.
	 * A snapshot of that group withdraws this for a while if it skips a move. */
	bool is_confirmed;
};

/* name: as in the path of the service. */
struct blx__catalog_slot blx__catalog_slot(struct blx__catalog *catalog, const char *name);

/* Returns whether all slots are confirmed, so that a missing record means something. */
bool blx__catalog_is_whole(struct blx__catalog *catalog);

#endif
