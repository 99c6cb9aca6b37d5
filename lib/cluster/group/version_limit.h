/* SPDX-License-Identifier: Apache-2.0 */
/* How far the stored records let the cluster version rise: record/table/own_keys.h. Loop thread
 * only. */
#ifndef BLX_GROUP_VERSION_LIMIT_H
#define BLX_GROUP_VERSION_LIMIT_H

#include "store/record/table/own_keys.h"

struct blx__group;

/* Returns the highest version that the records at this member allow, and sets the key that bars the
 * next one. Below the newest version, it reads all records of workloads. */
uint32_t blx__group_version_limit(struct blx__group *system, struct blx__own_key *ret_key);

#endif
