/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a source does so that its followers can tell where their histories part from its own
 * (machine/region/region_fork.h). Loop thread only.
 *
 * The leader of a primary starts the timeline when the cluster has a pair or a follower. While
 * other groups change, it writes a heartbeat to the system group, at most once a tick.
 */
#ifndef BLX_REGION_LINEAGE_H
#define BLX_REGION_LINEAGE_H

#include "cluster/region/wire.h"

struct blx__replica;

struct blx__lineage {
	struct blx__replica *system; /* borrowed */
	bool is_writing;
	uint64_t revisions; /* the sum over the other groups, at the last heartbeat */
};

/* has_fed: this member has answered a follower. */
void blx__lineage_tick(struct blx__lineage *lineage, bool has_fed);

/* Returns how the epoch of the cluster began, for a follower at this position. */
struct blx__region_origin blx__lineage_origin(
	const struct blx__machine *machine, const struct blx__region_position *position);

/* Returns false if the follower's position in this history is one that the cluster has lost. */
bool blx__lineage_has(const struct blx__machine *machine, const struct blx__feed_ask *ask);

#endif
