/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes a stopped member the only voter of a group that has lost its majority, while the other
 * groups run. Offline and blocking.
 *
 * The member gets a snapshot of its own replica whose index, term and revision are far ahead. The
 * rest is ordinary: it elects itself, and the planner gives the group further replicas. Any other
 * replica that is left only seems to lag, and installs that snapshot. So no log is contradicted,
 * and no revision or ticket of a lost entry appears again.
 *
 * The lost voters must have been removed from the cluster, so that all members refuse them. If they
 * came back otherwise, they could elect a second leader.
 *
 * It refuses where the lost entries could break more than the group's own keys: slots that two
 * groups would hold, a service with two owners, or a demoted cluster that takes writes.
 */
#ifndef BLX_OFFLINE_GROUP_RECOVERY_H
#define BLX_OFFLINE_GROUP_RECOVERY_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>

struct blx__group_recovery_opts {
	struct blx__env *env;
	const char *dir;
	unsigned group; /* not the system group */
	bool is_confirmed;
};

/* Appends the plan with a NUL, and carries it out if it is confirmed. The codes of
 * blx_shard_recover(). */
int blx__group_recover(
	const struct blx__group_recovery_opts *opts, struct blx__buf *plan, blx_error *error);

#endif
