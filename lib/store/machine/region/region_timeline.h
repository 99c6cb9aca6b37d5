/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The timeline of a primary: where each run of a leader began to write. Pure.
 *
 * A primary that is started from an old copy of its disk uses revisions again, under the same id
 * and epoch. Its next run then gets a random stamp that no follower has, at a revision that a
 * follower has passed. That reveals the rollback, and the revision at which the histories part.
 *
 * The timeline is a replicated value of the system group, so a follower has it as of its position.
 * Other groups have no timeline. While they change, the leader writes a heartbeat to the system
 * group (region/lineage.h), so that a rollback of their revisions is one of the system group, too.
 */
#ifndef BLX_MACHINE_REGION_TIMELINE_H
#define BLX_MACHINE_REGION_TIMELINE_H

#include "core/base/buf.h"
#include "store/kv/tree.h"

/* The first cluster version with timelines and merge bases (machine/region/region_base.h). */
#define BLX__FORMAT_LINEAGE      4

#define BLX__TIMELINE_DIR        ":timeline"
#define BLX__TIMELINE_RUNS_KEY   BLX__TIMELINE_DIR "\0runs"
#define BLX__TIMELINE_RUNS_LEN   (sizeof BLX__TIMELINE_RUNS_KEY - 1)
#define BLX__TIMELINE_SHARDS_KEY BLX__TIMELINE_DIR "\0shards"
#define BLX__TIMELINE_SHARDS_LEN (sizeof BLX__TIMELINE_SHARDS_KEY - 1)

/* Older runs are forgotten. */
#define BLX__TIMELINE_RUNS_MAX 256

struct blx__timeline_run {
	uint64_t leader; /* names a process and a term */
	uint64_t stamp;  /* never 0 */
	uint64_t start;  /* its first revision */
};

bool blx__timeline_exists(const struct blx__tree *tree);

/* Returns the latest run. Zeroed: there is none. */
struct blx__timeline_run blx__timeline_last(const struct blx__tree *tree);

/* Returns the latest run that began before the revision. Zeroed: there is none. */
struct blx__timeline_run blx__timeline_before(const struct blx__tree *tree, uint64_t revision);

/* Encodes the timeline of the tree with a further run. */
void blx__timeline_extend(
	const struct blx__tree *tree, struct blx__timeline_run run, struct blx__buf *value);

/* How far a follower has got in the system group of its source. */
struct blx__timeline_point {
	uint64_t stamp; /* of its latest run; 0: unknown */
	uint64_t revision;
};

/* Returns false if the tree, which is at this revision, shows that it has never had that point. */
bool blx__timeline_has(
	const struct blx__tree *tree, uint64_t revision, struct blx__timeline_point point);

/* Finds the last revision of the latest run that both trees have. UINT64_MAX: the run goes on in
 * both. Returns false if they have no run in common. */
bool blx__timeline_shared(
	const struct blx__tree *a, const struct blx__tree *b, uint64_t *ret_revision);

#endif
