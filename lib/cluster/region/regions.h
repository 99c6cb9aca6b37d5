/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member's part in the replication between clusters. machine/region/region.h has the rules,
 * region/feed.h the source, and region/pull.h the follower. Loop thread only.
 */
#ifndef BLX_REGION_REGIONS_H
#define BLX_REGION_REGIONS_H

#include "cluster/region/feed.h"
#include "cluster/region/greeter.h"
#include "cluster/region/lineage.h"
#include "cluster/region/orders.h"
#include "core/base/metric.h"

struct blx__regions {
	struct blx__feed feed;
	struct blx__pull pull;
	struct blx__orders orders;
	struct blx__greeter greeter;
	struct blx__lineage lineage;
	/* Owned. The state from before a staged image. A worker frees it, and not the entry that
	 * replaces it. NULL: none. */
	struct blx__image *before;
	uint64_t before_run;
	uint8_t role; /* at the last poll */
};

void blx__regions_init(
	struct blx__regions *regions, struct blx__replica *system, struct blx__cuts *cuts);

/* Ends all requests, and begins to close the link. */
void blx__regions_stop(struct blx__regions *regions);
bool blx__regions_idle(const struct blx__regions *regions);
void blx__regions_finish(struct blx__regions *regions);

/* Call after the replica may have changed, and on each tick. */
void blx__regions_poll(struct blx__regions *regions);
void blx__regions_tick(struct blx__regions *regions);

/* In status.c and diff.c: these answer BLX__OP_REGION and BLX__OP_REGION_DIFF. */
void blx__regions_answer_status(struct blx__regions *regions, struct blx__request *request);
void blx__regions_answer_diff(struct blx__regions *regions, struct blx__request *request);

void blx__regions_metrics(struct blx__regions *regions, struct blx__metrics *out);

/* Answers with the object as text, and frees it. NULL: out of memory. */
struct json_t;
void blx__regions_answer_json(struct blx__request *request, struct json_t *root);

/* Adds "region" to the status of the member, if the cluster has had a role among regions. */
void blx__regions_add_summary(const struct blx__regions *regions, struct json_t *status);

#endif
