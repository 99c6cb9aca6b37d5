/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a new address or new keys of a member against the configuration. Pure. */
#ifndef BLX_GROUP_UPDATE_H
#define BLX_GROUP_UPDATE_H

#include "cluster/raft/members.h"
#include "core/base/error.h"
#include "store/request/update.h"

/* Returns the member with the new address or keys. BLX_ENOTMEMBER: no member has that name.
 * BLX_EEXIST: another member has the address. BLX_EINVAL: the address is invalid, or the update
 * changes nothing. */
int blx__update_member(const struct blx__members *members, const struct blx__update *update,
	struct blx__member *ret_member, blx_error *error);

#endif
