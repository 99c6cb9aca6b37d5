/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes the text of a server in raft's configuration: the address and the keys of a member.
 * libraft has calls to add and remove a server and to change its role, but none for this.
 */
#ifndef BLX_RAFT_CHANGE_TEXT_H
#define BLX_RAFT_CHANGE_TEXT_H

#include "cluster/raft/libraft.h"

/* Appends an entry with the configuration in which the server has this text, like raft_assign()
 * for a role. No other server may have the text. Call it only if blx__member_may_update()
 * allows it. Returns a status; if it is not 0, nothing has changed and cb does not fire. */
int blx__change_text(struct raft *raft, struct raft_change *req, raft_id id, const char *text,
	raft_change_cb cb);

#endif
