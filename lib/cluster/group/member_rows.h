/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between the members of a configuration and the table of members in a snapshot file. */
#ifndef BLX_GROUP_MEMBER_ROWS_H
#define BLX_GROUP_MEMBER_ROWS_H

#include "cluster/raft/members.h"
#include "cluster/snapshot/snapshot.h"

/* Returns a row for each member. The rows borrow the strings of the members; free them with
 * blx__free(). NULL: out of memory. */
struct blx__snapshot_member *blx__member_rows_create(const struct blx__members *members);

/* Replaces the content of ret_members. They get new ids and no pins. Skips invalid rows. */
void blx__members_of_rows(const struct blx__snapshot_info *info, struct blx__members *ret_members);

#endif
