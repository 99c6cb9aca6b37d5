/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Determines the subject of a call that a member forwards. The member names the subject, and is
 * believed if a lie would give it no additional power. A voter could become the leader and do
 * everything anyway. A learner could not, so its host must not be able to act as an administrator
 * of the cluster. Pure.
 */
#ifndef BLX_NET_ON_BEHALF_H
#define BLX_NET_ON_BEHALF_H

#include "core/base/ext.h"
#include "cluster/raft/members.h"
#include "core/base/subject.h"

#include <stdbool.h>

/* from: the sender, NULL if the configuration does not have it. ext: of the call. Returns false
 * if it is malformed. */
bool blx__on_behalf(const struct blx__member *from, const struct blx__ext *ext,
	struct blx__subject *ret_subject);

/* Returns whether the call names a user or a client as its subject. */
bool blx__on_behalf_names_client(const struct blx__ext *ext);

#endif
