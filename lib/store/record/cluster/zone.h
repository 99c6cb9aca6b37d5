/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Zones of members, and the zones that are to have the leader. Pure.
 *
 * A zone is a name such as "eu/a". Its region is the part before the first "/", or all of it. A
 * member has the zone in the record of its node, or else the one at /:zones/<name>.
 *
 * /:config/leader.prefer lists zones or regions, with commas between them and the best one first.
 * /:config/leader.prefer.<group> replaces it for one group, also if it is empty.
 */
#ifndef BLX_RECORD_ZONE_H
#define BLX_RECORD_ZONE_H
#include "core/base/error.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

#include <blixard/client.h>
#include <stdbool.h>
#include <stddef.h>

#define BLX__ZONES_DIR ":zones"

/* The most zones in a preference. */
#define BLX__PREFERENCE_MAX 16

/* BLX_EINVAL: the text is not a zone. */
int blx__zone_check(const char *text, size_t len, blx_error *error);

/* Refuses values below /:zones that are not zones: BLX_EINVAL. */
blx__put_check blx__zone_put_check;

size_t blx__zone_region_len(const char *zone);

enum blx__distance { BLX__SAME_ZONE, BLX__SAME_REGION, BLX__FAR };

/* An empty zone is far from all. */
enum blx__distance blx__zone_distance(const char *a, const char *b);

/* Returns the zone of the member with that name; empty: it has none. BLX_ENOMEM. */
int blx__zone_of(const struct blx__tree *tree, const char *name, char ret_zone[BLX_NAME_SIZE]);

struct blx__preference {
	const char *text; /* borrowed from the tree; has no NUL */
	size_t len;       /* 0: no zone is preferred */
};

/* Returns whether the name below /:config is that of a preference. */
bool blx__preference_name_is(const char *name, size_t len);

/* BLX_EINVAL: the value is not a list of zones. */
int blx__preference_check(const void *value, size_t len, blx_error *error);

/* Returns false if no group has a preference. */
bool blx__preference_exists(const struct blx__tree *tree);

/* An invalid value counts as an empty one. */
struct blx__preference blx__preference_of(const struct blx__tree *tree, unsigned group);

/* Returns the position of the first entry that is the zone or contains it, from 0. Other zones
 * have the position behind the last. */
unsigned blx__preference_rank(const struct blx__preference *preference, const char *zone);

#endif
