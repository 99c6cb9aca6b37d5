/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the waiting watches that a change may concern, so that the other watches cost nothing.
 * Watches of the same key, of the same subtree, or of patterns with the same shape and extract
 * (shape.h) form a group. A changed key marks its own group, those of the directories above it, and
 * one for each shape. The marked watches then look one by one: each checks the new changes
 * in the history (serve/look.h). This may take several turns of the loop.
 *
 * A watch that is not marked has seen everything, however long it has been waiting. For marked
 * watches, the index has the revision from which they must look. Pure.
 */
#ifndef BLX_WATCH_INDEX_H
#define BLX_WATCH_INDEX_H

#include "core/base/hash.h"
#include "core/base/list.h"
#include "core/base/table.h"
#include "store/kv/pattern.h"
#include "store/watch/shape.h"

#include <blixard/store.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Each shape may cost each change a look-up. A pattern of a further shape is grouped with the
 * subtree that it begins with. */
#define BLX__WATCH_SHAPES_MAX 32

/* The look-ups for one transaction may cost about as much as hashing this many bytes, which takes
 * some milliseconds. Beyond that all watches are marked, and look in later turns of the loop. */
#define BLX__WATCH_MARK_WORK_MAX (8 * 1024 * 1024)

struct blx__watch_group;

/* A waiting watch. Its owner provides the memory. */
struct blx__watch_entry {
	struct blx__list link;
	struct blx__watch_group *group; /* borrowed */
};

/* A shape that waiting watches have. */
struct blx__watch_shape {
	struct blx__shape shape;
	unsigned groups; /* 0: its number is free */
	/* All its patterns begin with these bytes, so most other keys need no look-up. */
	uint8_t prefix[32];
	size_t prefix_len;
};

struct blx__watch_index {
	const struct blx__hash_key *hash_key; /* borrowed */
	struct blx__table groups;
	/* numbers of groups by the depth of their key, which save most look-ups */
	unsigned below[BLX_PATH_DEPTH_MAX + 1]; /* for everything below the key as well */
	unsigned exact[BLX_PATH_DEPTH_MAX + 1]; /* for the key only */
	struct blx__watch_group *audits;        /* NULL: none */
	struct blx__watch_shape shapes[BLX__WATCH_SHAPES_MAX];
	unsigned shaped_count; /* groups of all shapes */

	uint64_t work;          /* of the look-ups */
	uint64_t work_revision; /* for the changes of this revision */

	struct blx__list marked;
	struct blx__list idle; /* groups that the latest round has not reached come first */
	uint64_t round;        /* grows when all are marked */
	uint64_t round_since;  /* revision from which those groups must look */
};

void blx__watch_index_init(struct blx__watch_index *index, const struct blx__hash_key *hash_key);
/* All entries must have been removed. */
void blx__watch_index_finish(struct blx__watch_index *index);

/* Adds a watch that has seen everything. pattern: NULL for an audit, which every change concerns.
 * BLX_ENOMEM. */
int blx__watch_index_add(struct blx__watch_index *index, struct blx__watch_entry *entry,
	const struct blx__pattern *pattern);
void blx__watch_index_remove(struct blx__watch_index *index, struct blx__watch_entry *entry);

/* Marks the watches that a change of the key at this revision may concern. */
void blx__watch_index_mark(
	struct blx__watch_index *index, const uint8_t *key, size_t key_len, uint64_t revision);
/* Marks all audits. */
void blx__watch_index_mark_audits(struct blx__watch_index *index, uint64_t revision);
/* Marks all watches. The time does not depend on their number. */
void blx__watch_index_mark_all(struct blx__watch_index *index, uint64_t revision);

/* Returns a marked watch and removes its mark. NULL: none is marked. The watch must look at the
 * changes from *ret_since on, or from its own position if that is later. */
struct blx__watch_entry *blx__watch_index_next(struct blx__watch_index *index, uint64_t *ret_since);

/* Returns whether no watch is marked. */
bool blx__watch_index_is_idle(const struct blx__watch_index *index);

/* Returns the revision that blx__watch_index_next() would give for the watch. 0: it has seen
 * everything. */
uint64_t blx__watch_index_since(
	const struct blx__watch_index *index, const struct blx__watch_entry *entry);

#endif
