/* SPDX-License-Identifier: Apache-2.0 */
/* The clusters that a cluster was recovered from, by the note /:config/recovered. Pure. */
#ifndef BLX_RECORD_ANCESTORS_H
#define BLX_RECORD_ANCESTORS_H

#include "core/base/cluster_id.h"
#include "store/kv/tree.h"

#include <jansson.h>

/* The first cluster version that tells its ancestors to a member that joins. */
#define BLX__FORMAT_ANCESTORS 7

/* Beyond this number, the oldest clusters are forgotten. */
#define BLX__ANCESTORS_MAX 32

/* The latest cluster comes first. */
struct blx__ancestors {
	size_t count;
	uint8_t ids[BLX__ANCESTORS_MAX][BLX__CLUSTER_ID_LEN];
};

/* There are none if the cluster was not recovered. BLX_ENOMEM. */
int blx__ancestors_read(const struct blx__tree *tree, struct blx__ancestors *ret_ancestors);

/* Adds the ancestors of a recovery's source to the note of that recovery. Even an empty list tells
 * that note from one of release 0.4. BLX_ENOMEM. */
int blx__ancestors_pass_on(const struct blx__tree *source, json_t *note);

#endif
