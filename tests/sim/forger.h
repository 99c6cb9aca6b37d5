/* SPDX-License-Identifier: Apache-2.0 */
/* A member that sends messages of raft which its own raft would not send. */
#ifndef BLX_SIM_FORGER_H
#define BLX_SIM_FORGER_H
#include "member.h"

#include <stdbool.h>
#include <stdint.h>

/* kind: "entries" of a leader, "vote" for the request of a candidate, or the "answer" of a
 * follower. False: there is no such kind. */
bool sim_forge(
	struct sim_member *from, const struct sim_member *to, const char *kind, uint64_t term);

#endif
