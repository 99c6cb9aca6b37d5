/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Uses the addresses that an operator has given offline (net/addresses.h). The configuration can
 * change only with a quorum, and a quorum needs the new addresses. So a member dials them instead
 * of those that its configuration had at the start, and as the leader it writes them there. When
 * none differs any more, it removes the file. Members know each other by their keys or the
 * cluster's secret, so a wrong address only fails to connect. Loop thread only.
 */
#ifndef BLX_NODE_READDRESS_H
#define BLX_NODE_READDRESS_H

#include "cluster/raft/members.h"
#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>

struct blx__group;

/* All zero: there are no such addresses. */
struct blx__readdress {
	struct blx__group *group;    /* borrowed */
	struct blx__members *wanted; /* owned; NULL: none are pending */
	struct blx__members *before; /* owned; the configuration at the start; empty: not seen */
	struct blx__work work;       /* removes the file */
	bool is_removing;
};

/* Reads the file. Blocks. */
int blx__readdress_begin(
	struct blx__readdress *readdress, struct blx__group *group, blx_error *error);
void blx__readdress_finish(struct blx__readdress *readdress);

/* Returns the address at which to dial the member. Borrowed until the next tick. */
const char *blx__readdress_of(struct blx__readdress *readdress, const struct blx__member *member);

void blx__readdress_tick(struct blx__readdress *readdress);

#endif
