/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides when the fence agent of a node is tested, and when it cuts the power. This is the
 * leader's part of record/cluster/fence_agent.h; member/fencer.h has that of the other nodes. Pure.
 */
#ifndef BLX_PLAN_POWER_H
#define BLX_PLAN_POWER_H

#include "workload/leader/decide/hand.h"

/* A member as the leader hears it. */
struct blx__power_member {
	const char *name; /* borrowed */
	bool is_voter;
	bool is_reached;
	bool has_stopped; /* its host has answered that no member listens there */
	int64_t heard_ago_ns;
};

struct blx__power_view {
	int64_t term;
	const struct blx__power_member *members; /* all of them */
	size_t count;
};

/* Writes at most one order, because the next one must see it. Call only on a leader that has
 * applied all entries of earlier ones. Returns in how many ns the next lease may expire; INT64_MAX:
 * none. */
int64_t blx__plan_power(const struct blx__scene *scene, const struct blx__power_view *view,
	struct blx__moves *moves);

#endif
