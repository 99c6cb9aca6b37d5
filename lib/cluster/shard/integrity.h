/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the comparison of replicas (group/compare.h) and the detection of a disk that went back
 * (group/rollback.h) for all groups of a member. Loop thread only. */
#ifndef BLX_SHARD_INTEGRITY_H
#define BLX_SHARD_INTEGRITY_H

#include "cluster/group/watermark.h"

#include <stdint.h>

struct blx__metrics;
struct blx__shards;

/* Zeroed, it may be finished. */
struct blx__integrity {
	const struct blx__shards *shards; /* borrowed */
	uint64_t due_ns;
	struct blx__watermark watermark;
};

/* Reads the watermark, whose path may be NULL. Blocks. BLX_ENOMEM. */
int blx__integrity_open(struct blx__integrity *integrity, const struct blx__shards *shards,
	const char *watermark_path);
void blx__integrity_finish(struct blx__integrity *integrity);

/* Call when the replicas have started, before they hear of other members. */
void blx__integrity_begin(struct blx__integrity *integrity);

void blx__integrity_tick(struct blx__integrity *integrity);

/* Call before the replicas stop, and then until blx__integrity_drain() returns true. */
void blx__integrity_stop(struct blx__integrity *integrity);
bool blx__integrity_drain(struct blx__integrity *integrity);

/* The member has connected. Call before raft sends it anything. */
void blx__integrity_on_link(struct blx__integrity *integrity, uint64_t id);

void blx__integrity_metrics(const struct blx__integrity *integrity, struct blx__metrics *out);

#endif
