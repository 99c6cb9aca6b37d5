/* SPDX-License-Identifier: Apache-2.0 */
/* The numbers of raft groups, and the refusals that members exchange about them. */
#ifndef BLX_BASE_GROUPS_H
#define BLX_BASE_GROUPS_H

/* Group 0 is the system group, which every member has. The others hold shards. */
#define BLX__SYSTEM_GROUP 0
#define BLX__GROUPS_MAX   128

/* The most replicas of a group that holds shards. One more exists while a replica moves. */
#define BLX__REPLICAS_MAX 7

/* A group has not performed a request, and has not stored its reply. The member that accepted the
 * request repeats it, so these codes never reach a program. */
#define BLX__EMOVED  (-101) /* the group does not hold the key now */
#define BLX__ELOCKED (-102) /* a transaction over several groups is in the way */

static inline int blx__code_is_again(int code)
{
	return code == BLX__EMOVED || code == BLX__ELOCKED;
}

#endif
