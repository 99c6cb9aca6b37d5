/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who gives nodes fence agents, and the agents themselves. They succeed, fail, hang,
 * answer late, or cut the power after they have failed. They never lie, so the judges of copies
 * apply as always, and no host may refute a power-off.
 */
#ifndef SIM_FENCE_AGENTS_H
#define SIM_FENCE_AGENTS_H

#include "store/watch/history.h"
#include "user.h"

struct sim_fence_agents {
	struct sim_user user; /* first; without a cluster in runs without --fence-agents */
	bool is_calm;
};

void sim_fence_agents_init(struct sim_fence_agents *agents, struct sim_guests *guests);

/* Some member was the first to apply this. */
void sim_fence_agents_see(struct sim_fence_agents *agents, const struct blx__change *change);

/* Makes no more changes from now on. Returns whether all agents are idle; else says so. */
bool sim_fence_agents_done(struct sim_fence_agents *agents, char *ret_why, size_t size);

/* Runs the agent of a call of BLX__FENCE_UNIT, and answers the message. */
void sim_fence_agent_run(struct sim_message *message);

#endif
