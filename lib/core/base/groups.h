/* SPDX-License-Identifier: Apache-2.0 */
/* The numbers of raft groups, and the refusals that members exchange about them. */
#ifndef BLX_BASE_GROUPS_H
#define BLX_BASE_GROUPS_H

#include <stdbool.h>
#include <stdint.h>

/* Group 0 is the system group, which every member has. The others hold shards. */
#define BLX__SYSTEM_GROUP 0
#define BLX__GROUPS_MAX   128

/* The most replicas of a group that holds shards. One more exists while a replica moves. */
#define BLX__REPLICAS_MAX 7

/* Zeroed: empty. */
struct blx__group_set {
	uint8_t bits[BLX__GROUPS_MAX / 8];
};

static inline bool blx__group_set_has(const struct blx__group_set *set, unsigned group)
{
	return (set->bits[group / 8] >> group % 8 & 1) != 0;
}

static inline void blx__group_set_add(struct blx__group_set *set, unsigned group)
{
	set->bits[group / 8] |= (uint8_t)(1u << group % 8);
}

static inline unsigned blx__group_set_count(const struct blx__group_set *set)
{
	unsigned count = 0;
	unsigned group;

	for (group = 0; group < BLX__GROUPS_MAX; group++) {
		count += blx__group_set_has(set, group);
	}
	return count;
}

/* A group has not performed a request, and has not stored its reply. The member that accepted the
 * request repeats it, so these codes never reach a program. */
#define BLX__EMOVED  (-101) /* the group does not hold the key now */
#define BLX__ELOCKED (-102) /* a transaction over several groups is in the way */

static inline int blx__code_is_again(int code)
{
	return code == BLX__EMOVED || code == BLX__ELOCKED;
}

#endif
