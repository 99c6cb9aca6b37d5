/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a demotion is complete. Loop thread only.
 *
 * The system group refuses writes from the entry that demotes the cluster. The leader of another
 * group learns of that entry only through its own replica of the system group, which may be cut
 * off. That group certainly takes no write once its own log says that its slots have left. A
 * cluster is therefore fenced only when all slots are back in the system group.
 */
#ifndef BLX_REGION_FENCE_H
#define BLX_REGION_FENCE_H

#include "core/base/error.h"
#include "core/base/groups.h"

struct blx__replica;

/* Returns whether the cluster is no primary, and none of its groups can take a write. */
bool blx__fence_is_complete(const struct blx__replica *system);

/* Returns the groups that may take writes although the cluster is no primary. */
struct blx__group_set blx__fence_open_groups(const struct blx__replica *system);

/* Says why the fence is incomplete. Returns BLX_ENOQUORUM if an open group has no leader, and
 * otherwise BLX_ETIMEOUT. */
int blx__fence_explain(const struct blx__replica *system, blx_error *error);

#endif
