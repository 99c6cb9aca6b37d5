/* SPDX-License-Identifier: Apache-2.0 */
/* The voters of an encoded configuration, for readers of a log that run no raft. */
#ifndef BLX_RAFT_VOTERS_H
#define BLX_RAFT_VOTERS_H

#include "cluster/raft/members.h"

struct blx__voters {
	unsigned count;
	unsigned total; /* with the members that have no vote, whose ids follow */
	uint64_t ids[BLX__MEMBERS_MAX];
};

/* Fails like blx__conf_decode(). */
int blx__voters_decode(const void *data, size_t len, struct blx__voters *ret_voters);

#endif
